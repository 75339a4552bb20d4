#include "services/keys/keymaster/keys_view.h"
#include "services/keys/foreign_chains.h"

namespace quorumor {
namespace {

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
    const bool counts =
        m != state.self && m->state == MemberState::alive && state.contacts[*m].last_frame.epoch == a.epoch;
    out.users += counts ? 1 : 0;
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
    if (m->state != MemberState::alive || m->lapsed) continue;
    const Epoch stated = m != state.self ? state.contacts[*m].stated.epoch : own != nullptr ? own->epoch() : Epoch{};
    if (stated >= epoch) continue;
    std::vector<std::string>& names = stated == Epoch{} && m != state.self ? out.unheard : out.lacking;
    if (names.size() < most) names.emplace_back(m->credential->credential.name);
  }
  return out;
}

}  // namespace quorumor
