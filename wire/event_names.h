// The names of events and queries, and the keys of tags. They keep their spelling, as in Serf.
#pragma once

#include "base/names.h"
#include "wire/tags.h"

#include <string_view>

namespace quorumor {

inline constexpr const char* kEventNameRule = "1 to 64 letters, digits, '.', '_', '-' and ':'";

inline bool is_event_name(std::string_view text) noexcept { return is_tag_key(text); }

}  // namespace quorumor
