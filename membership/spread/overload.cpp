#include "membership/spread/overload.h"

#include <algorithm>
#include <chrono>

namespace quorumor {

constexpr ServiceDeclaration Overload::kDeclaration{.name = "overload", .make = make_service<Overload>};

// In seconds, because nanoseconds cannot hold every time that a generation can state.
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
  stalled_at_ = s_.now;
  if (s_.now - delay > longest_.at + periods(kMemory)) longest_ = {};
  repeated_.at = std::min(repeated_.at + delay, s_.now);
  const Duration again = std::min({delay, longest_.length, periods(kPatienceMax)});
  if (again >= lag()) repeated_ = {again, s_.now};
  if (delay >= longest_.length) longest_ = {delay, s_.now};
}

Duration Overload::lag() const noexcept {
  if (repeated_.length == Duration::zero()) return {};
  const auto halvings = std::min<std::int64_t>((s_.now - repeated_.at) / periods(kHalfLife), 62);
  const Duration left = repeated_.length / (std::int64_t{1} << halvings);
  return left >= s_.config.probe_timeout / kLateDivisor ? left : Duration::zero();
}

Duration Overload::patience(Duration usual) const noexcept {
  const auto lags = static_cast<std::int64_t>(std::max(kLagsMin, s_.live / kMembersPerLag));
  return std::max(usual, std::min(lags * lag(), periods(kPatienceMax)));
}

Duration Overload::patience_with(const Member& member) const noexcept {
  return is_crowded() && is_young(member) ? periods(kPatienceMax) : patience();
}

// A node that has not joined cannot count the new processes.
bool Overload::is_crowded() const noexcept {
  const bool is_mass_start = starters_.size() == kStartsMin && !has_paused();
  // A new process has had too few timers to notice a stall.
  if (is_mass_start && s_.now < started_at_ + periods(kUnmeasured)) return true;
  if (!stalled_at_ || s_.now >= *stalled_at_ + periods(kMemory)) return false;
  return !s_.joined || patience() >= periods(1) || is_mass_start;
}

}  // namespace quorumor
