// Triage: how an overloaded node (overload.h) handles a mass loss. The usual detector spends several probes and TLS
// dials on each lost member, and sends most of its gossip and relay requests to other lost members. On a busy host that
// work delays the verdicts that would end it.
//
// A member is *overdue* if it has sent no frame for the patience after a ping. It is *silent* if it is overdue, has
// missed a probe, has failed or is not Alive. Triage starts when a node with a lag has many members that await a
// verdict, and ends some periods after few are left. It has three rules:
//
//  1. Spend nothing but probes on silent members. A *roll call* of single pings shows which members are silent.
//  2. Establish each silence once. Verifications and checks share their probes, the unanswered ping counts as the first
//     ping of a probe, and a dial is not repeated. These probes have a budget, which grows while the lag is short.
//  3. Batch or postpone the rest: accusations, requests for them, syncs and early failures.
//
// A *verification* is an observer's probe before it accuses. A *check* is a probe by which any node decides whether to
// mark a member as failed.
// An accusation still needs this node's own probe, and a death the same quorum and the same last probe. An attacker
// that overloads this node and silences enough members can delay verdicts, as far as the smallest budget allows.
#pragma once

#include "membership/parts/service.h"

#include <optional>

namespace quorumor {

class Triage final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  // In probe periods: how long triage outlasts its cause, and how long an unanswered dial replaces further ones.
  static constexpr int kHold = 15, kDialMemory = 60;
  // The budget of one period. A probe costs kDialCost if it must dial, and otherwise 1.
  static constexpr int kBudgetMin = 6, kBudgetMax = 96, kDialCost = 3;

  explicit Triage(const ServiceHost& host) : s_(host) {}

  bool is_on() const noexcept { return since_.has_value(); }
  // True if a verification or a check of the member may begin, which is then charged. Always true outside triage.
  bool admit_probe(const Member& member) noexcept;

  // These are false outside triage.
  bool avoids(const Member& member) const noexcept { return is_on() && is_silent(member); }
  // Stricter for a last probe: liars must not become its relays because honest members are slow or lose a ping.
  bool avoids_relay(const Member& relay, ProbeKind kind) const noexcept;
  bool is_budget_spent() const noexcept { return is_on() && budget_left_ <= 0; }
  // `is_subject`: this node observes the member, and so calls it more often.
  bool needs_roll_call(const Member& member, bool is_subject) const noexcept;
  bool is_overdue(const Member& member) const noexcept;
  // A recent probe with a dial got no answer, and the member has sent neither a frame nor a newer claim since.
  bool has_dialled(const Member& member) const noexcept;
  // The same, and the last miss is recent enough to support an accusation.
  bool is_verified(const Member& member) const noexcept;

  // Starts or ends triage, and renews the budget. `has_last_probe` tells whether that probe is due or running.
  using MemberTest = FunctionRef<bool(const Member&)>;
  void on_period(MemberTest has_last_probe);

 private:
  std::optional<Instant> unanswered_since(const Member& member) const noexcept;
  std::optional<Instant> probed_at(const Member& member) const noexcept;
  bool has_outlasted_patience(const Member& member) const noexcept;
  bool is_answering(const Member& member) const noexcept;
  bool is_silent(const Member& member) const noexcept;
  bool awaits_verdict(const Member& member, MemberTest has_last_probe) const;
  bool is_mass_loss(MemberTest has_last_probe) const;
  Duration window_min() const noexcept;

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsContacts, ReadsLive, ReadsServices> s_;
  std::optional<Instant> since_;
  Instant until_;
  bool has_cause_ = false;  // false while triage only outlasts its cause
  int budget_ = 0, budget_left_ = 0;
};

}  // namespace quorumor
