#include "fuzz/conversation/scenes.h"

#include "defense/proof/equivocation.h"
#include "fuzz/conversation/conversation.h"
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

void send_query(Conversation& c, Index from, const std::string& name) {
  Question question;
  question.name = name;
  question.timeout = 1s;
  question.wants_large_answers = true;
  c.operate(from, SendQuery::of(question), c.new_ticket());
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
    send_query(c, kLiar, name);
    send_query(c, kLiarsPeer, name);
    c.wait(80ms);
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

// --- keymasters, the authority and the root ---

void play_rotations(Conversation& c) {
  sim::World& world = c.world();
  Duration offset{};
  for (const Index keymaster : {kLiar, kLiarsPeer}) {
    offset += 2min;  // more than the least time between epochs
    for (Index i = 0; i < world.size(); ++i) {
      world.set_wall_offset(i, offset);
      world.core(i).set_wall_clock(world.now(), world.wall_of(i));
    }
    c.wait(200ms);
    c.operate(keymaster, Rotate{});
    c.wait(200ms);
  }
  c.operate(kLiar, Retire{Epoch{1}});
  c.wait(200ms);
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

void change_term(Conversation& c, Index first) {
  const std::vector<Index> all{kLiarsPeer, kLiar, kThird, kFourth};
  QUORUMOR_ASSERT(sim::begin_term(c.world(), sim::root_keys(), {.members = all, .view = all, .voting = Voting::named}));
  sim::give_order(c.world(), first, c.world().order());
  c.wait(800ms);
}

void play_liar_gives_order(Conversation& c) { change_term(c, kLiar); }
void play_liar_takes_order(Conversation& c) { change_term(c, kLiarsPeer); }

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
};

}  // namespace

std::span<const Scene> scenes() { return kScenes; }

}  // namespace quorumor::fuzz
