#include "services/events/restarts.h"

#include <limits>

namespace quorumor {

constexpr ServiceDeclaration Restarts::kDeclaration{.name = "restarts", .make = make_service<Restarts>};

void Restarts::on_restart(const Member& member) {
  const Restart restart{s_.now + kWait, {member.core->core.at.generation, last_outstanding(member)}};
  restarts_.own(member) = restart;
}

// The sequence of the former process's last event, if this node may still get events of that process; otherwise 0.
Sequence Restarts::last_outstanding(const Member& member) const {
  constexpr Sequence kUnknown{std::numeric_limits<std::uint64_t>::max()};
  // An even earlier process may have events outstanding.
  if (const Restart& before = restarts_[member]; s_.now < before.until && before.last.sequence != Sequence{}) {
    return kUnknown;
  }
  if (!member.core->core.leaving) return kUnknown;
  if (!member.is_live() && s_.now >= member.state_since + kWait) return {};
  const Sequence end = member.core->core.next_event;
  // `told` is the sequence of the member's next event to deliver. The dossier has no `events` until this node tracks
  // them.
  const bool is_all_told = !member.dossier->events || member.dossier->events->told >= end;
  return is_all_told ? Sequence{} : Sequence{end.value - 1};
}

Restarts::Restart Restarts::latest_of(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  return member != nullptr ? restarts_[*member] : Restart{};
}

std::optional<EventPosition> Restarts::predecessor_of(const EventKey& key) const {
  const auto& [generation, sequence] = key.at;
  if (sequence > Sequence{1}) return EventPosition{generation, Sequence{sequence.value - 1}};
  const EventPosition last = latest_of(key.origin).last;
  return generation > last.generation && last.sequence != Sequence{} ? std::optional(last) : std::nullopt;
}

Instant Restarts::history_known_at(const EventKey& key) const {
  return predecessor_of(key) ? latest_of(key.origin).until : s_.now;
}

}  // namespace quorumor
