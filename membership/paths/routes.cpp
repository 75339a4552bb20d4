#include "membership/paths/routes.h"

#include <algorithm>

namespace quorumor {

void Routes::set_path(const Member& member, const std::optional<Endpoint>& path) {
  if (s_.contacts[member].proven == path) return;
  Contact& contact = s_.contacts.own(member);
  if (contact.proven && contact.proven->is_ip() && has_relays(member)) contact.former_address = *contact.proven;
  contact.proven = path;
}

void Routes::route(const Member& member) {
  if (&member == s_.self) return;
  const auto proven = s_.contacts[member].proven;
  const Reach& theirs = reach_of(member);
  const bool has_udp = !s_.reach.lacks_udp && !theirs.lacks_udp;
  // A client that no longer names this node as its relay would not report a new address, so its lease ends.
  const Lease* const lease = lease_of(member);
  const bool keeps_lease =
      lease != nullptr && (lease->is_client ? std::ranges::count(theirs.relays, s_.id()) != 0 : has_relays(member));
  if (proven && keeps_lease && (has_udp || is_stream(*proven))) return;
  leases_.erase(member.id());
  if (is_plainly_reached(s_, member)) {
    const LearnedPaths& own = learned_paths_[member];
    const bool is_kept = proven && (claims(member, *proven) || proven == own.dialled || proven == own.detour);
    return set_path(member, is_kept ? proven : std::nullopt);
  }
  if (proven != learned_paths_[member].detour) set_path(member, std::nullopt);  // a former relay is no detour
  const Paths indirect = indirect_paths_to(s_, member);
  // A full list starts with a temporary relay (own_relays.h). This node switches to it, because the other relays may
  // have caused the member's accusation.
  const bool stays = theirs.relays.size() < Reach::kRelaysMax && std::ranges::count(indirect, proven) != 0;
  if (!indirect.empty()) return set_path(member, stays ? proven : indirect.front());
  // No relay is in reach yet. path_to takes one as soon as it is.
  const auto other = std::ranges::find_if(theirs.relays, [this](const NodeId& id) { return id != s_.id(); });
  set_path(member, other != theirs.relays.end() ? std::optional(by_relay(*other)) : std::nullopt);
}

void Routes::route_all() {
  for (const Member* const member : s_.table.all()) {
    if (member->body) route(*member);
  }
}

void Routes::on_proven(const Member& member, const Endpoint& address) {
  if (s_.reach.lacks_udp || reach_of(member).lacks_udp) return;
  if (lease_of(member) != nullptr && s_.contacts[member].proven != address) return;
  if (has_relays(member)) {
    Lease& lease = leases_[member.id()];
    // The lease outlasts one lost confirmation.
    lease.until = std::max(lease.until, s_.now + confirm_interval() * 5 / 2);
  } else if (!claims(member, address) && learned_paths_[member].dialled != address) {
    return;
  }
  set_path(member, address);
}

void Routes::on_ack(const Member& member, const Endpoint& from, FunctionRef<bool(const Endpoint&)> was_sent_on) {
  if (s_.contacts[member].proven != from && claims(member, from) && was_sent_on(from)) return on_proven(member, from);
  if (is_plainly_reached(s_, member) || lease_of(member) != nullptr) return;
  for (const Endpoint& path : indirect_paths_to(s_, member)) {
    if (was_sent_on(path)) return set_path(member, path);
  }
  // No relay has answered, so the stream that paths_to has added serves until either member's reach changes.
  const Endpoint stream = by_stream(member.id());
  if (from == stream && !s_.contacts[member].answered_last_ping && was_sent_on(stream)) set_path(member, stream);
}

void Routes::use_detour(const Member& member, const NodeId& relay) {
  if (lease_of(member) != nullptr) return;
  learned_paths_.own(member).detour = by_relay(relay);
  set_path(member, by_relay(relay));
}

void Routes::lease_to_client(const Member& member, const Endpoint& path, Duration duration) {
  leases_[member.id()] = {s_.now + duration, /*is_client=*/true, /*doubted_at=*/std::nullopt};
  set_path(member, path);
}

void Routes::end_lease(const Member& member) {
  leases_.erase(member.id());
  route(member);
}

Routes::Lease* Routes::lease_of(const Member& member) noexcept {
  const auto found = leases_.find(member.id());
  return found != leases_.end() ? &found->second : nullptr;
}

std::size_t Routes::clients() const noexcept {
  return static_cast<std::size_t>(
      std::count_if(leases_.begin(), leases_.end(), [](const auto& entry) { return entry.second.is_client; }));
}

void Routes::on_timer() {
  if (s_.now < sweep_at_) return;
  sweep_at_ = s_.now + kSweepInterval;
  for (auto it = leases_.begin(); it != leases_.end();) {
    const auto lease = it++;
    if (s_.now >= lease->second.until) end_lease(*s_.table.find(lease->first));
  }
}

}  // namespace quorumor
