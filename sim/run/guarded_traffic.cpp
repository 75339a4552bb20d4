#include "sim/run/guarded_traffic.h"

#include "services/events/operations.h"
#include "services/messages/operations.h"
#include "services/renewal/commands.h"
#include "services/state/operations.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/world/authority.h"
#include "sim/world/process.h"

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
  if (!is_working_) return end_ignoring();
  for (std::size_t left = std::min<std::size_t>(stage.cast.size(), 6); left > 0; --left) {
    if (const auto member = draw_member(draw_)) change_role(*member, draw_);
  }
  plan_step();
  // The operator waits until all members have taken a renewal of the whole cluster.
  const Scenario& s = stage.scenario;
  if (!s.has_operations() || s.has_successions() ||
      std::ranges::count(s.actions, Action::What::renew_all, &Action::what) > 0)
    return;
  stage.world.call_at(stage.world.now() + defiance_.between(2s, 8s), [this] { begin_ignoring(); });
}

// All readers get the event at once. The skipped sequence makes them hold it back, so the revocation overtakes it.
void GuardedTraffic::on_action(const Stage& stage, const std::string& what, Index node) {
  if (!is_working_ || what != "revoke" || !stage.world.is_running(node) || stage.cast[node].paused) return;
  const Sequence sequence{++CoreAccess::impl(stage.world.core(node)).state.next_event.value};
  call(node, SendUserEvent{.name = "role-last", .ttl_ms = kGuardedTtl, .payload = make_payload(what)});
  if (!stage.world.is_running(node)) return;
  const Rumor sent = CoreAccess::impl(stage.world.peek(node)).events.find(stage.world.id(node), sequence);
  for (Index reader = 0; !sent.record.empty() && reader < stage.cast.size(); ++reader) {
    if (!stage.cast.is_reader(reader) || !stage.world.is_running(reader)) continue;
    with_core(stage.world, reader, [&sent](CoreAccess::Impl& impl) { impl.intake.take(sent); });
  }
}

void GuardedTraffic::begin_ignoring() {
  World& world = stage_.world;
  std::vector<Index> holders;
  for (Index i = 0; is_working_ && i < stage_.cast.size(); ++i) {
    if (stage_.cast.is_reader(i) && world.credential(i).credential.has_role(kOpsRole)) holders.push_back(i);
  }
  if (holders.empty()) return;
  const Index member = holders[defiance_.below(holders.size())];
  const auto withhold = [this](NodeCore&, std::span<const Output> outputs) {
    const auto is_renewal = [](const Output& output) {
      const auto* const write = std::get_if<Persist>(&output);
      return write != nullptr && write->what == Persist::What::credential && write->before_sending;
    };
    const auto renewal = std::ranges::find_if(outputs, is_renewal);
    if (renewal == outputs.end()) return outputs;
    ignorer_->boot = stage_.world.boot(ignorer_->member);
    ignorer_->withheld = {*renewal};
    ignorer_->passed.assign(outputs.begin(), outputs.end());
    std::erase_if(ignorer_->passed, is_renewal);
    return std::span<const Output>(ignorer_->passed);
  };
  ignorer_ = Ignorer{member, world.add_meddler(member, withhold), world.credential(member).credential.serial};
  audience_.tell_action("ignores its renewal", member);
  change_role(member, defiance_);
  keep_ignoring(defiance_.between(4, 12));
}

void GuardedTraffic::keep_ignoring(std::uint64_t steps_left) {
  stage_.world.call_at(stage_.world.now() + defiance_.between(200ms, 2s), [this, steps_left] {
    if (!ignorer_ || steps_left == 0) return end_ignoring();
    const Index member = ignorer_->member;
    if (stage_.cast.is_reader(member) && stage_.world.is_running(member)) {
      send_guarded(member, defiance_.below(4), kGuardedStepsMax + steps_left, defiance_);
    }
    keep_ignoring(steps_left - 1);
  });
}

// The write takes place now, unless the operator has installed another credential.
void GuardedTraffic::end_ignoring() {
  const std::optional<Ignorer> was = std::exchange(ignorer_, std::nullopt);
  if (!was) return;
  World& world = stage_.world;
  world.remove_meddler(was->member, was->meddler);
  if (was->withheld.empty() || world.boot(was->member) != was->boot) return;
  world.act(was->member, [&](NodeCore& core) {
    if (world.credential(was->member).credential.serial == was->serial) return std::span<const Output>(was->withheld);
    return core.on_written(world.now_of(was->member), Persist::What::credential, false);
  });
}

void GuardedTraffic::plan_step() {
  stage_.world.call_at(stage_.world.now() + draw_.between(1ms, 3s), [this] {
    if (!is_working_) return;
    if (const auto member = draw_member(draw_)) step(*member);
    if (++steps_ < kGuardedStepsMax) plan_step();
  });
}

template <class... Arguments>
void GuardedTraffic::call(Index member, const Arguments&... arguments) {
  stage_.world.act(member, [&](NodeCore& core) {
    const auto done = core.call(stage_.world.now_of(member), arguments...);
    return done ? done.value() : std::span<const Output>();
  });
}

// Several steps send the same event of a pair, and one member may send it twice.
void GuardedTraffic::step(Index member) {
  const std::uint64_t kind = draw_.below(12);
  if (kind < 2) return send_guarded(member, 0, steps_, draw_);
  if (kind < 3) return send_event(member, "name-" + std::to_string(steps_));
  if (kind < 7) return send_event(member, "pair-" + std::to_string(steps_ / 12));
  if (kind < 9) return change_role(member, draw_);
  send_guarded(member, kind - 8, steps_, draw_);
}

// The kinds 0 to 3 are an event, a change of state, a message and a query.
void GuardedTraffic::send_guarded(Index member, std::uint64_t kind, std::uint64_t number, Draws& draw) {
  const std::string name = "role-" + std::to_string(number);
  const Ticket ticket = kGuardedTickets + number;
  if (kind == 0) return send_event(member, name);
  if (kind == 1) return call(member, ChangeState{{{"role-key", make_payload(name)}}});
  if (kind == 2) {
    const NodeId to = stage_.world.id(draw_member(draw).value_or(member));
    return call(member, DirectMessage{to_hex(to), name, make_payload(name)}, ticket);
  }
  Question question;
  question.name = name;
  question.timeout = 10s;
  call(member, SendQuery::of(question), ticket);
}

void GuardedTraffic::send_event(Index from, const std::string& name) {
  const NodeParts& state = look_into(stage_.world, from);
  const SentEvent event{from, state.generation, state.next_event, kGuardedTtl, name.size(), {}, name};
  stage_.world.act(from, [&](NodeCore& core) {
    const auto sent = core.call(stage_.world.now_of(from),
                                SendUserEvent{.name = name, .ttl_ms = kGuardedTtl, .payload = make_payload(name)});
    if (sent && state.next_event != event.sequence) audience_.tell_event(event);  // otherwise it waits in the outbox
    return sent ? sent.value() : std::span<const Output>();
  });
}

// The renewal starts at any member, so the subject may use its former credential for a while. An order of the root
// needs the serials for itself.
void GuardedTraffic::change_role(Index member, Draws& draw) {
  World& world = stage_.world;
  const auto by = draw_member(draw);
  if (!by || stage_.scenario.has_successions() || stage_.cast[member].revoked || world.spec(member).invited) return;
  Credential next = world.credential(member).credential;
  if (std::erase(next.roles, kOpsRole) == 0) next.roles.emplace_back(kOpsRole);
  std::ranges::sort(next.roles);
  next.serial = next_serial_(member);
  audience_.tell_action("renew", member);
  const SignedCredential issued = issue_credential(world.authority(), world.cluster(), next);
  const ByteVector record = join_record(issued.content, issued.signature);
  const std::vector<Bytes> records{record};
  world.act(*by, [&](NodeCore& core) { return core.call(world.now_of(*by), TakeRenewals{records}); });
}

std::optional<GuardedTraffic::Index> GuardedTraffic::draw_member(Draws& draw) {
  std::vector<Index> members;
  for (Index i = 0; i < stage_.cast.size(); ++i) {
    if (stage_.cast[i].running && !stage_.cast[i].paused && stage_.world.is_running(i)) members.push_back(i);
  }
  if (members.empty()) return std::nullopt;
  return members[draw.below(members.size())];
}

}  // namespace quorumor::sim
