#include "fuzz/conversation/scenes.h"

#include "defense/proof/equivocation.h"
#include "fuzz/conversation/conversation.h"
#include "fuzz/conversation/gateway_scenes.h"
#include "services/addresses/addresses.h"
#include "services/calls/call_message.h"
#include "services/crashes/crash_hint.h"
#include "services/events/operations.h"
#include "services/joining/commands.h"
#include "services/keys/keymaster/commands.h"
#include "services/messages/operations.h"
#include "services/renewal/commands.h"
#include "services/state/operations.h"
#include "services/state/state_wire.h"
#include "services/succession/operations.h"
#include "services/views/operations.h"
#include "signing.h"
#include "sim/world/authority.h"
#include "sim/world/invitations.h"
#include "sim/world/signing.h"
#include "sim/world/succession.h"

namespace quorumor::fuzz {
namespace {

using Index = sim::World::Index;
constexpr Index kThird = 2, kFourth = 3, kNonVoter = 4;

Payload filler(std::size_t size) { return make_payload(std::string(size, 'x')); }

ByteVector record_of(const SignedCredential& credential) {
  return join_record(credential.content, credential.signature);
}

void send_honest_event(Conversation& c, Index from, std::size_t size) {
  c.applications().send_event(from, c.applications().new_data(size), 60s);
}

void send_liars_message(Conversation& c, const std::string& name, std::size_t size) {
  c.operate(kLiar, DirectMessage{to_hex(c.world().id(kLiarsPeer)), name, filler(size)}, c.new_ticket());
}

void begin_sync(Conversation& c, Index from, Index to) {
  StreamId stream = 0;
  c.operate(from, BeginSync{c.world().id(to), stream});
}

void link_peer_only_to_liar(Conversation& c) {
  c.note_network_fault(kLiarsPeer);
  c.world().set_reachable(
      [](Index from, Index to) { return from == kLiar || to == kLiar || (from != kLiarsPeer && to != kLiarsPeer); });
}

// The member signs its next event, but neither sends nor stores it.
ByteVector unsent_event(Conversation& c, Index origin, Bytes payload = {},
                        EventPolicy policy = EventPolicy::origin_signed) {
  return sim::sign_event(CoreAccess::impl(c.world().core(origin)).state, payload, 60s, "unsent", policy);
}

// The liar sends these to its peer in one datagram.
void pass_on_together(Conversation& c, const std::vector<Rumor>& rumors) {
  sim::tell(c.world(), kLiar, {&kLiarsPeer, 1}, [&](NodeParts&, const Member&, Message& message) {
    return std::ranges::all_of(rumors, [&message](const Rumor& rumor) { return sim::add_rumor(message, rumor); });
  });
  c.wait(20ms);
}

// --- application data ---

// The names that end in a number are guarded by rules (sim/cast/guards.h).
void play_events(Conversation& c) {
  for (const char* const name : {"plain", "role-1", "name-1", "pair-2"}) {
    c.operate(kLiar, SendUserEvent{name, 60s, false, {}, filler(20)});
    send_honest_event(c, kThird, 20);
    c.wait(30ms);
  }
  c.operate(kLiar, SendUserEvent{"zoned", 60s, false, "z1", filler(20)});
  for (const Index signer : {kLiar, kLiarsPeer, kThird}) c.world().broadcast(signer, "agree", "", 60s, true);
  c.wait(300ms);
}

// Events with several signers: one that a rule demands them for, a quorum that a rule refuses, and a large quorum
// event.
void play_cosigned_events(Conversation& c) {
  for (const Index signer : {kLiarsPeer, kLiar}) c.send_guarded_event(signer, "pair-2");
  for (const Index signer : {kLiar, kThird, kFourth}) c.world().broadcast(signer, "pair-3", "", 60s, true);
  for (const Index signer : {kLiar, kThird, kFourth}) {
    c.operate(signer, SendUserEvent{"large", 60s, true, {}, filler(limits::kEventPayload + 100)});
  }
  c.wait(400ms);
}

// The liar exceeds its rate limit for events.
void play_event_flood(Conversation& c) {
  for (int i = 0; i < 40; ++i) {
    std::array<ByteVector, 5> events;
    for (ByteVector& event : events) event = unsent_event(c, kLiar);
    std::vector<Rumor> rumors;
    rumors.reserve(events.size());
    for (const ByteVector& event : events) rumors.push_back({RumorKind::event, event, {}});
    pass_on_together(c, rumors);
  }
}

void play_wrong_clock(Conversation& c) {
  c.world().set_wall_offset_now(kLiar, 10min);
  c.wait(200ms);
  c.pass_on(RumorKind::event, unsent_event(c, kLiar));
  c.wait(600ms);
}

// A newcomer gets an event that the liar has signed under its former credential.
void play_former_credential(Conversation& c) {
  c.operate(kLiar, SendUserEvent{"role-1", 60s, false, {}, filler(20)});
  const ByteVector late = unsent_event(c, kLiar);
  c.wait(30ms);
  sim::renew(c.world(), kLiar);
  c.wait(200ms);
  c.pass_on(RumorKind::event, late);
  c.join();
  c.wait(300ms);
}

// The liar brings an event of a member that its peer has forgotten, first with a forged credential.
void play_forgotten_origin(Conversation& c) {
  const ByteVector event = unsent_event(c, kNonVoter), credential = record_of(c.world().credential(kNonVoter));
  c.leave(kNonVoter);
  c.wait(800ms);
  // The shortest `reap_left_after` is too long for a scene.
  sim::with_core(c.world(), kLiarsPeer,
                 [&c](CoreAccess::Impl& peer) { peer.state.effects.post(MemberForgotten{c.world().id(kNonVoter)}); });
  ByteVector forged = credential;
  forged.back() ^= std::byte{1};
  for (const Bytes shown : {Bytes(forged), Bytes(credential)}) {
    pass_on_together(c, {{RumorKind::credential, shown, {}}, {RumorKind::event, event, {}}});
  }
  begin_sync(c, kLiar, kLiarsPeer);
  c.wait(100ms);
}

// Each side misses events and state, and repairs that.
void play_repairs(Conversation& c) {
  for (const Index absent : {kLiar, kLiarsPeer}) {
    c.cut_off(absent);
    send_honest_event(c, kThird, 20);
    c.applications().change_state(kThird, "k", 20);
    c.operate(kLiar, SendUserEvent{"missed", 60s, false, {}, filler(20)});
    c.wait(30ms);
    c.mend();
    send_honest_event(c, kThird, 20);
    c.wait(600ms);
  }
}

void play_queries(Conversation& c) {
  for (const char* const name : {"small", "large", "role-1"}) {
    c.ask(kLiar, name);
    c.ask(kLiarsPeer, name);
    c.wait(80ms);
  }
}

// The liar reminds its peer of a question from its former generation.
void play_reminder(Conversation& c) {
  const ByteVector payload = encode_question({}, {}).value_or(ByteVector{});
  const ByteVector record = unsent_event(c, kLiar, payload, EventPolicy::question);
  const Rumor question{RumorKind::event, record, payload};
  c.crash(kLiar);
  c.start(kLiar);
  c.wait(300ms);
  pass_on_together(c, {question});
  for (int i = 0; i < 2; ++i) {
    sim::tell(c.world(), kLiar, {&kLiarsPeer, 1}, [&](NodeParts&, const Member&, Message& message) {
      message.kind = MessageKind::answer;
      message.is_receipt = true;
      message.sequence = decode_event(question.content()).value().sequence;
      message.status = AnswerStatus::working;
      return sim::add_rumor(message, question);
    });
    c.wait(30ms);
  }
}

void play_messages(Conversation& c) {
  for (const std::size_t size : {20U, 2000U}) {
    send_liars_message(c, "role-1", size);
    c.applications().send_message(kLiarsPeer, kLiar, size, 200ms);
    c.applications().send_message(kThird, kLiarsPeer, size, 200ms);
    c.wait(150ms);
  }
}

void play_own_payload(Conversation& c) {
  c.operate(kLiar, SendUserEvent{"large", 60s, false, {}, filler(limits::kChunk + 100)});
  c.wait(400ms);
}

// The liar's peer cannot reach the origin, so it fetches from the liar.
void play_passed_payload(Conversation& c) {
  link_peer_only_to_liar(c);
  send_honest_event(c, kThird, limits::kChunk + 100);
  c.wait(800ms);
}

// The liar is its peer's only source of another member's state, and of a payload of one chunk.
void play_passed_data(Conversation& c) {
  link_peer_only_to_liar(c);
  c.applications().change_state(kThird, "k", 20);
  c.applications().change_state(kFourth, "k", kStateInlineMax + 100);
  send_honest_event(c, kThird, limits::kEventPayload + 100);
  c.wait(800ms);
}

// The liar answers its peer while that still waits for the answers of another member.
void play_crossed_answers(Conversation& c) {
  for (const Index to : {kLiar, kThird}) c.call({kNoTicket, kLiarsPeer, to, 20, 20});
  c.wait(80ms);
  c.cut_off(kThird);
  // An exchange ends with the first answer that is accepted, so each one tests only one such lie.
  for (int i = 0; i < 12; ++i) {
    for (const Index to : {kLiar, kThird}) {
      c.call({kNoTicket, kLiarsPeer, to, 20, 20});
      c.applications().send_message(kLiarsPeer, to, 20, 2s);
    }
    c.wait(25ms);
  }
}

// There are more calls than slots, so some wait.
void play_small_calls(Conversation& c) {
  for (int i = 0; i < 4; ++i) c.call({kNoTicket, kLiar, kLiarsPeer, 20, 20});
  c.call({kNoTicket, kThird, kLiarsPeer, 20, 20});
  c.wait(80ms);
  c.call({kNoTicket, kLiarsPeer, kLiar, 20, 20, 100ms});
  c.call({kNoTicket, kLiarsPeer, kLiar, 20, 20, 5ms});
  c.call({.from = kFourth, .to = kLiar, .is_guarded = true});
  c.operate(kLiarsPeer, CancelCall{c.call({kNoTicket, kLiarsPeer, kLiar, 20, 20})});
  c.wait(150ms);
  // The liar tells its callers that it leaves, and they confirm that.
  c.leave(kLiar);
  c.wait(50ms);
}

// Both directions carry enough for a credit.
void play_large_calls(Conversation& c) {
  constexpr std::size_t kSize = 2 * kCallPieceMax + 100;
  for (int i = 0; i < 2; ++i) c.call({kNoTicket, kLiar, kLiarsPeer, kSize, kSize, 200ms});
  c.wait(80ms);
  c.call({kNoTicket, kLiarsPeer, kLiar, 20, kSize, 100ms});
  c.wait(150ms);
}

void play_state(Conversation& c) {
  for (const std::size_t size : {std::size_t{20}, kStateInlineMax + 100}) {
    for (const Index owner : {kLiar, kLiarsPeer}) c.applications().change_state(owner, "role-key", size);
    c.applications().change_state(kThird, "k", size);
    c.wait(300ms);
  }
  c.applications().change_state(kLiar, "role-key", std::nullopt);
  c.operate(kLiar, SetChecks{CheckResults{{"web", true}}});
  c.send(kStateMessage, encode_state_summary({}).bytes());
  c.wait(400ms);
}

void play_large_state(Conversation& c) {
  c.applications().change_state(kLiar, "k", StateMessage::kPartMax + 100);
  c.wait(400ms);
}

// The liar claims to hold other states of departed members than its peer does.
void play_departed_state(Conversation& c) {
  const api::TextMap encoded{{"k", "AAEC"}};
  c.operate(kLiar, ChangeStateKeys{encoded, api::Texts{"old"}, "base64"}, c.new_ticket());
  c.applications().change_state(kNonVoter, "k", kStateInlineMax + 100);
  c.leave(kNonVoter);
  c.wait(800ms);
  c.send(kStateMessage, encode_state_summary({.departed = 1}).bytes());
  c.wait(600ms);
}

void play_pools(Conversation& c) {
  c.wait(200ms);
  c.far_pool().send_event(c.applications().new_data(20), 60s);
  send_honest_event(c, kLiarsPeer, 20);
  c.wait(1200ms);
}

// --- members, views and the lease ---

void play_join(Conversation& c) {
  send_honest_event(c, kLiarsPeer, 20);
  c.applications().change_state(kLiarsPeer, "k", 20);
  c.wait(30ms);
  c.join();
  c.operate(kLiarsPeer, AskAddresses{}, c.new_ticket());
  c.wait(1200ms);
}

void play_restart(Conversation& c) {
  c.operate(kLiar, SendUserEvent{"before", 60s, false, {}, filler(20)});
  c.applications().change_state(kLiar, "k", 20);
  c.wait(30ms);
  c.crash(kLiar);
  send_honest_event(c, kThird, 20);
  c.start(kLiar);
  c.wait(200ms);
  c.operate(kLiar, SendUserEvent{"after", 60s, false, {}, filler(20)});
  begin_sync(c, kLiarsPeer, kLiar);
  c.wait(400ms);
}

void ask_for_lease(Conversation& c, Duration lasts) {
  for (Duration waited{}; waited < lasts; waited += 200ms) {
    c.operate(kLiar, AskLease{{}, {}, "job"}, c.new_ticket());
    c.wait(200ms);
  }
}

// The liar leads, and hands its lease and its data over.
void play_liar_leaves(Conversation& c) {
  ask_for_lease(c, 1400ms);
  c.operate(kLiar, ReleaseLease{{}, {}, "job"});
  c.applications().change_state(kLiar, "k", kStateInlineMax + 100);
  c.operate(kLiar, SendUserEvent{"last", 60s, false, {}, filler(20)});
  c.leave(kLiar);
  c.wait(800ms);
}

// The liar votes on the leader's removal, and succeeds it.
void play_leader_crashes(Conversation& c) {
  c.wait(1400ms);
  const CrashHint hint{c.world().id(kNonVoter), sim::state_of(c.world(), kNonVoter).generation};
  c.crash(kNonVoter);
  c.send(kCrashHintMessage, encode_crash_hint(hint));
  ask_for_lease(c, 1400ms);
}

// Without refusals, members need indirect probes and accusations.
void play_silent_machine(Conversation& c) {
  c.crash(kNonVoter, sim::Ending::machine);
  c.wait(2500ms);
}

// The liar's peer stops hearing one member, and asks the others for its network coordinate.
void play_stale_position(Conversation& c) {
  c.wait(2500ms);
  for (const Index member : {kLiarsPeer, kThird}) c.note_network_fault(member);
  c.world().set_reachable(
      [](Index from, Index to) { return std::minmax(from, to) != std::minmax(kLiarsPeer, kThird); });
  c.wait(5s);
}

// Each side fetches an order for views from the other.
void play_eras(Conversation& c) {
  for (const Index first : {kLiar, kLiarsPeer}) {
    c.operate(first, TakeViewOrder{make_payload(Bytes(c.next_view_order()))});
    c.wait(300ms);
  }
}

// The liar's peer misses a change of the view, and can then fetch it only from the liar.
void play_catching_up(Conversation& c) {
  c.cut_off(kLiarsPeer);
  c.leave(kNonVoter);
  c.wait(600ms);
  link_peer_only_to_liar(c);
  c.wait(600ms);
}

// The voters hear only the liar, so they must fetch the quorum of prevotes from it.
void play_split_vote(Conversation& c) {
  for (const Index member : {kLiarsPeer, kThird, kFourth}) c.note_network_fault(member);
  c.world().set_reachable(
      [](Index from, Index to) { return std::min(from, to) == kLiar || std::max(from, to) == kNonVoter; });
  c.leave(kNonVoter);
  c.wait(800ms);
}

// --- keymasters, the authority and the root ---

void rotate_in_turn(Conversation& c, std::initializer_list<Index> keymasters) {
  sim::World& world = c.world();
  Duration offset{};
  for (const Index keymaster : keymasters) {
    offset += 2min;  // more than the least time between epochs
    for (Index i = 0; i < world.size(); ++i) {
      world.set_wall_offset(i, offset);
      world.core(i).set_wall_clock(world.now(), world.wall_of(i));
    }
    c.wait(200ms);
    c.operate(keymaster, Rotate{});
    c.wait(200ms);
  }
}

void play_rotations(Conversation& c) {
  rotate_in_turn(c, {kLiar, kLiarsPeer});
  c.operate(kLiar, Retire{Epoch{1}});
  c.wait(200ms);
}

// The liar loses its disk, and begins a second chain of epochs.
void bootstrap_liar(Conversation& c) {
  c.crash(kLiar);
  c.world().wipe_disk(kLiar);
  c.start(kLiar, /*bootstrap=*/true);
}

// After five rotations, the liar's keyring shows no epoch that the others can attach to their chain.
void play_second_chain(Conversation& c) {
  c.cut_off(kLiar);
  bootstrap_liar(c);
  rotate_in_turn(c, {kLiar, kLiar, kLiar, kLiar, kLiar});
  c.mend();
  for (const Index seed : {kLiarsPeer, kThird}) {
    c.world().join(kLiar, {c.world().endpoint(seed)});
    c.wait(200ms);
  }
  begin_sync(c, kThird, kLiarsPeer);
  c.wait(100ms);
}

// The member's clock is behind, so it needs witnesses for the new epoch. It can dial only the intermediary.
void ask_for_testimonies(Conversation& c, Index asker, Index intermediary) {
  sim::World& world = c.world();
  c.cut_off(asker);
  for (Index i = 0; i < world.size(); ++i) {
    if (i == asker) continue;
    world.set_wall_offset(i, 20min);
    world.core(i).set_wall_clock(world.now(), world.wall_of(i));
  }
  c.operate(intermediary, Rotate{});
  c.wait(500ms);
  world.set_reachable([=](Index from, Index to) {
    return from == intermediary || to == intermediary || (from != asker && to != asker);
  });
  for (int i = 0; i < 2; ++i) {
    begin_sync(c, asker, intermediary);
    c.wait(100ms);
  }
}

void play_liar_asks_witnesses(Conversation& c) { ask_for_testimonies(c, kLiar, kLiarsPeer); }
void play_liar_polls_witnesses(Conversation& c) { ask_for_testimonies(c, kLiarsPeer, kLiar); }
void play_liar_testifies(Conversation& c) { ask_for_testimonies(c, kThird, kLiarsPeer); }

// The second chain has a feature that the cluster lacks, so its founder gives it up.
void play_mistaken_bootstrap(Conversation& c) {
  ClusterParameters parameters = c.world().parameters();
  parameters.features |= kEventRate200;
  c.world().set_parameters(parameters);
  bootstrap_liar(c);
  c.world().join(kLiar, {c.world().endpoint(kLiarsPeer)});
  c.wait(400ms);
}

void play_orders(Conversation& c) {
  sim::World& world = c.world();
  const SigningKey& authority = world.authority();
  const WallTime now = world.wall_of(kLiar);
  c.pass_on(RumorKind::endorsement,
            sign_endorsement(authority, world.cluster(), {sim::machine_key("standby").public_key(), now}));
  c.pass_on(RumorKind::features,
            sign_content(authority, world.cluster(), RumorKind::features, encode_feature_order({kEventRate200, now})));
  c.pass_on(kTermRumor, sign_term(authority, world.cluster(),
                                  {.authority = authority.public_key(), .root = sim::root_keys().root}));
  c.crash(kNonVoter);
  c.pass_on(RumorKind::force_leave, sim::sign_force_leave(world, kNonVoter, kLiarsPeer));
  c.wait(50ms);
  c.pass_on(RumorKind::revocation, c.revocation_of(kNonVoter));
  c.wait(200ms);
}

// The liar shows the proof that it has signed two claims with one number.
void play_equivocation(Conversation& c) {
  const NodeParts& liar = sim::state_of(c.world(), kLiar);
  Core other = liar.self->core->whole();
  other.body_digest.front() ^= std::byte{1};
  const auto proof =
      prove(RumorKind::core, liar.self->core->record, sim::sign_core(liar, other), liar.self->credential->record);
  if (proof) c.pass_on(RumorKind::proof, encode_proof(*proof));
  c.wait(300ms);
}

// A renewal for a stopped member stays in the stores, which members compare.
void play_renewals(Conversation& c) {
  c.crash(kNonVoter);
  Serial issued;
  for (const Index first : {kLiar, kLiarsPeer}) {
    const SignedCredential absent = sim::next_credential(c.world(), kNonVoter, issued);
    issued = absent.credential.serial;
    const ByteVector one = record_of(absent), other = record_of(sim::next_credential(c.world(), kLiar));
    const std::vector<Bytes> records{one, other};
    c.operate(first, TakeRenewals{records});
    c.send(Renewals::kMessages[0].kind, RenewalDigest{});
    c.wait(600ms);
  }
}

// The second machine finds the invitation used up.
void admit(Conversation& c, Index keymaster, Index seed) {
  const InvitationToken token = sim::invite(c.world(), "shops", {keymaster}, 1);
  const auto admitted = sim::enrol(c.world(), seed, token, "first", "shop-1", 1);
  sim::enrol(c.world(), seed, token, "second", "shop-2", 1);
  if (admitted) c.join(admitted);
  c.wait(200ms);
}

void play_liar_admits(Conversation& c) { admit(c, kLiar, kLiarsPeer); }
void play_liar_introduces(Conversation& c) { admit(c, kLiarsPeer, kLiar); }

// The liar admits two machines under one number, and the authority closes the invitation.
void play_repeated_admission(Conversation& c) {
  sim::World& world = c.world();
  const InvitationToken token = sim::invite(world, "shops", {kLiar}, 2);
  const auto forge = [&](const std::string& name) {
    const ByteVector record = record_of(sim::forge_admission(world, kLiar, token, name, name, 0).credential);
    return decode_admission_record(record).value_or(AdmissionRecord{});
  };
  const AdmissionRecord one = forge("shop-1"), other = forge("shop-2");
  c.pass_on(kLatestAdmissionRumor, one.record);
  c.wait(20ms);
  c.pass_on(kRepeatRumor, encode_repeat(one, other).value_or(ByteVector{}));
  c.wait(100ms);
  sim::enrol(world, kLiar, token, "third", "shop-3", 1);
  const ByteVector closure = encode_closure({token.key.public_key(), 0, kInvitationUsesMax, world.wall_of(kLiar), {}});
  c.pass_on(kClosureRumor, join_record(closure, world.authority().sign(SignDomain::closure, world.cluster(), closure)));
  c.wait(100ms);
  sim::enrol(world, kLiar, token, "fourth", "shop-4", 1);
}

void change_term(Conversation& c, Index first,
                 const std::vector<Index>& listed = {kLiarsPeer, kLiar, kThird, kFourth}) {
  QUORUMOR_ASSERT(
      sim::begin_term(c.world(), sim::root_keys(), {.members = listed, .view = listed, .voting = Voting::named}));
  sim::give_order(c.world(), first, c.world().order());
  c.wait(800ms);
}

void play_liar_gives_order(Conversation& c) { change_term(c, kLiar); }
void play_liar_takes_order(Conversation& c) { change_term(c, kLiarsPeer); }
void play_liar_left_out(Conversation& c) { change_term(c, kLiarsPeer, {kLiarsPeer, kThird, kFourth}); }

// A standby authority names the root at one member. The others need its endorsement to verify the root's order.
void change_term_after_standby(Conversation& c, Index first) {
  sim::World& world = c.world();
  const SigningKey standby = sim::machine_key("standby");
  const ByteVector endorsement =
      sign_endorsement(world.authority(), world.cluster(), {standby.public_key(), world.wall_of(first)});
  const ByteVector term =
      sign_term(standby, world.cluster(), {.authority = world.authority().public_key(), .root = sim::root_keys().root});
  c.operate(first, NameRoot{api::Texts{to_hex(term)}});  // refused without the endorsement
  c.operate(first, NameRoot{api::Texts{to_hex(endorsement), to_hex(term)}});
  world.set_chain({term, endorsement});
  change_term(c, first);
}

void play_liar_gives_endorsement(Conversation& c) { change_term_after_standby(c, kLiar); }
void play_liar_takes_endorsement(Conversation& c) { change_term_after_standby(c, kLiarsPeer); }

// The liar obeys another root than its peer, and shows that root's order.
void play_two_roots(Conversation& c) {
  sim::name_root(c.world(), kLiarsPeer, sim::root_keys("other"));
  for (const Index member : {kLiarsPeer, kLiar}) sim::name_root(c.world(), member, sim::root_keys());
  c.wait(800ms);
  change_term(c, kLiar);
}

// --- paths ---

void exchange_messages(Conversation& c, std::size_t size) {
  send_liars_message(c, "plain", size);
  c.applications().send_message(kLiarsPeer, kLiar, size, 2s);
}

void hide_behind_routers(Conversation& c, std::initializer_list<Index> members) {
  for (const Index member : members) {
    c.note_network_fault(member);
    c.world().roam(member, c.world().add_router({.subnet = static_cast<std::uint8_t>(1 + member)}));
  }
  c.wait(2s);
  exchange_messages(c, 20);
  c.applications().send_message(kThird, kLiarsPeer, 20, 2s);
  c.wait(600ms);
}

void play_hidden_liar(Conversation& c) { hide_behind_routers(c, {kLiar}); }
void play_liar_relays(Conversation& c) { hide_behind_routers(c, {kLiarsPeer, kThird}); }

void play_tunnel(Conversation& c) {
  for (const Index member : {kLiar, kLiarsPeer}) c.world().set_ports(member, {.is_tcp_closed = true});
  exchange_messages(c, 3000);
  c.wait(1400ms);
}

// A node tests its network when it starts.
void restart_liar_with(Conversation& c, const sim::Ports& ports) {
  c.crash(kLiar);
  c.world().set_ports(kLiar, ports);
  c.start(kLiar);
  c.wait(2s);
  exchange_messages(c, limits::kEventPayload);
  c.wait(400ms);
}

void play_blocked_udp(Conversation& c) { restart_liar_with(c, {.is_udp_blocked = true}); }
void play_small_mtu(Conversation& c) { restart_liar_with(c, {.datagram_max = path::kNarrow}); }

void play_reopening(Conversation& c) {
  c.call({kNoTicket, kLiar, kLiarsPeer, 20, 20});
  c.call({kNoTicket, kThird, kLiar, 20, 20});
  c.wait(50ms);
  sim::with_core(c.world(), kLiar, [](CoreAccess::Impl& liar) { liar.channels.reopen_all(); });
  c.wait(Channels::kCheckInterval);
  c.call({kNoTicket, kLiar, kLiarsPeer, 20, 20});
  c.wait(50ms);
}

constexpr Scene kScenes[] = {
    {"events", play_events},
    {"repairs", play_repairs},
    {"queries", play_queries},
    {"messages", play_messages},
    {"own_payload", play_own_payload},
    {"passed_payload", play_passed_payload},
    {"small_calls", play_small_calls},
    {"large_calls", play_large_calls},
    {"state", play_state},
    {"large_state", play_large_state},
    {.name = "pools", .play = play_pools, .has_gateways = true},
    {"join", play_join},
    {.name = "proposed_join", .play = play_join, .liar_proposes = true},
    {"restart", play_restart},
    {.name = "liar_leaves", .play = play_liar_leaves, .leader = kLiar},
    {.name = "leader_crashes", .play = play_leader_crashes, .members = 5, .leader = kNonVoter},
    {.name = "silent_machine", .play = play_silent_machine, .members = 5, .liar_proposes = true},
    {.name = "catching_up", .play = play_catching_up, .members = 5, .liar_proposes = true},
    {"eras", play_eras},
    {"rotations", play_rotations},
    {.name = "orders", .play = play_orders, .members = 5, .has_root = false},
    {"equivocation", play_equivocation},
    {.name = "renewals", .play = play_renewals, .members = 5},
    {"liar_admits", play_liar_admits},
    {"liar_introduces", play_liar_introduces},
    {"repeated_admission", play_repeated_admission},
    {.name = "liar_gives_order", .play = play_liar_gives_order, .changes_term = true},
    {.name = "liar_takes_order", .play = play_liar_takes_order, .changes_term = true},
    {"hidden_liar", play_hidden_liar},
    {"liar_relays", play_liar_relays},
    {"tunnel", play_tunnel},
    {"blocked_udp", play_blocked_udp},
    {"small_mtu", play_small_mtu},
    {"reopening", play_reopening},
    {"carried_events", play_carried_events},
    {"carried_answers", play_carried_answers},
    {"carried_orders", play_carried_orders},
    {"cosigned_events", play_cosigned_events},
    {"event_flood", play_event_flood},
    {"wrong_clock", play_wrong_clock},
    {"former_credential", play_former_credential},
    {"reminder", play_reminder},
    {"stale_position", play_stale_position},
    {"second_chain", play_second_chain},
    {"mistaken_bootstrap", play_mistaken_bootstrap},
    {.name = "forgotten_origin", .play = play_forgotten_origin, .members = 5},
    {.name = "departed_state", .play = play_departed_state, .members = 5},
    {.name = "liar_left_out", .play = play_liar_left_out, .changes_term = true},
    {.name = "liar_gives_endorsement", .play = play_liar_gives_endorsement, .has_root = false, .changes_term = true},
    {.name = "liar_takes_endorsement", .play = play_liar_takes_endorsement, .has_root = false, .changes_term = true},
    {.name = "two_roots", .play = play_two_roots, .has_root = false, .changes_term = true},
    {"passed_data", play_passed_data},
    {"crossed_answers", play_crossed_answers},
    {.name = "split_vote", .play = play_split_vote, .members = 5, .liar_proposes = true},
    {"liar_asks_witnesses", play_liar_asks_witnesses},
    {"liar_polls_witnesses", play_liar_polls_witnesses},
    {"liar_testifies", play_liar_testifies},
};

}  // namespace

std::span<const Scene> scenes() { return kScenes; }

}  // namespace quorumor::fuzz
