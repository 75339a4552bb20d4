// Measures this node's load, so that it does less and blames nobody for its own delay. Otherwise late answers cause
// second pings, relays, TLS probes and accusations, and that load never ends. waits.h turns the results into waits.
//
// The *lag* is the length of this node's repeated stalls. One stall in kMemory periods is a pause, and no lag. The lag
// halves in every kHalfLife periods that the node runs. A node is *overloaded* while it has a lag. A stall of
// kPatienceMax periods or more always counts as a pause of the process, after which detection starts again.
//
// The *patience* is a lag for each kMembersPerLag members, at least kLagsMin, and at most kPatienceMax periods. Another
// member on the same host gets the CPU about once in each lag, and needs more such turns in a larger cluster. The delay
// of a queue on this node's link (congestion.h) gives a patience in the same way.
//
// A node is *crowded* if it has stalled in the last kMemory periods, and has not joined yet or sees a mass start. A
// single stall counts for kPause periods. In a mass start, a node younger than kUnmeasured periods needs no stall. A
// mass start is a series of starts of kStartsMin different members, less than kPause periods apart. In a crowd, the
// records of new processes spread by introductions and syncs, not by costlier gossip.
#pragma once

#include "membership/load/congestion.h"
#include "membership/parts/service.h"

#include <boost/container/static_vector.hpp>

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorumor {

class Overload final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr int kLateDivisor = 20;  // a stall is a call that comes probe_timeout / kLateDivisor late
  static constexpr std::size_t kLagsMin = 8, kMembersPerLag = 8;
  static constexpr std::size_t kStartsMin = 16;
  // In probe periods.
  static constexpr int kMemory = 60, kHalfLife = 2, kPatienceMax = 12, kPause = 15, kYouth = 120, kUnmeasured = 3;
  static constexpr int kCongestionSpan = 15;

  explicit Overload(const ServiceHost& host) : s_(host) {}

  Duration lag() const noexcept;
  // The peak of the lag in about the last kMemory periods. A short lag ends before an operator can look at it.
  Duration recent_lag() const noexcept;
  // True if the recent lag was long enough to extend a probe timeout.
  bool was_slowed() const noexcept;
  std::uint64_t stalls() const noexcept { return s_.counters.stalls; }
  bool is_on() const noexcept { return lag() > Duration::zero(); }
  Duration patience() const noexcept { return patience_for(lag()); }
  bool is_mass_start() const noexcept { return starters_.size() == kStartsMin && !has_paused(); }
  bool is_crowded() const noexcept;
  bool is_young(const Member& member) const noexcept;  // its process is less than kYouth periods old
  // The patience that a congestion gives; zero without one.
  Duration congestion_patience() const noexcept { return patience_for(congestion_delay()); }
  Duration congestion_delay() const noexcept { return congestion_.delay(s_.now); }
  std::optional<Instant> congestion_confirmed_at() const noexcept { return congestion_.confirmed_at(); }
  bool was_congested() const noexcept { return congestion_.seen_at() > s_.now - periods(kMemory); }
  // There was a congestion, or half of the last 16 answers to the probe cycle were late, as on a path that stays slow.
  bool has_late_answers() const noexcept { return was_congested() || std::popcount(late_cycle_acks_) >= 8; }

  // The core was called this long after its deadline.
  void on_late(Duration delay) noexcept;
  // `asked_at`: when the ack's ping was sent.
  void on_timely_ack(Instant asked_at) noexcept { congestion_.on_timely_ack(asked_at); }
  void on_late_ack(const Congestion::LateAck& ack) { congestion_.on_late_ack(ack, s_.live); }
  void on_first_hand_ack(const Congestion::LateAck& ack) { congestion_.on_first_hand_ack(ack, s_.live); }
  void on_cycle_ack(bool is_late) noexcept {
    late_cycle_acks_ = static_cast<std::uint16_t>(late_cycle_acks_ << 1 | (is_late ? 1 : 0));
  }
  void on_member(const Member& member) override;
  void on_restart(const Member& member) override { count_start(member); }

 private:
  struct Stall {
    Duration length{};
    Instant at{};
  };
  Duration periods(int count) const noexcept { return count * s_.config.probe_interval; }
  Duration patience_for(Duration length) const noexcept;
  Duration if_recent(const Stall& stall) const noexcept;
  bool has_paused() const noexcept { return s_.now - last_start_ >= periods(kPause); }
  void count_start(const Member& member);

  Needs<ReadsClock, ReadsConfig, ReadsJoined, ReadsLive, UsesCounters> s_;
  // The longest stall of the last kMemory periods; the length that two stalls have reached, from which the lag decays;
  // and the recent peak of that length.
  Stall longest_, repeated_, peak_;
  std::optional<Instant> stalled_at_;
  boost::container::static_vector<NodeId, kStartsMin> starters_;  // the last of the present series
  Instant last_start_, started_at_ = s_.now;
  Congestion congestion_{periods(kMemory), periods(kCongestionSpan)};
  std::uint16_t late_cycle_acks_ = 0;  // one bit for each ack
};

}  // namespace quorumor
