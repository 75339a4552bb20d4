#include "membership/load/waits.h"

#include <algorithm>
#include <chrono>

namespace quorumor {
namespace {

// In seconds, because nanoseconds cannot hold every time that a generation can state.
constexpr std::chrono::seconds kStartUp{5};
constexpr int kStartUpFactor = 4;
constexpr int kTimeoutsAddedMax = 7;  // the worst health score
constexpr int kFirstPingBurst = 8, kEarlyPingBurst = 32;
constexpr std::uint64_t kEarlyPingSeconds = 3;

auto start_of(const Member& member) noexcept { return began_at(member.core->core.at.generation); }

}  // namespace

constexpr ServiceDeclaration Waits::kDeclaration{.name = "waits", .make = make_service<Waits>};

// A new process verifies the member list, so on a busy machine it is silent for seconds. Its start is part of its own
// signed generation, so no other member can claim this time for it.
Duration Waits::for_ack(const Member& target, ProbeKind kind, Duration timeout, int health_score) const noexcept {
  if (kind == ProbeKind::last || kind == ProbeKind::crash) return timeout;
  const bool is_starting = target.core && std::chrono::abs(s_.wall_now() - start_of(target)) < kStartUp;
  const int factor = std::max(kind == ProbeKind::cycle ? health_score + 1 : 1, is_starting ? kStartUpFactor : 1);
  // A distant zone's timeout is already long, so the factor adds no more to it than it can add nearby.
  return std::min<Duration>(timeout * factor, timeout + kTimeoutsAddedMax * s_.config.probe_timeout);
}

// A crash probe rests on a refusal, which no delay causes. A queue may hold the first ping and the second, but does not
// explain a longer silence. A cycle probe always waits for it, because the last unanswered ping may be long ago.
Duration Waits::after_ping(const Member& target, ProbeKind kind, bool is_triage) const noexcept {
  if (kind == ProbeKind::crash) return {};
  const Duration queued = load_.congestion_patience();
  const Instant silent_since = s_.contacts[target].unanswered_since.value_or(s_.now);
  const bool may_be_queued = kind == ProbeKind::cycle || s_.now < silent_since + 2 * queued;
  return std::max(for_member(target, is_triage), may_be_queued ? queued : Duration::zero());
}

// In a crowd, a new process has more work than this node. Triage does not grant that time to a member that has run for
// as long as this node.
Duration Waits::for_member(const Member& member, bool is_triage) const noexcept {
  if (!load_.is_crowded() || !load_.is_young(member)) return load_.patience();
  const bool may_be_joining = load_.is_mass_start() || !member.met || start_of(member) > start_of(*s_.self) + kStartUp;
  return may_be_joining || !is_triage ? Overload::kPatienceMax * s_.config.probe_interval : load_.patience();
}

bool Waits::may_hurry_gossip() const noexcept {
  return !load_.is_on() && !load_.is_crowded() && load_.congestion_patience() == Duration::zero();
}

// The first copy of a message probably still waits in the queue.
Duration Waits::between_view_repeats() const noexcept {
  return std::min(2 * load_.congestion_delay(), load_.congestion_patience() / 2);
}

// A late node pings in bursts, because a wake-up costs more than a ping. It sends the pings of its first seconds early,
// because a crowd learns of a newcomer by them.
Waits::Burst Waits::first_pings(std::uint64_t sent) const noexcept {
  const Duration pause = Duration{1s} / s_.config.proving_pings;
  if (!load_.is_on() && !load_.is_crowded()) return {1, pause};
  if (sent < kEarlyPingSeconds * s_.config.proving_pings) return {kEarlyPingBurst, pause};
  return {kFirstPingBurst, kFirstPingBurst * pause + load_.patience() / 4};
}

// These syncs show what a seed has hidden, so even a crowd postpones them only briefly.
Duration Waits::between_first_syncs() const noexcept {
  const Duration unit = s_.config.sync_patience / 4;
  return load_.is_crowded() ? std::min(3 * unit + 2 * load_.patience(), 8 * unit) : unit;
}

// In a crowd, digests differ until the newcomers have introduced themselves.
Duration Waits::before_sync(Duration usual) const noexcept {
  const Duration introductions = Duration{1s} * static_cast<std::int64_t>(s_.live) / s_.config.proving_pings;
  return usual + (load_.is_crowded() ? introductions : Duration{}) + 2 * load_.patience();
}

}  // namespace quorumor
