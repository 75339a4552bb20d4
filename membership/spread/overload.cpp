#include "membership/spread/overload.h"

#include <chrono>

namespace quorumor {

constexpr ServiceDeclaration Overload::kDeclaration{.name = "overload", .make = make_service<Overload>};

// In seconds, because nanoseconds cannot hold every time that a generation can state.
bool Overload::is_young(const Member& member) const noexcept {
  if (!member.core) return false;
  const auto age = s_.wall_now() - began_at(member.core->core.at.generation);
  return std::chrono::abs(age) < std::chrono::ceil<std::chrono::seconds>(kYouth * s_.config.probe_interval);
}

void Overload::count_start() noexcept {
  starts_ = has_paused() ? 1 : starts_ + 1;
  last_start_ = s_.now;
}

void Overload::on_member(const Member& member) {
  if (member.state == MemberState::alive && !member.met && is_young(member)) count_start();
}

void Overload::on_late(Duration delay) noexcept {
  if (delay < s_.config.probe_timeout / kLateDivisor) return;
  if (!s_.joined || (starts_ >= kStartsMin && !has_paused())) until_ = s_.now + s_.config.probe_interval;
}

}  // namespace quorumor
