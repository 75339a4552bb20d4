// The actions that change addresses and ports, the measurement `reach`, and the operator's repair of a cluster that has
// lost its public members.
#include "sim/cast/inspect.h"
#include "sim/measure/parts.h"
#include "sim/run/run_parts.h"
#include "sim/world/process.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace quorumor::sim {
namespace {

constexpr Duration kReachLook = 50ms;
constexpr unsigned kLooksPerPing = 10;

// Whether the reader would find the member at its present address. Nobody dials a member that has left.
bool knows_address(const World& world, World::Index reader, World::Index subject) {
  const Member* const member = held_by(world, reader, world.id(subject));
  if (member == nullptr || !member->body || member->state == MemberState::left) return false;
  const auto& claimed = member->body->endpoints;
  return std::find(claimed.begin(), claimed.end(), world.endpoint(subject)) != claimed.end();
}

}  // namespace

void Run::on_roam(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    const std::uint32_t zone = world_.network().zone(i);
    auto router = action.nat ? std::nullopt : world_.router_of(i);
    if (action.nat && action.nat != NatChoice::none) {
      router = world_.add_router({.kind = static_cast<NatKind>(*action.nat), .zone = zone});
    }
    cast_.note_at_fault(i);
    disturb(i);
    note("roam", i);
    world_.roam(i, router, zone);
  }
}

void Run::on_renumber(const Action& action) {
  std::set<World::RouterId> routers;
  for (const Index i : pick(action.who, world_, cast_, Eligible::any, rng_)) {
    if (const auto router = world_.router_of(i)) routers.insert(*router);
  }
  for (Index i = 0; i < world_.size(); ++i) {
    const auto router = world_.router_of(i);
    if (!router || !routers.contains(*router)) continue;
    cast_.note_at_fault(i);
    disturb(i);
    note("renumber", i);
  }
  for (const World::RouterId router : routers) world_.renumber(router);
}

void Run::set_ports(Index i) {
  Ports ports = placement_.ports_of(i);
  const auto [first, last] = closed_.equal_range(i);
  for (auto at = first; at != last; ++at) ports = combined(ports, at->second->ports);
  world_.set_ports(i, ports);
}

void Run::on_close(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::running, rng_)) {
    closed_.emplace(i, &action);
    set_ports(i);
    cast_.note_at_fault(i);
    disturb(i);
    note("close", i);
    if (!action.lasts) continue;
    later(*action.lasts, [this, i, &action] {
      const auto found = std::find(closed_.begin(), closed_.end(), decltype(closed_)::value_type{i, &action});
      if (found == closed_.end()) return;
      closed_.erase(found);
      set_ports(i);
      disturb(i);
      note("open", i);
    });
  }
}

void Run::open_ports() {
  for (const auto& entry : std::exchange(closed_, {})) set_ports(entry.first);
}

// --- reach ---------------------------------------------------------------------------------------------------------

void Run::on_reach(const Action& action) {
  const NetworkModel::Links links = links_of(action);
  for (const Index to : links.from) {
    note("reach", to);
    const auto is_reached = std::make_shared<bool>(false);
    for (const Index from : links.to) {
      if (from == to || !cast_.is_reader(from) || !cast_.is_reader(to)) continue;
      ++reach_pairs_;
      ping_until_answered({from, to, world_.now(), is_reached}, 0);
    }
  }
}

// The pings take the path of every message, but belong to no probe: a lost one raises no suspicion. Only an ack counts,
// because a hidden member that nobody can reach still gets the answers to its own probes.
void Run::ping_until_answered(const Reaching& pair, unsigned looks) {
  const Member* const member =
      cast_.is_reader(pair.from) && cast_.is_reader(pair.to) ? held_by(world_, pair.from, world_.id(pair.to)) : nullptr;
  if (member != nullptr && looks > 0 && look_into(world_, pair.from).contacts[*member].answered_last_ping) {
    reached_.push_back(seconds_of(world_.now() - pair.since));
    if (!std::exchange(*pair.is_reached, true)) first_reached_.push_back(reached_.back());
    return;
  }
  if (member != nullptr && looks % kLooksPerPing == 0) {
    with_core(world_, pair.from, [&](CoreAccess::Impl& core) {
      core.state.contacts.own(*member).answered_last_ping = false;  // even if no ping can be sent
      core.probes.ping(*core.state.table.find(member->id()), Sender::bare());
    });
  }
  later(kReachLook, [=, this] { ping_until_answered(pair, looks + 1); });
}

void Run::report_reached(RunResult& out) const {
  if (reach_pairs_ == 0 || !options_.figures) return;
  put_samples(out, "reached_s", reached_);
  put_samples(out, "first_reached_s", first_reached_);
  out.figures["unreached"] = static_cast<double>(reach_pairs_ - reached_.size());
}

// --- healing -------------------------------------------------------------------------------------------------------

// No protocol connects members that cannot dial anybody. So if no public member is left, the operator makes one public;
// and a node that knows the address of no public member is given some. So is a liar: the operator cannot tell it apart.
void Run::reconnect() {
  if (!world_.is_routed()) return;
  std::vector<Index> joined, open;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_.is_reader(i) || !look_into(world_, i).joined || look_into(world_, i).leaving) continue;
    joined.push_back(i);
    if (is_public(world_, i)) open.push_back(i);
  }
  if (joined.empty()) return;
  if (open.empty()) {
    const Index first = joined.front();
    Ports ports = world_.ports(first);
    ports.is_tcp_closed = false;
    note("made public", first);
    world_.set_ports(first, ports);
    if (world_.router_of(first)) world_.roam(first, std::nullopt, world_.network().zone(first));
    open.push_back(first);
  }
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_[i].running || cast_[i].paused || cast_[i].revoked) continue;
    const auto is_known = [&](Index other) { return other != i && knows_address(world_, i, other); };
    if (look_into(world_, i).joined && std::any_of(open.begin(), open.end(), is_known)) continue;
    std::vector<Endpoint> seeds;
    for (const Index other : open) {
      if (other != i && seeds.size() < scenario_.cluster.joins_by) seeds.push_back(world_.endpoint(other));
    }
    if (seeds.empty()) continue;
    note("join", i);
    world_.join(i, seeds);
  }
}

}  // namespace quorumor::sim
