// The names of events and queries, and the keys of tags. They keep their spelling, as in Serf. Protocol 1 refuses an
// event whose name has a capital or a colon, and shows no tags of a member that has a key with a colon.
#pragma once

#include "base/names.h"
#include "wire/tags.h"

#include <string_view>

namespace quorumor {

inline constexpr const char* kEventNameRule = "1 to 64 letters, digits, '.', '_', '-' and ':'";
inline constexpr const char* kEnableProtocol2 = "switch it on with `quorumor authority enable protocol-2`";

inline bool is_event_name(std::string_view text) noexcept { return is_tag_key(text); }
// These two require a valid name or key.
constexpr bool event_needs_protocol_2(std::string_view name) noexcept { return !is_valid_name(name); }
constexpr bool tag_needs_protocol_2(std::string_view key) noexcept { return key.find(':') != std::string_view::npos; }

// The metadata without the tags that need protocol 2.
ByteVector protocol_1_metadata(Bytes metadata);

}  // namespace quorumor
