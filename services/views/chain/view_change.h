// A *change* is the difference between a view and the next. This file also decides how a change affects the votes and
// the number of tolerated liars. services/views/views.h defines the terms.
//
// With named voters, a voter that is silent or has left keeps its vote. It loses the vote by an eviction, by retiring,
// or by a credential without the role. The number of tolerated liars follows from the number of voters.
//
// Where everybody votes:
//  * Removing a silent member never lowers that number. Otherwise liars could cut off honest members until the rest
//    tolerates fewer liars than there are. For the same reason a silent member keeps its vote while fewer than
//    3 * liars + 1 candidates would remain.
//  * Each signed departure lowers the number by one, but not below beta of the remaining members. So an orderly shrink
//    works down to one member. A liar can use this too: it leaves and returns until the number is beta of the rest.
//
//   version u8 = 1 | seed 32 | count u16 | member ... (view.h) | count u16 | {id 16 | reason u8} ...
#pragma once

#include "services/views/chain/view.h"

namespace quorumor {

inline constexpr std::size_t kViewChangeItemsMax = 2048;  // of each list

enum class RemovalReason : std::uint8_t {  // wire values
  silent = 1,                              // dead, by accusations
  unstable = 2,                            // flaps, or loses most packets
  left = 3,                                // by its own signed leave
  evicted = 4,                             // by a revocation, a force-leave or a proof
  retired = 5                              // by its own signed claim; only with named voters
};
const char* to_string(RemovalReason reason) noexcept;
// True if a signed record proves the removal, so that liars cannot have caused it by cutting the member off.
constexpr bool is_signed_departure(RemovalReason reason) noexcept { return reason >= RemovalReason::left; }

// False if a voter that is removed for this reason may stay on as a retained voter.
constexpr bool ends_vote(RemovalReason reason, Voting voting) noexcept {
  return reason >= (voting == Voting::named ? RemovalReason::evicted : RemovalReason::left);
}

struct ViewRemoval {
  NodeId id{};
  RemovalReason reason = RemovalReason::silent;
  friend bool operator==(const ViewRemoval&, const ViewRemoval&) = default;
};

struct ViewChange {
  Digest seed{};  // of the next view
  // Ascending by id; ranks are ignored. A member of the view is replaced and keeps its rank: its credential has
  // changed.
  std::vector<ViewMember> added{};
  // Ascending by id. A retained voter can be removed for a reason that ends its vote.
  std::vector<ViewRemoval> removed{};
};

// Requires: lists of at most kViewChangeItemsMax, and members from valid credentials.
ByteVector encode_view_change(const ViewChange& change);
// Empty unless the bytes are an exact encoding with ascending ids.
std::optional<ViewChange> decode_view_change(Bytes encoded);
// The *value* of a change: the hash that voters vote on. Through the digest of `before`, it covers all earlier views.
Digest change_value(const AgreedView& before, Bytes encoded_change) noexcept;

// The next view. Null if the change does not fit: an id is unknown or in both lists, an addition changes nothing or a
// member's key, no voter, no member or too many remain, or the change is empty and keeps the seed. Whether the change
// is justified is for the voters to judge. Requires: ascending ids.
ViewPtr apply_change(const AgreedView& before, const ViewChange& change);

}  // namespace quorumor
