#include "fuzz/conversation/conversation.h"

#include "declared.h"
#include "services/calls/call_limits.h"
#include "services/events/operations.h"
#include "services/revocation/commands.h"
#include "services/views/chain/view_order.h"
#include "services/views/operations.h"
#include "services/views/view_roles.h"
#include "signing.h"
#include "sim/cast/guards.h"
#include "sim/check/memory_bound.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "sim/world/succession.h"
#include "target.h"
#include "violations.h"

#include <algorithm>

namespace quorumor::fuzz {
namespace {

constexpr std::size_t kSceneKeymasters = 2, kSceneVoters = 4;
constexpr std::uint32_t kSceneZones = 2;

// What the checkers read of a scenario. It names no voters or zones, so that the lease's jobs use the whole cluster.
sim::Scenario scenario_of(const Scene& scene) {
  sim::Scenario out;
  out.cluster.nodes = scene.members;
  out.cluster.keymasters = kSceneKeymasters;
  out.cluster.config = sim::by_command(Config::local());
  kCallSlotsSetting.write(out.cluster.config, 2);
  out.cluster.views = out.has_rules = true;
  if (scene.changes_term) out.actions.emplace_back().what = sim::Action::What::succeed;
  return out;
}

}  // namespace

const ForeignPool& far_pool_of_scenes() {
  static const ForeignPool kPool = [] {
    const sim::World far(~kConversationSeed);  // as in sim::FarPool
    return ForeignPool{"far", far.authority().public_key(), far.cluster()};
  }();
  return kPool;
}

Conversation::Conversation(const Scene& scene, std::span<const Lie> lies, Transcript* transcript)
    : scene_(scene), scenario_(scenario_of(scene)), cast_(scene.members), checkers_(sim::safety_checkers(stage_)) {
  if (scene.has_gateways) {
    far_pool_ = std::make_unique<sim::FarPool>(world_, cast_, audience_, kConversationSeed);
    add_watcher(*far_pool_);
  }
  checkers_.push_back(lease_jobs_.make_checker());
  add_watcher(*this);
  add_watcher(applications_);
  add_watcher(lease_jobs_);
  add_watcher(call_checker_);
  for (const auto& checker : checkers_) add_watcher(*checker);
  form_cluster();

  cast_.corrupt(kLiar);
  liar_ = std::make_unique<LyingMember>(world_, lies, transcript);
  // This replaces the audience's tap, which does not report new connections.
  world_.set_stream_tap([this](Index to, const StreamEvent& event) {
    if (to == kLiar && event.kind == StreamEvent::Kind::connected) liar_->on_connected(event.exporter);
    if (event.kind != StreamEvent::Kind::data) return;
    for (sim::Watcher* const watcher : watchers_) watcher->on_stream_data(stage_, to, event.data);
  });
  if (declared().is_wanted) {
    acceptance_ = std::make_unique<Acceptance>(world_);
    add_watcher(*acceptance_);
  }
}

void Conversation::add_watcher(sim::Watcher& watcher) {
  audience_.add(watcher);
  watchers_.push_back(&watcher);
}

void Conversation::form_cluster() {
  world_.set_recording(false);
  world_.set_parameters(scenario_.cluster.parameters);
  world_.set_early_failure(true);
  world_.set_signed_zones(true);
  world_.set_edit_options([this](Index member, CoreOptions& options) {
    static const AllowRules kRules = sim::rules_of_guards();
    if (sim::has_rules(stage_, member)) options.allow_rules = kRules;
    options.service_options.emplace_back(ForeignPools{far_pool_of_scenes()});
  });
  if (scene_.has_root) {
    static const Term kTerm{.authority = world_.authority().public_key(), .root = sim::root_keys().root};
    world_.set_chain({sign_term(world_.authority(), world_.cluster(), kTerm)});
  }
  for (Index i = 0; i < scene_.members; ++i) cast_.note_started(i, world_.now());
  sim::start_formed(world_, scene_.members, scenario_.cluster.config, kSceneZones, kSceneKeymasters, kSceneVoters);
  sim::unshare_records(world_);

  // Views begin by an order. In a cluster that has them from its start, the first lease would come seconds later.
  const ByteVector features = sign_content(world_.authority(), world_.cluster(), RumorKind::features,
                                           encode_feature_order({kViews, world_.wall_of(kLiar)}));
  const ByteVector order = next_view_order();
  for (Index i = 0; i < scene_.members; ++i) {
    audience_.tell_action("start", i);
    audience_.tell_action("order-views", i);
    operate(i, PublishOrder{RumorKind::features, features});
    CoreAccess::impl(world_.core(i))
        .state.queue.keep_at_most(0);  // all members have the order, so its gossip would only take time
    operate(i, TakeViewOrder{make_payload(Bytes(order))});
    hide_imitations_at(i);
  }
}

void Conversation::play() {
  audience_.tell_phase(sim::Phase::measured);
  scene_.play(*this);
  // Some checkers look only once a second, and many scenes are shorter.
  for (const auto& checker : checkers_) checker->on_second(stage_);
  audience_.tell_phase(sim::Phase::over);
  for (const auto& checker : checkers_) assert_none(checker->violations());
  assert_none(call_checker_.violations());
  for (Index i = kLiarsPeer; i < world_.size(); ++i) {
    if (world_.is_running(i)) QUORUMOR_ASSERT(sim::find_overflow(world_, i).empty());
  }
  // No lie may leave a file that stops the next start.
  for (const ServiceDeclaration* const service : declared_services()) {
    if (!service->file || service->file->is_sound == nullptr) continue;
    const ByteVector& file = world_.disk(kLiarsPeer).file(slot_of(*service->file));
    QUORUMOR_ASSERT(file.empty() || service->file->is_sound(world_.cluster(), file));
  }
  note_outcome(world_.trace_hash());
}

// The checkers recognize the data of honest members by its name. The liar is free to give its own data such a name.
bool Conversation::is_imitation(const Output& output) const {
  const Delivery* const data = delivery_in(output);
  if (data == nullptr || data->id != world_.id(kLiar) || !data->origin_pool.empty()) return false;
  if (data->kind != kCallNotice) return sim::TestData::parse(data->topic) || sim::TestQuery::parse(data->topic);
  const auto named = calls_.find(sim::TestCall::ticket_in(*data));
  return named != calls_.end() && named->second.from != kLiar;
}

void Conversation::hide_imitations_at(Index member) {
  world_.add_meddler(member, [this, kept = std::vector<Output>()](NodeCore&, std::span<const Output> outputs) mutable {
    const auto is_hidden = [this](const Output& output) { return is_imitation(output); };
    if (std::ranges::none_of(outputs, is_hidden)) return outputs;
    kept.assign(outputs.begin(), outputs.end());
    std::erase_if(kept, is_hidden);
    return std::span<const Output>(kept);
  });
}

// A core takes no call while its outputs are carried out, so each reaction comes later.
void Conversation::on_event(const sim::Stage& /*stage*/, const sim::Recorded& r) {
  const Event::Kind kind = r.event.kind;
  if (kind != kCallNotice && kind != Event::Kind::query && kind != Event::Kind::left) return;
  world_.call_at(r.at + kHandlerTime, [this, r, kind, boot = world_.boot(r.node)] {
    if (world_.boot(r.node) != boot) return;
    if (kind == kCallNotice) return answer_call(r);
    if (kind == Event::Kind::query) return answer_query(r);
    world_.crash(r.node, sim::Ending::process);
    cast_.note_stopped(r.node, world_.now(), sim::Fault::leave);
    audience_.tell_action("left", r.node);
  });
}

void Conversation::answer_call(const sim::Recorded& r) {
  const auto known = calls_.find(sim::TestCall::ticket_in(r.delivery));
  if (known == calls_.end()) return operate(r.node, AnswerCall{r.delivery.sequence, CallEnding::no_handler});
  if (r.node == known->second.to) call_checker_.on_handler_end(stage_, known->second);
  operate(r.node, AnswerCall{r.delivery.sequence, CallEnding::answered, make_payload(known->second.answer())});
}

void Conversation::answer_query(const sim::Recorded& r) {
  const std::string answer(r.delivery.topic == "large" ? 2 * limits::kAnswer : 8, 'a');
  operate(r.node, SendAnswer{r.delivery, AnswerStatus::working, make_payload(std::string())});
  operate(r.node, SendAnswer{r.delivery, AnswerStatus::answered, make_payload(answer)});
}

Ticket Conversation::call(sim::TestCall call) {
  call.ticket = new_ticket();
  calls_[call.ticket] = call;
  call_checker_.on_begin(stage_, call);
  const std::string to = to_hex(world_.id(call.to));
  operate(call.from, CallMember{to, call.name(), make_payload(call.request()), call.timeout, call.ticket}, call.ticket);
  return call.ticket;
}

void Conversation::ask(Index from, const std::string& name) {
  Question question;
  question.name = name;
  question.timeout = 1s;
  question.wants_large_answers = true;
  operate(from, SendQuery::of(question), new_ticket());
}

void Conversation::pass_on(RumorKind kind, Bytes record) {
  sim::tell(world_, kLiar, {&kLiarsPeer, 1}, [&](NodeParts&, const Member&, Message& message) {
    return sim::add_rumor(message, {kind, record, {}});
  });
}

void Conversation::send(MessageKind kind, Bytes payload) {
  sim::tell(world_, kLiar, {&kLiarsPeer, 1}, [&](NodeParts&, const Member&, Message& message) {
    message.kind = kind;
    message.payload = payload;
    return true;
  });
}

ByteVector Conversation::next_view_order() {
  std::vector<ViewMember> members{ViewMember::of(world_.ledger_entry(scene_.leader))};
  for (Index i = 0; i < world_.size(); ++i) {
    if (i != scene_.leader && world_.is_running(i)) members.push_back(ViewMember::of(world_.ledger_entry(i)));
  }
  // A view's number decides who proposes first.
  ViewPtr view;
  do {
    view = first_view(++era_, world_.parameters().beta_ppm, {}, members, Voting::named, kLeaseMin);
  } while (scene_.liar_proposes && view->voters[proposer_order(*view).front()].id != world_.id(kLiar));
  return encode_view_order(sign_view_order(world_.authority(), world_.cluster(), view));
}

Conversation::Index Conversation::join(std::optional<sim::InvitedNode> invited) {
  sim::NodeSpec spec;
  spec.name = invited ? invited->credential.credential.name : "n" + std::to_string(world_.size());
  spec.config = scenario_.cluster.config;
  spec.seeds = {kLiar};
  spec.invited = std::move(invited);
  cast_.add();
  const Index member = world_.add(std::move(spec));
  hide_imitations_at(member);
  start(member);
  return member;
}

void Conversation::start(Index member, bool bootstrap) {
  cast_.note_started(member, world_.now());
  world_.start(member, bootstrap);
  audience_.tell_action("start", member);
}

void Conversation::crash(Index member, sim::Ending ending) {
  world_.crash(member, ending);
  cast_.note_stopped(member, world_.now(), sim::Fault::crash);
  audience_.tell_action("crash", member);
}

void Conversation::leave(Index member) {
  audience_.tell_action("leave", member);
  world_.leave(member);
}

void Conversation::send_guarded_event(Index from, const std::string& name) {
  const NodeParts& sender = sim::state_of(world_, from);
  audience_.tell_event({from, sender.generation, sender.next_event, 60s, name.size(), {}, name});
  world_.broadcast(from, name, name);
}

ByteVector Conversation::revocation_of(Index member) {
  cast_.revoke(member);
  audience_.tell_action("revoke", member);
  return sim::sign_revocation(world_, member, "stolen");
}

void Conversation::note_network_fault(Index member) {
  cast_.note_at_fault(member);
  cast_.note_disturbed(member, world_.now());
  audience_.tell_action("cut", member);
}

void Conversation::cut_off(Index member) {
  note_network_fault(member);
  world_.set_reachable([member](Index from, Index to) { return from != member && to != member; });
}

}  // namespace quorumor::fuzz
