// Claims that this node has not taken, because their origin had used up its budget of claims
// (membership/parts/limits/budgets.h).
// Why: a member can sign a new claim as often as it likes, and every member would verify each and pass it on.
//
// Nothing true is lost: this node keeps no claim above the budget, only a note that there is one. As soon as the budget
// allows another claim, it asks the origin for its newest, then a random member, kTries in all. So the last word of an
// honest member always arrives, and a forged claim displaces nothing: it only causes questions. If this node comes to
// doubt the origin meanwhile, it asks at once, since the claim that is missing may refute the accusation.
//
// An attacker can still: cause kTries questions of 100 bytes for each claim that its budget allows.
// Bound: kMost notes; above that a claim is only found by digests. Not thread-safe.
#pragma once

#include "membership/spread/sender.h"

#include <vector>

namespace quorumor {

class LateClaims {
 public:
  static constexpr std::size_t kMost = 256;
  static constexpr unsigned kTries = 4;
  static constexpr Duration kPause = 1s;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesSampler, UsesTable, ReadsContacts, UsesQuotas>;

  LateClaims(const Needs& needs, Sender& sender) : s_(needs), sender_(sender) {}

  // Whoever brings a newer claim, Channel::refutations limits it. Two kinds need no budget of Channel::claims:
  enum class Urgency : std::uint8_t {
    none,
    by_origin,   // the origin itself brings the claim; above its budget the claim is taken, but not passed on
    ends_doubt,  // this node doubts the origin
  };
  // True if this node may verify a newer claim of the origin now. If not, it is noted.
  bool admits(const Member& origin, Urgency urgency);
  // The claim's signature has held. True if the claim may be passed on.
  bool charge(const Member& origin, Urgency urgency);
  // True if the member has used most of its budget of claims, which an honest one does only in a crash loop.
  bool is_restless(const Member& member) const { return s_.quotas.is_nearly_used(s_.now, member, Channel::claims); }
  // True if this node has lately taken a claim of such a member. Then digests differ, however often members sync.
  bool has_restless_member() const noexcept { return s_.now < restless_until_; }
  // This node doubts the member from now on.
  void on_doubted(const Member& member);
  void on_erase(const Member& member);
  void on_timer();
  std::optional<Instant> next_deadline() const;
  std::size_t size() const noexcept { return late_.size(); }

 private:
  struct Late {
    NodeId origin{};
    Instant due;
    unsigned tries = 0;
  };
  bool ask(Late& late);
  std::uint32_t refutations_needed(const Member& origin, bool is_doubted) const;

  Needs s_;
  Sender& sender_;
  std::vector<Late> late_;
  Instant restless_until_;
};

}  // namespace quorumor
