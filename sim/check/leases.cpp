#include "sim/check/leases.h"

#include "services/lease/lease_message.h"
#include "services/views/chain/view_order.h"
#include "services/views/operations.h"
#include "sim/cast/inspect.h"
#include "sim/cast/lost_roles.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <limits>

namespace quorumor::sim {

void LeaseChecker::on_action(const Stage& stage, const std::string& what, World::Index node) {
  if (what != kPlannedOrder || node == World::kNobody) return;
  if (ViewPtr held = view_of(stage.world, node)) continued_[first_era_of(stage.world.term())] = std::move(held);
}

bool LeaseChecker::is_exclusive(const Stage& stage, std::uint64_t token, std::uint64_t other) const {
  const auto earlier = static_cast<std::uint32_t>(std::min(token, other) >> 32);
  const auto later = static_cast<std::uint32_t>(std::max(token, other) >> 32);
  for (const std::uint64_t one : {token, other}) {
    const auto era = static_cast<std::uint32_t>(one >> 32);
    if (!history_.is_within_bounds(stage, {era, static_cast<std::uint32_t>(one)})) return false;
    if (!history_.is_within_bounds(stage, {era, std::numeric_limits<std::uint32_t>::max()})) return false;
  }
  if (earlier == later) return true;
  const auto continued = continued_.find(later);
  if (continued == continued_.end() || continued->second->number.era != earlier) return false;
  for (ViewPtr view = continued->second; view; view = history_.find(view->number.next())) {
    if (view->voters != continued->second->voters) return false;
  }
  return true;
}

void LeaseChecker::check_role(const Stage& stage, World::Index voter, World::Index leader, const std::string& role) {
  if (!knows_role_lost(stage.world, voter, leader, role)) return;
  violated(stage,
           name_of(stage, voter) + " agrees to a lease of " + name_of(stage, leader) + ", which has lost the role " +
               role,
           {});
}

// Only an immediate answer is judged, because one that waited in a blocked machine may be older than the renewal.
void LeaseChecker::on_datagram(const Stage& stage, World::Index from, const Transmit& t) {
  if (from != answering_ || !stage.cast.is_honest(from) || !stage.world.is_running(from)) return;
  const World::Index to = stage.world.destination(from, t.to);
  const Message* const message = frame_.open_message(stage.world, from, to, t.datagram);
  if (message == nullptr || message->kind != kLeaseMessage) return;
  const auto said = decode_lease_message(message->payload);
  if (said && said->kind == LeaseMessage::Kind::agree) check_role(stage, from, to, said->scope.role);
}

void LeaseChecker::on_asking(const Stage& stage, World::Index leader, const api::Lease& status) {
  const World& world = stage.world;
  const Instant earliest = waits_.note_request(world, leader);
  if (!is_exclusive(stage, status.token, status.token)) return;
  // A core states its wait as of its last call.
  const Instant stated = look_into(world, leader).now + std::chrono::milliseconds{status.wait_ms};
  const Instant wait_ends = std::max(stated, world.now_of(leader));
  if (wait_ends < earliest) {
    return violated(stage,
                    name_of(stage, leader) + " waits " + std::to_string((earliest - wait_ends) / 1ms) +
                        " ms too little for the lease",
                    {});
  }
  for (const auto& [other, held] : held_) {
    const bool is_earlier_in_era = held.token >> 32 == status.token >> 32 && held.token < status.token;
    if (other == leader || !is_earlier_in_era || world.clock(leader).reading_at(held.until) <= wait_ends) continue;
    if (!is_exclusive(stage, status.token, held.token)) continue;
    violated(stage, name_of(stage, leader) + " ends its wait before the lease of " + name_of(stage, other) + " ends",
             {});
  }
}

void LeaseChecker::on_held(const Stage& stage, World::Index member, std::uint64_t token, Instant until) {
  held_[member] = {token, until};
  lacking_since_.erase(member);
  check_role(stage, member, member, scope_.role.value_or(""));
  if (!in_force(is_exclusive(stage, token, token))) return;
  for (const auto& [other, held] : held_) {
    if (other == member || (held.until <= stage.world.now() && held.token < token)) continue;
    // A member that has returned with its own key on another machine is still the same leader.
    if (held.until <= stage.world.now() && stage.world.id(other) == stage.world.id(member)) continue;
    if (!is_exclusive(stage, token, held.token)) continue;
    violated(stage,
             name_of(stage, member) + " gets the lease, although " + name_of(stage, other) +
                 (held.until > stage.world.now() ? " still holds it" : " had it with a token that is not lower"),
             {});
  }
}

void LeaseChecker::on_stopped(const Stage& stage, World::Index member) {
  if (const auto held = held_.find(member); held != held_.end()) {
    held->second.until = std::min(held->second.until, stage.world.now());
  }
}

void LeaseChecker::on_phase(const Stage& /*stage*/, Phase phase) {
  history_.on_phase(phase);
  is_healed_ = phase == Phase::healed;
}

void LeaseChecker::on_second(const Stage& stage) {
  if (!is_healed_) return;
  const Instant now = stage.world.now();
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    const auto lease = stage.cast.is_reader(i) ? stage.world.peek(i).read(scope_) : Fallible<api::Lease>(fail(""));
    if (!lease || !lease.value().leads || !stage.world.peek(i).read(ReadViewStatus{}).in_touch ||
        (held_.contains(i) && held_[i].until > now)) {
      lacking_since_.erase(i);
      continue;
    }
    const Instant since = lacking_since_.try_emplace(i, now).first->second;
    if (now - since < std::chrono::milliseconds{4 * lease.value().lease_ms}) continue;
    violated(stage, name_of(stage, i) + " leads and is in touch with a quorum, but does not get the lease", {});
    is_healed_ = false;
    return lacking_since_.clear();
  }
}

}  // namespace quorumor::sim
