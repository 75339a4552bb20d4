#include "node/embed/notice_kinds.h"

#include <algorithm>
#include <iterator>

namespace quorumor {
namespace {

// Indexed by NoticeKind.
constexpr std::string_view kNoticeKindNames[] = {
    "other",
    "alive",
    "suspect",
    "unreachable",
    "dead",
    "left",
    "evicted",
    "failed",
    "recovered",
    "forgotten",
    "cloned",
    "updated",
    "checks",
    "joined",
    "join_failed",
    "join_refused",
    "seed_refused",
    "peer_refused",
    "refuted",
    "renewed",
    "epoch_began",
    "epoch_retired",
    "eclipsed",
    "undeliverable",
    "authority_endorsed",
    "foreign_chain",
    "chain_adopted",
    "address_conflict",
    "clock_warning",
    "clone_alarm",
    "revoked",
    "leave_done",
    "view_alarm",
    "admission",
    "admission_refused",
    "admission_alarm",
    "term",
    "term_alarm",
    "pool_term",
    "pool_alarm",
    "note",
    "error",
    "stopped",
    "access_refused",
    "signers_awaited",
    "rotation_overdue",
    "missed",
};
static_assert(std::size(kNoticeKindNames) == static_cast<std::size_t>(NoticeKind::missed) + 1);

}  // namespace

const char* to_string(NoticeKind kind) noexcept {
  const auto index = static_cast<std::size_t>(kind);
  return kNoticeKindNames[index < std::size(kNoticeKindNames) ? index : 0].data();
}

NoticeKind to_notice_kind(std::string_view name) noexcept {
  const auto* const found = std::ranges::find(kNoticeKindNames, name);
  return found == std::end(kNoticeKindNames) ? NoticeKind::other : static_cast<NoticeKind>(found - kNoticeKindNames);
}

}  // namespace quorumor
