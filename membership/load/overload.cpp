#include "membership/load/overload.h"

#include <algorithm>
#include <chrono>

namespace quorumor {

constexpr ServiceDeclaration Overload::kDeclaration{.name = "overload", .make = make_service<Overload>};

// A generation includes the time at which its process began. The comparison is in seconds, because nanoseconds cannot
// hold every such time.
bool Overload::is_young(const Member& member) const noexcept {
  if (!member.core) return false;
  const auto age = s_.wall_now() - began_at(member.core->core.at.generation);
  return std::chrono::abs(age) < std::chrono::ceil<std::chrono::seconds>(periods(kYouth));
}

// A member that restarts again and again neither begins nor prolongs a series.
void Overload::count_start(const Member& member) {
  if (has_paused()) starters_.clear();
  if (std::ranges::count(starters_, member.id()) != 0) return;
  if (starters_.size() == kStartsMin) starters_.erase(starters_.begin());
  starters_.push_back(member.id());
  last_start_ = s_.now;
}

void Overload::on_member(const Member& member) {
  if (member.state == MemberState::alive && !member.met && is_young(member)) count_start(member);
}

void Overload::on_late(Duration delay) noexcept {
  if (delay < s_.config.probe_timeout / kLateDivisor) return;
  ++s_.counters.stalls;
  stalled_at_ = s_.now;
  if (s_.now - delay > longest_.at + periods(kMemory)) longest_ = {};
  // The lag decays only while the node runs, so the time of this stall is skipped.
  repeated_.at = std::min(repeated_.at + delay, s_.now);
  const Duration again = std::min({delay, longest_.length, periods(kPatienceMax)});
  if (again >= lag()) repeated_ = {again, s_.now};
  if (again >= if_recent(peak_)) peak_ = {again, s_.now};
  if (delay >= longest_.length) longest_ = {delay, s_.now};
}

Duration Overload::lag() const noexcept {
  if (repeated_.length == Duration::zero()) return {};
  // The limit of 62 keeps the shift from overflowing.
  const auto halvings = std::min<std::int64_t>((s_.now - repeated_.at) / periods(kHalfLife), 62);
  const Duration left = repeated_.length / (std::int64_t{1} << halvings);
  return left >= s_.config.probe_timeout / kLateDivisor ? left : Duration::zero();
}

Duration Overload::if_recent(const Stall& stall) const noexcept {
  return s_.now < stall.at + periods(kMemory) ? stall.length : Duration::zero();
}

Duration Overload::recent_lag() const noexcept { return std::max(if_recent(peak_), if_recent(repeated_)); }

Duration Overload::patience_for(Duration length) const noexcept {
  const auto lags = static_cast<std::int64_t>(std::max(kLagsMin, s_.live / kMembersPerLag));
  return std::min(lags * length, periods(kPatienceMax));
}

bool Overload::was_slowed() const noexcept { return patience_for(recent_lag()) > s_.config.probe_timeout; }

// A node that has not joined cannot count the new processes. A single stall may be a pause, so it counts only briefly.
bool Overload::is_crowded() const noexcept {
  // A new process has had too few timers to notice a stall.
  if (is_mass_start() && s_.now < started_at_ + periods(kUnmeasured)) return true;
  const int memory = recent_lag() > Duration::zero() ? kMemory : kPause;
  const bool has_stalled = stalled_at_ && s_.now < *stalled_at_ + periods(memory);
  return has_stalled && (!s_.joined || is_mass_start());
}

}  // namespace quorumor
