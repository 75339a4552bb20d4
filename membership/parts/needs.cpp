#include "membership/parts/needs.h"

#include "membership/parts/names.h"

#include <algorithm>

namespace quorumor {
namespace {

bool has_version_of(const Needs<ReadsAddresses>& own, const Endpoint& e) noexcept {
  const auto is_alike = [&e](const Endpoint& ours) { return ours.family == e.family; };
  return std::any_of(own.advertise.begin(), own.advertise.end(), is_alike);
}

}  // namespace

bool may_send_to(const Needs<ReadsAddresses>& own, const Endpoint& address) noexcept {
  return !address.is_unusable() && (!address.is_loopback() || own.is_loopback_cluster());
}

bool claims(const Member& member, const Endpoint& address) noexcept {
  return member.body && std::ranges::count(member.body->endpoints, address) != 0;
}

Links::Handle link_to(const Needs<UsesLinks, UsesContacts>& own, const Member& member) {
  const Links::Handle held = own.contacts[member].link;
  if (held != Links::kNone || !member.core) return held;
  const Core core = member.core->whole();
  const Links::Handle link = own.links.put(member.id(), core.session_key, core.key_number);
  if (link != Links::kNone) own.contacts.own(member).link = link;
  return link;
}

void UsesSyncs::note_synced(const NodeId& peer) const {
  if (synced_with.size() == synced_with.capacity()) return;
  if (std::find(synced_with.begin(), synced_with.end(), peer) == synced_with.end()) synced_with.push_back(peer);
}

std::uint64_t pair_digest(const Needs<ReadsSelf, ReadsTable, ReadsVerdicts>& own, const Member& peer) noexcept {
  return own.table.pair_digest(own.id(), peer.id(), own.verdicts.sum());
}

std::size_t alive_members(const MemberTable& table) noexcept {
  std::size_t out = 0;
  for (const auto& m : table.all()) out += m->state == MemberState::alive && !m->lapsed ? 1 : 0;
  return out;
}

void UsesOutputs::event(Event::Kind kind, const Member& member, std::string reason, std::optional<Endpoint> at,
                        Cause cause) const {
  Event e;
  e.kind = kind;
  e.id = member.id();
  e.name = reported_name(member);
  e.reason = std::move(reason);
  e.cause = std::move(cause);
  if (at) e.endpoint = *at;
  if (member.core) {
    e.generation = member.core->core.at.generation;
    e.incarnation = member.core->core.at.incarnation;
  }
  out.push(std::move(e));
}

std::optional<Endpoint> endpoint_of(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept {
  const auto& proven = own.contacts[member].proven;
  // An open member may answer only at the address that it was dialled at as a seed (membership/paths/routes.h).
  const auto is_open = [&] { return !member.body->reach->is_hidden && member.body->reach->relays.empty(); };
  if (proven && proven->is_ip() && (!member.body || claims(member, *proven) || is_open())) return proven;
  if (!member.body) return std::nullopt;
  std::optional<Endpoint> of_other_family;
  for (const Endpoint& e : member.body->endpoints) {
    if (!may_send_to(own, e)) continue;
    if (has_version_of(own, e)) return e;
    if (!of_other_family) of_other_family = e;
  }
  return of_other_family;
}

Endpoints endpoints_of(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept {
  Endpoints out;
  if (!member.body) return out;
  for (const Endpoint& e : member.body->endpoints) {
    if (may_send_to(own, e) && has_version_of(own, e)) out.push_back(e);
  }
  return out;
}

}  // namespace quorumor
