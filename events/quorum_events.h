// Events that no single member can cause (PROTOCOL section 10): each signer states the same name and payload in an
// event of its own, and the application gets the event once, when k of the members that are drawn have signed. Who is
// drawn, and how many must agree, is decided as for deaths, by the policy: the same members for all such events of an
// epoch, so that nobody can choose a name for which liars are drawn. So B liars can neither cause an event nor, with
// the honest members that sign, prevent it.
//
// Rules:
//  * A statement counts until its own TTL is over, and while its signer's process lives. A signer that has restarted
//    must sign again.
//  * What was delivered is not delivered again until all statements that it rested on have ended: else a liar's short
//    TTL would have late signers cause it twice. After a restart, a node delivers it again only if k drawn members send
//    statements that the node had not taken before.
//  * If too few have signed when a signer's own statement ends, its application hears that (Event::undeliverable).
//  * In a snapshot, statements of what is not delivered count as not taken: after a restart the next sync brings them.
//
// An attacker can still: state what nobody else states; that costs its own budget of events and is never delivered.
// Bound: kOpenMost open contents, kDoneMost delivered ones, kWitnessesHeld signers of each. When full, the oldest
// content of the member that began most of them gives way. Not thread-safe.
#pragma once

#include "membership/state/self_claim.h"
#include "membership/table/event_window.h"

#include <optional>
#include <vector>

namespace quorumor {

class QuorumEvents {
 public:
  static constexpr std::size_t kOpenMost = 128;
  static constexpr std::size_t kDoneMost = 1024;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, UsesPolicy, UsesCounters, UsesOutputs>;

  explicit QuorumEvents(const Needs& needs) : s_(needs) {}

  // Requires: a user event with EventPolicy::corroborated that its origin's window has accepted.
  void take(Event statement);
  void on_ring();
  void on_timer();
  std::optional<Instant> next_deadline() const;
  // Removes from `window`, which belongs to the origin's current generation, the statements of what is not delivered
  // yet.
  void forget_held(const Member& origin, EventWindow::Saved& window) const;
  std::size_t size() const noexcept { return open_.size(); }  // at most kOpenMost
  std::size_t bytes() const noexcept;                         // of all that is held; at most bytes_most()
  static std::size_t bytes_most() noexcept;

 private:
  struct Signer {
    Witness witness;
    Sequence sequence;
    Instant until;
  };
  struct Open {
    Digest content{};
    Event event;                         // as it will be delivered
    Instant until;                       // the end of the last statement
    std::vector<Signer> signers;         // those that are drawn, or may be once others are out of reach
    std::optional<Instant> own_until{};  // this node's application has signed, and its TTL ends then
  };
  struct Done {
    Digest content{};
    Instant until;
  };
  Open& find_or_open(const Event& statement, const Digest& content);
  bool add(Open& open, const Event& statement, Instant until);
  void drop_one();
  bool deliver_if_agreed(Open& open);
  std::vector<Witness> counting(const Open& open) const;
  void report(const Open& open) const;

  Needs s_;
  std::vector<Open> open_;  // oldest first
  std::vector<Done> done_;
};

}  // namespace quorumor
