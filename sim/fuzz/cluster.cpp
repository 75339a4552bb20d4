// The other members of an embedding program's simulated cluster: they do what a script says (quorumor/fuzz.h).
#include "membership/state/forget_member.h"
#include "quorumor/fuzz.h"
#include "services/events/commands.h"
#include "services/messages/operations.h"
#include "services/state/operations.h"
#include "sim/embed/simulated_host.h"
#include "sim/fuzz/steps.h"
#include "sim/memo/memo.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"

namespace quorumor::fuzz {
namespace {

using Index = sim::World::Index;
using Verb = Step::Verb;

constexpr Index kSelf = Step::kMembers;
constexpr Duration kAfterStep = 120ms;  // two rounds of gossip
constexpr Duration kWait = 5s;          // a crash becomes a death
// The members start as restarted nodes, whose first tags would wait (membership/state/tag_pacer.h).
constexpr Duration kAfterStart = 3s;

class Others {
 public:
  Others(sim::World& world, const Setup& setup, const EventRules& rules)
      : world_(world), payload_max_(std::min(setup.payload_max, limits::kLargePayload)) {
    world_.set_recording(false);
    sim::start_formed(world_, Step::kMembers - 1, Config::local());
    world_.run_for(kAfterStart);
    for (const char* name : {"n3", "self"}) {
      sim::NodeSpec spec;
      spec.name = name;
      spec.config = Config::local();
      spec.seeds = {0, 1, 2};
      if (world_.size() == kSelf) spec.event_rules = rules;
      world_.add(std::move(spec));
    }
    world_.set_listener([this](const sim::Recorded& r) {
      const bool needs_reaction = r.event.kind == Event::Kind::query || r.event.kind == Event::Kind::left;
      if (r.node != kSelf && needs_reaction) world_.call_at(r.at, [this, r] { react(r.node, r); });
    });
  }

  // A step that the member's own node refuses, such as a payload that is too long, does nothing.
  void take(const Step& step) {
    const Index who = step.member;
    switch (step.verb) {
      case Verb::answer:
      case Verb::fail: answers_[who][step.name] = step; return;
      case Verb::stretch: sizes_[who] = std::min<std::size_t>(step.size, payload_max_); return;
      case Verb::agree: return agree(step);
      case Verb::tag:
      case Verb::untag: return tag(step);
      case Verb::start: world_.restart(who); return tell_tags(who);
      case Verb::evict: sim::revoke(world_, who, kSelf); return;
      case Verb::forget:
        sim::bring(world_, kSelf,
                   [&](NodeCore& core) { return core.call(world_.now(), ForgetMember{world_.spec(who).name}); });
        return;
      default: break;
    }
    if (!world_.is_running(who)) return;
    if (step.verb == Verb::event) broadcast(who, step, EventPolicy::origin_signed);
    if (step.verb == Verb::send) send(step);
    if (step.verb == Verb::set || step.verb == Verb::unset) change_state(step);
    if (step.verb == Verb::query) ask(step);
    if (step.verb == Verb::leave) world_.leave(who);
    if (step.verb == Verb::crash) world_.crash(who);
  }

 private:
  Payload payload_of(const Step& step) const {
    std::string out = step.bytes;
    const std::size_t size = sizes_[step.member];
    while (!out.empty() && out.size() < size) out += out.substr(0, size - out.size());
    return make_payload(std::move(out));
  }
  void broadcast(Index who, const Step& step, EventPolicy policy) {
    const Payload payload = payload_of(step);
    if (payload->size() > payload_max_) return;
    sim::bring(world_, who, [&](NodeCore& core) {
      return core.call(world_.now(), BroadcastEvent{step.name, payload, 60s, policy});
    });
  }
  void send(const Step& step) {
    const DirectMessage message{world_.spec(kSelf).name, step.name, payload_of(step)};
    if (message.payload->size() > payload_max_) return;
    sim::bring(world_, step.member, [&](NodeCore& core) { return core.call(world_.now(), message); });
  }
  void change_state(const Step& step) {
    const StateChange change{step.name, step.verb == Verb::set ? make_payload(step.bytes) : nullptr};
    sim::bring(world_, step.member, [&](NodeCore& core) { return core.call(world_.now(), ChangeState{{change}}); });
  }
  void agree(const Step& step) {
    for (Index i = 0; i < Step::kMembers; ++i) {
      const Index who = (step.member + i) % Step::kMembers;
      if (world_.is_running(who)) broadcast(who, step, EventPolicy::corroborated);
    }
  }
  void ask(const Step& step) {
    const Question question{0, step.name, to_vector(as_bytes(step.bytes)), 1s, {}};
    sim::bring(world_, step.member, [&](NodeCore& core) { return core.call(world_.now(), AskQuery{question}); });
  }
  void tag(const Step& step) {
    Tags tags = tags_[step.member];
    tags.erase(step.name);
    if (step.verb == Verb::tag) tags[step.name] = step.bytes;
    if (!is_tag_key(step.name) || !is_tag_value(step.bytes) || !encode_tags(tags)) return;
    tags_[step.member] = std::move(tags);
    tell_tags(step.member);
  }
  void tell_tags(Index who) {
    if (world_.is_running(who)) world_.core(who).set_metadata(world_.now(), *encode_tags(tags_[who]));
  }
  void react(Index who, const sim::Recorded& r) {
    if (!world_.is_running(who)) return;
    if (r.event.kind == Event::Kind::left) return world_.crash(who);
    const auto found = answers_[who].find(r.delivery.topic);
    world_.act(who, [&](NodeCore& core) {
      if (found == answers_[who].end()) return core.call(world_.now(), AnswerQuery{r.delivery, AnswerStatus::received});
      const AnswerStatus status = found->second.verb == Verb::fail ? AnswerStatus::failed : AnswerStatus::answered;
      return core.call(world_.now(), AnswerQuery{r.delivery, status, bytes_of(payload_of(found->second))});
    });
  }

  sim::World& world_;
  std::size_t payload_max_;
  std::array<std::size_t, Step::kMembers> sizes_{};  // of `stretch`
  std::array<Tags, Step::kMembers> tags_;
  std::array<std::map<std::string, Step>, Step::kMembers> answers_;  // by the name of the query
};

}  // namespace

std::string run_cluster(std::string_view script, const Setup& setup, const std::function<Program(Node&)>& start) {
  crypto_init();
  sim::set_fast_crypto(true);
  const Steps steps = read_steps(script);
  sim::World world(1, sim::kChainLinksShort);
  const EventRules rules{setup.quorum_events, setup.refused_events};
  require(check_event_rules(rules));
  Others others(world, setup, rules);
  const sim::ProcessContext process{world.spec(kSelf).name};
  sim::Scheduler scheduler(world);
  const auto host = std::make_shared<sim::SimulatedHost>(scheduler, scheduler.add_thread(process), kSelf);
  host->start(false);
  const std::unique_ptr<Node> node = make_node(host);
  const Program program = start(*node);
  // The program's state may still call the node while it is destroyed; then no callback may run.
  const auto crash = [](sim::SimulatedHost* last) { last->crash(sim::Ending::process); };
  const std::unique_ptr<sim::SimulatedHost, decltype(crash)> closes(host.get(), crash);
  host->set_callbacks({}, program.callbacks);
  scheduler.run_for(kAfterStep);
  for (const Step& step : steps.all) {
    if (host->is_closed()) break;
    others.take(step);
    scheduler.run_for(step.verb == Verb::wait ? kWait : kAfterStep);
    if (program.work && !host->is_closed()) program.work();
  }
  scheduler.run_for(kAfterStep);
  return steps.problem;
}

}  // namespace quorumor::fuzz
