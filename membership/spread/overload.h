// Detects a mass start that has run out of CPU, so that other machines can postpone work that would prolong it.
//
// This node is overloaded for one probe period after a timer that ran late, if it has not joined yet or a mass start
// is under way. A mass start is a series of at least kStartsMin new processes, without a pause of kPause periods.
// While this node is overloaded:
//
// * Probes of new processes wait for their answer, without relays, TLS or an accusation (membership/detect/probes.h).
//   This lasts kPatience periods longer, because the target may still have a backlog.
// * First pings go out at a lower rate (membership/detect/probe_cycle.h).
// * New processes are gossiped only by the members that hear them directly (membership/intake/intake.h), and a backlog
//   slows gossip down (gossiper.h). Syncs spread them instead, one at a time (services/joining/joiner.h).
// * A slow join gets no second connection (services/sync/sessions.h).
//
// An attacker needs new processes and this node's CPU. It can then hide the crash of a process until that process is
// kYouth periods old. Older processes are probed as always.
#pragma once

#include "membership/parts/service.h"

#include <cstddef>
#include <optional>

namespace quorumor {

class Overload final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kStartsMin = 16;
  static constexpr int kPatience = 10, kPause = 15, kYouth = 120;  // probe periods
  static constexpr int kLateDivisor = 20;                          // a timer is late after probe_timeout / kLateDivisor

  explicit Overload(const ServiceHost& host) : s_(host) {}

  bool is_on() const noexcept { return until_ && s_.now < *until_; }
  bool is_young(const Member& member) const noexcept;  // its process is less than kYouth periods old
  // True if the overload may explain why the member does not answer.
  bool excuses(const Member& member) const noexcept {
    return until_ && s_.now < *until_ + kPatience * s_.config.probe_interval && is_young(member);
  }

  // The core was called this long after its deadline.
  void on_late(Duration delay) noexcept;
  void on_member(const Member& member) override;
  void on_restart(const Member& /*member*/) override { count_start(); }

 private:
  bool has_paused() const noexcept { return s_.now - last_start_ >= kPause * s_.config.probe_interval; }
  void count_start() noexcept;

  Needs<ReadsClock, ReadsConfig, ReadsJoined> s_;
  std::size_t starts_ = 0;  // in the present series
  Instant last_start_;
  std::optional<Instant> until_;
};

}  // namespace quorumor
