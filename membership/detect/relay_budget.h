// Limits what a relay carries, by asker and by target. Askers may lie, and what a relay carries goes to a third member.
// So one relay sends a target no more than kTargetPerSecond, whoever asks, and no asker can use up the share that
// others need to reach the target.
//
//  * Per asker and target: budgets::kRelayedPings. An honest asker has a cycle probe, a verification and a last probe
//    for a target, and each asks a relay once or twice.
//  * Per asker, over all targets, refused requests included: Channel::relays (quotas.h), which the caller checks first.
//    Requests above that are not even answered, so that an asker cannot displace all others from the table below.
//  * Within the target's cap, askers that were not served lately have priority: once half of a second's cap is used, an
//    asker that was served for this target within kLately is refused.
//  * Probes of an accused target can prevent a wrong death, so the last kForAccused of a second's cap are reserved for
//    them: a flood of ordinary probes cannot use these up. A target is accused if this relay holds an accusation of it;
//    the request of a last probe brings one along.
//  * A target's answer to an asker is expected, and is not charged.
//
// Why: one member could otherwise flood every relay with requests for one target, so that the target's last probes
// shrink to one ping on a path that loses datagrams. An attacker can still: use up half of a target's cap with several
// colluding askers, each with its own budget. The other half stays for askers that were not served for a minute.
//
// Bound: kServedMost pairs. When full, pairs older than kLately are dropped, else the oldest pair of the asker with the
// most pairs. Cost: O(log kServedMost) to find, O(kServedMost) to insert. Allocates until the table is full.
#pragma once

#include "base/gcra.h"
#include "membership/table/per_member.h"

#include <vector>

namespace quorumor {

class RelayBudget {
 public:
  static constexpr unsigned kTargetPerSecond = 20;
  static constexpr unsigned kForAccused = 6;  // of these, for accused targets only
  static constexpr Duration kLately = std::chrono::minutes{1};
  static constexpr std::size_t kServedMost = 512;

  explicit RelayBudget(const MemberTable& table) : carried_(table) {}
  // True if the request may be carried; then it is charged. Requires: asker != target.
  bool take(Instant now, const Member& asker, const Member& target, bool accused);
  std::size_t size() const noexcept { return served_.size(); }

 private:
  struct Served {
    NodeId asker{}, target{};
    Gcra pings;
    Instant last;
  };
  struct Carried {  // to one target, whoever asked
    unsigned requests = 0;
    Instant since;
  };
  using Place = std::vector<Served>::iterator;
  Place place_of(const NodeId& asker, const NodeId& target);
  void make_room(Instant now);

  PerMember<Carried> carried_;
  std::vector<Served> served_;  // by asker, then target
};

}  // namespace quorumor
