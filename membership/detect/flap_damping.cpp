#include "membership/detect/flap_damping.h"

#include "membership/table/muting.h"

#include <utility>

namespace quorumor {

FlapDamping::Step FlapDamping::on_doubt(const Member& member, Duration window) {
  const unsigned refutations = s_.muting[member].refutations(s_.id(), s_.now);
  if (refutations == 0 || !member.core || !member.is_live()) return Step::proceed;
  Entry& entry = entries_.own(member);
  const bool was_calm = s_.now >= std::exchange(entry.calm_at, s_.now + kCalmWindows * window);
  const bool is_new_claim = std::exchange(entry.at, member.core->core.at) != member.core->core.at;
  const bool flaps = refutations >= Muting::kRefutationsToMute;
  // Only an ack earns a wait. A refutation does not, because it may have been signed before a crash.
  if (was_calm || (is_new_claim && !flaps)) entry.answer_by = s_.now;
  if (!flaps || (entry.answer_by && s_.now >= *entry.answer_by)) return Step::proceed;
  if (s_.now < entry.ping_at) return Step::wait;
  entry.ping_at = s_.now + window / kPingsPerWindow;
  if (!entry.answer_by) entry.answer_by = s_.now + window / 2 * (1 << (refutations - Muting::kRefutationsToMute));
  return Step::ping;
}

void FlapDamping::on_ack(const Member& member) {
  if (entries_[member].answer_by) entries_.own(member).answer_by.reset();
}

}  // namespace quorumor
