#include "services/keys/keymaster/keys_view.h"
#include "services/keys/foreign_chains.h"

namespace quorumor {
namespace {

// A later epoch whose key this node lacks may be of another branch, so it shows nothing about the keys of this ring.
bool is_ahead_of_ring(const Keyring& ring, const EntryName& stated, Epoch epoch) {
  const Keyring::Entry* const live = ring.find(stated.epoch, stated.commitment);
  return epoch < stated.epoch && (live == nullptr || !live->has_key());
}

EpochView view_of(const Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsForeign>& state,
                  const Keyring::Entry& entry, bool retired) {
  const Announcement& a = entry.announcement.announcement;
  EpochView out;
  out.epoch = a.epoch;
  out.commitment = commitment_prefix(a.commitment);
  out.signed_at = a.signed_at;
  out.signer = a.signer;
  out.parameters = a.parameters;
  out.has_key = entry.has_key();
  out.is_newest = &entry == state.ring.newest_with_key();
  out.is_retired = retired;
  out.holders = holders_of(state, entry);
  for (const auto& m : state.table.all()) {
    if (m == state.self || m->state != MemberState::alive) continue;
    const Contact& contact = state.contacts[*m];
    out.users += contact.last_frame.epoch == a.epoch ? 1 : 0;
    out.holders -= out.is_newest && !m->lapsed && is_ahead_of_ring(state.ring, contact.stated, a.epoch) ? 1 : 0;
  }
  return out;
}

}  // namespace

KeysView view_keys(const Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsForeign>& state,
                   const Epochs& epochs, const Keymaster& keymaster) {
  KeysView out;
  for (const Keyring::Entry& entry : state.ring.retired()) out.epochs.push_back(view_of(state, entry, true));
  for (const Keyring::Entry& entry : state.ring.entries()) out.epochs.push_back(view_of(state, entry, false));
  if (const Keyring::Entry* own = state.ring.newest_with_key()) {
    out.chain = ForeignChains::name_of(own->announcement.digest());
  }
  for (const ForeignChains::Chain& c : state.foreign.all()) {
    if (c.told) out.foreign.push_back({c.name(), c.epoch, {c.shown_by.begin(), c.shown_by.end()}});
  }
  out.retired_floor = state.ring.retired_floor();
  out.alive = alive_members(state.table);
  out.keymaster = keymaster.is_keymaster();
  out.retirement = epochs.retirement();
  out.rotation_allowed_in = keymaster.forbidden_for();
  if (const auto at = keymaster.rotates_at()) out.rotates_in = std::max<Duration>(*at - state.now, Duration::zero());
  return out;
}

Laggards laggards_of(const Needs<ReadsSelf, ReadsRing, ReadsTable, ReadsContacts>& state, Epoch epoch,
                     std::size_t most) {
  Laggards out;
  const Keyring::Entry* const own = state.ring.newest_with_key();
  for (const auto& m : state.table.all()) {
    // A suspect keymaster may be about to return with a key that wins a fork.
    const bool may_rotate = m->state == MemberState::suspect && m->credential->credential.is_keymaster;
    if ((m->state != MemberState::alive && !may_rotate) || m->lapsed) continue;
    const Epoch stated = m != state.self ? state.contacts[*m].stated.epoch : own != nullptr ? own->epoch() : Epoch{};
    const bool is_unknown =
        m != state.self && (stated == Epoch{} || is_ahead_of_ring(state.ring, state.contacts[*m].stated, epoch));
    if (stated >= epoch && !is_unknown) continue;
    std::vector<std::string>& names = is_unknown ? out.unheard : out.lacking;
    if (names.size() < most) names.emplace_back(m->credential->credential.name);
  }
  return out;
}

}  // namespace quorumor
