#include "membership/detect/flap_damping.h"

#include "membership/table/muting.h"

#include <utility>

namespace quorumor {

FlapDamping::Step FlapDamping::on_doubt(const Member& member, Duration window) {
  const unsigned refutations = s_.muting[member].refutations(s_.id(), s_.now);
  if (refutations == 0 || !member.is_live()) return Step::proceed;
  Entry& entry = entries_.own(member);
  if (s_.now >= std::exchange(entry.calm_at, s_.now + kCalmWindows * window)) entry.answer_by = s_.now;
  if (refutations < Muting::kRefutationsToMute || (entry.answer_by && s_.now >= *entry.answer_by)) return Step::proceed;
  if (s_.now < entry.ping_at) return Step::wait;
  entry.ping_at = s_.now + window / kPingsPerWindow;
  if (!entry.answer_by) entry.answer_by = s_.now + window / 2 * (1 << (refutations - Muting::kRefutationsToMute));
  return Step::ping;
}

void FlapDamping::on_ping(const Member& member, Sequence sequence) {
  if (!is_tracked(member)) return;
  Entry& entry = entries_.own(member);
  entry.last_ping = sequence;
  entry.last_ping_at = s_.now;
}

void FlapDamping::on_ack(const Member& member, Sequence sequence, bool answers_probe) {
  if (!is_tracked(member) || !sequences_.is_after(entries_[member].pings_at_last_ack, sequence)) return;
  Entry& entry = entries_.own(member);
  entry.pings_at_last_ack = sequences_.count();
  const bool answers_ping = sequence == entry.last_ping && s_.now < entry.last_ping_at + 2 * s_.config.probe_timeout;
  entry.answer_by = answers_probe || answers_ping ? std::optional(s_.now) : std::nullopt;
}

}  // namespace quorumor
