#include "sim/run/guarded_traffic.h"

#include "services/events/commands.h"
#include "services/messages/operations.h"
#include "services/renewal/commands.h"
#include "services/state/operations.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/world/authority.h"

#include <algorithm>
#include <vector>

namespace quorumor::sim {
namespace {

constexpr std::uint64_t kGuardedStepsMax = 60;
constexpr std::uint64_t kGuardedTickets = std::uint64_t{1} << 40;  // above those of the applications
constexpr std::chrono::milliseconds kGuardedTtl = 30min;

}  // namespace

void GuardedTraffic::on_phase(const Stage& stage, Phase phase) {
  is_working_ = phase == Phase::measured && stage.scenario.has_rules;
  if (!is_working_) return;
  for (std::size_t left = std::min<std::size_t>(stage.cast.size(), 6); left > 0; --left) {
    if (const auto member = draw_member()) change_role(*member);
  }
  plan_step();
}

void GuardedTraffic::plan_step() {
  stage_.world.call_at(stage_.world.now() + draw_.between(1ms, 3s), [this] {
    if (!is_working_) return;
    if (const auto member = draw_member()) step(*member);
    if (++steps_ < kGuardedStepsMax) plan_step();
  });
}

template <class... Arguments>
void GuardedTraffic::call(Index member, const Arguments&... arguments) {
  stage_.world.act(member, [&](NodeCore& core) {
    const auto done = core.call(stage_.world.now(), arguments...);
    return done ? done.value() : std::span<const Output>();
  });
}

// Several steps send the same event of a pair, and one member may send it twice.
void GuardedTraffic::step(Index member) {
  const std::string name = "role-" + std::to_string(steps_);
  const Ticket ticket = kGuardedTickets + steps_;
  const std::uint64_t kind = draw_.below(12);
  if (kind < 2) return send_event(member, name);
  if (kind < 3) return send_event(member, "name-" + std::to_string(steps_));
  if (kind < 7) return send_event(member, "pair-" + std::to_string(steps_ / 12));
  if (kind < 9) return change_role(member);
  if (kind < 10) return call(member, ChangeState{{{"role-key", make_payload(name)}}});
  if (kind < 11) {
    const NodeId to = stage_.world.id(draw_member().value_or(member));
    return call(member, DirectMessage{to_hex(to), name, make_payload(name)}, ticket);
  }
  Question question;
  question.ticket = ticket;
  question.name = name;
  question.timeout = 10s;
  call(member, AskQuery{question});
}

void GuardedTraffic::send_event(Index from, const std::string& name) {
  const NodeParts& state = look_into(stage_.world, from);
  const SentEvent event{from, state.generation, state.next_event, kGuardedTtl, name.size(), {}, name};
  stage_.world.act(from, [&](NodeCore& core) {
    const auto sent = core.call(stage_.world.now(),
                                BroadcastEvent{name, make_payload(name), kGuardedTtl, EventPolicy::origin_signed, {}});
    if (sent) audience_.tell_event(event);
    return sent ? sent.value() : std::span<const Output>();
  });
}

// The renewal starts at any member, so the subject may use its former credential for a while. An order of the root
// needs the serials for itself.
void GuardedTraffic::change_role(Index member) {
  World& world = stage_.world;
  const auto by = draw_member();
  if (!by || stage_.scenario.has_successions() || stage_.cast[member].revoked || world.spec(member).invited) return;
  Credential next = world.credential(member).credential;
  if (std::erase(next.roles, kOpsRole) == 0) next.roles.emplace_back(kOpsRole);
  std::ranges::sort(next.roles);
  next.serial = next_serial_(member);
  audience_.tell_action("renew", member);
  const SignedCredential issued = issue_credential(world.authority(), world.cluster(), next);
  const ByteVector record = join_record(issued.content, issued.signature);
  const std::vector<Bytes> records{record};
  world.act(*by, [&](NodeCore& core) { return core.call(world.now(), TakeRenewals{records}); });
}

std::optional<GuardedTraffic::Index> GuardedTraffic::draw_member() {
  std::vector<Index> members;
  for (Index i = 0; i < stage_.cast.size(); ++i) {
    if (stage_.cast[i].running && !stage_.cast[i].paused && stage_.world.is_running(i)) members.push_back(i);
  }
  if (members.empty()) return std::nullopt;
  return members[draw_.below(members.size())];
}

}  // namespace quorumor::sim
