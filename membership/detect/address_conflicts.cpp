#include "membership/detect/address_conflicts.h"

#include "membership/parts/routing/paths.h"

#include <algorithm>

namespace quorumor {

void AddressConflicts::on_silent(const Member& member) {
  const auto endpoint = endpoint_of(s_, member);
  // Members behind different routers may have the same private address.
  if (!endpoint || !member.is_live() || !member.core || reach_of(member).is_hidden) return;
  for (const Member* other : s_.table.all()) {
    if (other == &member || (other != s_.self && !other->is_live()) || !other->body) continue;
    const auto& claimed = other->body->endpoints;
    if (std::find(claimed.begin(), claimed.end(), *endpoint) != claimed.end()) meet(member, *other, *endpoint);
  }
}

AddressConflicts::Pair& AddressConflicts::pair_of(const Member& silent, const Member& other, const Endpoint& endpoint) {
  std::erase_if(pairs_, [&](const Pair& p) { return s_.now - p.last >= kPatience; });
  const auto same = [&](const Pair& p) {
    const bool one_way = p.silent == silent.id() && p.other == other.id();
    const bool other_way = p.silent == other.id() && p.other == silent.id();
    return p.endpoint == endpoint && (one_way || other_way);
  };
  const auto found = std::find_if(pairs_.begin(), pairs_.end(), same);
  if (found != pairs_.end()) return *found;
  if (pairs_.size() == kMost) {
    pairs_.erase(
        std::min_element(pairs_.begin(), pairs_.end(), [](const Pair& a, const Pair& b) { return a.last < b.last; }));
  }
  pairs_.push_back({silent.id(), other.id(), endpoint, silent.core->core.at, s_.now, s_.now, false});
  return pairs_.back();
}

void AddressConflicts::meet(const Member& silent, const Member& other, const Endpoint& endpoint) {
  Pair& pair = pair_of(silent, other, endpoint);
  pair.last = s_.now;
  const bool lives =
      pair.silent == silent.id() && (s_.contacts[silent].last_heard > pair.first || silent.core->core.at != pair.at);
  if (pair.named || !lives) return;
  pair.named = true;
  s_.event(Event::Kind::address_conflict, silent,
           std::string(other.credential->credential.name) + " claims " + endpoint.to_string() + " too");
}

void AddressConflicts::on_erase(const Member& member) {
  std::erase_if(pairs_, [&](const Pair& p) { return p.silent == member.id() || p.other == member.id(); });
}

std::vector<AddressConflict> AddressConflicts::list() const {
  std::vector<AddressConflict> out;
  for (const Pair& p : pairs_) {
    const Member* silent = s_.table.find(p.silent);
    const Member* other = s_.table.find(p.other);
    if (!is_told(p) || silent == nullptr || other == nullptr) continue;
    out.push_back({std::string(silent->credential->credential.name), std::string(other->credential->credential.name),
                   p.endpoint});
  }
  return out;
}

std::vector<std::pair<NodeId, Endpoint>> AddressConflicts::of(const NodeId& member) const {
  std::vector<std::pair<NodeId, Endpoint>> out;
  for (const Pair& p : pairs_) {
    if (!is_told(p) || (p.silent != member && p.other != member)) continue;
    out.emplace_back(p.silent == member ? p.other : p.silent, p.endpoint);
  }
  return out;
}

}  // namespace quorumor
