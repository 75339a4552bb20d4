#include "services/keys/holders.h"

namespace quorumor {

bool states(const Needs<ReadsContacts>& state, const Member& member, const Keyring::Entry& entry) noexcept {
  const Contact& said = state.contacts[member];
  if (said.stated.epoch != entry.epoch()) return entry.epoch() < said.stated.epoch;
  return said.stated.commitment == commitment_prefix(entry.commitment());
}

std::size_t holders_of(const Needs<ReadsSelf, ReadsTable, ReadsContacts>& state, const Keyring::Entry& entry) noexcept {
  std::size_t out = 0;
  for (const auto& m : state.table.all()) {
    if (m->state != MemberState::alive || m->lapsed) continue;
    out += (m == state.self ? entry.has_key() : states(state, *m, entry)) ? 1 : 0;
  }
  return out;
}

}  // namespace quorumor
