// The newest verified state of each member, including the last one that this node has signed. The store also reports
// changed keys to applications. member_state.h defines the terms. A new head goes through `screen`, `verify` and
// `apply`, so that the cheap checks come first.
//
//  * A head is taken only if it ranks above the held one, so no state is rolled back. Of two heads with the same
//    generation and version, all nodes keep the one with the greater tag.
//  * A head is valid only while its serial is not revoked, its key is the member's key, and its generation is not
//    above that of the member's claim. So a thief's huge generation ends with the stolen key.
//  * A state changes only when a delta leads to the signed root.
//  * Of a state above `state_max` only the head is held, so that summaries agree and nobody sends it again.
//  * The state of a superseded member (membership/parts/names.h) is held and served, but not reported.
//    So are keys that an [[allow]] rule refuses.
//
// Bound: one state of `state_max` bytes, kStateKeysMax keys and kStateTombstonesMax tombstones for each member.
#pragma once

#include "services/access/access.h"
#include "services/state/state_limits.h"
#include "services/state/state_wire.h"

#include <map>

namespace quorumor {

// A head whose signature is verified.
struct SignedHead {
  StateHead head{};
  StateRank rank{};
  ByteVector record{};  // the encoded head and its signature
  PublicKey signer{};
};

class StateStore {
 public:
  struct Held : SignedHead {
    StateImage image{};
    bool is_too_large = false;  // `image` is empty then
    std::uint64_t start = 0;    // the start of the delta that led here; the forwarded delta has the same
    bool is_spread = false;     // this node has passed the head on as a rumor
  };
  // `lacks_delta`: the delta is absent or cannot be used yet. `mismatch`: it does not lead to the signed root.
  enum class Applied : std::uint8_t { yes, lacks_delta, mismatch };

  explicit StateStore(const ServiceHost& host)
      : s_(host), counters_(host.own_counters), access_(host.services.get<Access>()) {}

  const std::map<NodeId, Held>& all() const noexcept { return held_; }
  const Held* find(const NodeId& owner) const noexcept;
  StateRank rank(const NodeId& owner) const noexcept;  // all zero if nothing is held
  StateHolding holding(const NodeId& owner) const noexcept;
  // True if summaries cover this owner. They omit a departed member (departed_states.h) unless its head is recent.
  bool is_compared(const NodeId& owner) const noexcept;
  std::optional<Instant> changed_at(std::size_t bucket) const noexcept { return changed_at_[bucket]; }

  // Does all checks that need no signature. `accepted`: the head is worth verifying. `known`: it can be ignored.
  // `orphaned`: this node first needs the owner's credential or claim, which `missing` then names.
  IntakeResult screen(const StateHead& head, const StateRank& rank, WantItem& missing);
  // Requires: `screen` has accepted the head. With `accepted`, `out` ranks above the held head.
  IntakeResult verify(const StateHead& head, Bytes record, SignedHead& out);
  // Reports the changed keys, and adds their size to `changed_bytes`. Requires: `verify` has just accepted the head of
  // another member.
  Applied apply(const SignedHead& offered, Bytes delta, std::size_t& changed_bytes);
  void put_own(SignedHead head, StateImage image, std::uint64_t start);
  // Marks the owner's state as passed on, and returns it. Null if it is absent, too large, or was marked before.
  const Held* mark_spread(const NodeId& owner);

  bool is_valid(const Member& owner, const SignedHead& head) const noexcept;
  // Drops another member's state if its head is no longer valid.
  void drop_if_invalid(const Member& owner);
  void drop(const Member& owner);
  // Pushes a kStateNotice, unless there are no changes or the owner is superseded.
  void report(const Member& owner, std::uint64_t version, std::vector<StateChange> changes);
  // The owner has gained or lost its name: reports all keys of its state as set, or as deleted.
  void report_name(const Member& owner, std::uint64_t version, const StateImage& image);
  // The owner's clearance (what the [[allow]] rules let it publish) may have changed. Reports the keys that are now
  // allowed as set, and those that are now refused as deleted.
  void review_access(const Member& owner, std::uint64_t version, const StateImage& image);

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsSelf, ReadsTable, ReadsRing, ReadsVerdicts,
                                ReadsAblation, UsesCounters, UsesOldKey, UsesOutputs>;

  void put(Held held);
  void report_under_name(const Member& owner, std::uint64_t version, std::vector<StateChange> changes);
  void report_allowed(const Member& owner, std::string name, std::uint64_t version, std::vector<StateChange> changes);
  void push_notice(const Member& owner, std::string name, std::uint64_t version,
                   std::vector<StateChange> changes) const;

  Needs s_;
  StateCounters counters_;
  Access& access_;
  std::map<NodeId, Clearance> clearances_;  // the clearance by which each owner's keys were last filtered
  std::map<NodeId, Held> held_;
  std::array<std::optional<Instant>, StateBuckets::kCount> changed_at_{};
};

}  // namespace quorumor
