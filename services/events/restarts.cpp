#include "services/events/restarts.h"

#include <limits>

namespace quorumor {

constexpr ServiceDeclaration Restarts::kDeclaration{.name = "restarts", .make = make_service<Restarts>};

void Restarts::on_restart(const Member& member) {
  const Restart restart{s_.now + kWait, {member.core->core.at.generation, last_outstanding(member)}};
  restarts_.own(member) = restart;
}

Sequence Restarts::last_outstanding(const Member& member) const {
  constexpr Sequence kUnknown{std::numeric_limits<std::uint64_t>::max()};
  // An even earlier process may have events outstanding.
  if (const Restart& before = restarts_[member]; s_.now < before.until && before.last.sequence != Sequence{}) {
    return kUnknown;
  }
  if (!member.is_live() && s_.now >= member.state_since + kWait) return {};
  if (!member.core->core.leaving) return kUnknown;
  const Sequence end = member.core->core.next_event;
  const bool is_all_told = !member.dossier->events || member.dossier->events->told >= end;
  return is_all_told ? Sequence{} : Sequence{end.value - 1};
}

std::optional<Instant> Restarts::waits_until(const EventKey& key, WallTime sent_at,
                                             const Deliveries& deliveries) const {
  const auto& [generation, sequence] = key.at;
  if (sent_at < started_on_wall_ && s_.now < started_at_ + kWait) {
    const bool is_next =
        sequence > Sequence{1} && deliveries.has(key.origin, {generation, Sequence{sequence.value - 1}});
    if (!is_next) return started_at_ + kWait;
  }
  const Member* const origin = s_.table.find(key.origin);
  const Restart restart = origin != nullptr ? restarts_[*origin] : Restart{};
  if (s_.now >= restart.until) return std::nullopt;
  EventPosition predecessor;
  if (sequence > Sequence{1}) {
    predecessor = {generation, Sequence{sequence.value - 1}};
  } else if (generation > restart.last.generation) {
    predecessor = restart.last;
  }
  if (predecessor.sequence == Sequence{} || deliveries.has(key.origin, predecessor)) return std::nullopt;
  return restart.until;
}

}  // namespace quorumor
