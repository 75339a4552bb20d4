// The names of the enumerators of NoticeKind.
#pragma once

#include "quorumor/notices.h"

#include <string_view>

namespace quorumor {

NoticeKind to_notice_kind(std::string_view name) noexcept;  // `other` for an unknown name

}  // namespace quorumor
