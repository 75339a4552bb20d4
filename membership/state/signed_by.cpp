#include "membership/state/signed_by.h"

namespace quorumor {

IntakeResult note_check(Counters& counters, bool good) noexcept {
  ++counters.signature_checks;
  if (good) return IntakeResult::accepted;
  ++counters.rumors_bad_signature;
  return IntakeResult::forged;
}

IntakeResult check_signer(const Needs<ReadsCluster, UsesCounters, UsesOldKey>& state, const HeldCredential& signer,
                          Serial named, SignDomain domain, const Rumor& rumor) {
  const bool is_old = named < signer.credential.serial || signer.credential.is_repeated;
  if (is_old && state.has_met_old_key) return IntakeResult::refused;
  const bool good = verify(signer.credential.identity, domain, state.cluster, rumor.content(), rumor.signature());
  if (good || !is_old) return note_check(state.counters, good);
  ++state.counters.signature_checks;
  state.has_met_old_key = true;
  return IntakeResult::refused;
}

bool is_announced_by_copy(const Needs<ReadsTable, ReadsVerdicts>& state, const Rumor& announcement) {
  if (state.verdicts.copies() == 0) return false;
  const auto decoded = decode_announcement(announcement.content());
  const Member* const signer = decoded ? state.table.find(decoded.value().signer) : nullptr;
  return signer != nullptr && signer->copied;
}

}  // namespace quorumor
