// Cluster features: how they are switched on, whom they reach, and whom they cut off.
#include "membership/parts/services/cluster_features.h"
#include "membership/state/forget_member.h"
#include "services/keys/keymaster/commands.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"
#include "support/labs/stream_lab.h"
#include "support/labs/support.h"
#include "wire/fields.h"

using namespace quorumor;
using quorumor::sim::World;
using quorumor::test::form_cluster;

namespace {

constexpr Features kFeature = kEventRate200;
constexpr Features kOfLaterRelease = Features{1} << 31;

ByteVector signed_order(const World& world, Features features, SignDomain domain = SignDomain::features) {
  const ByteVector content = encode_feature_order({features, world.wall_of(0)});
  return join_record(content, world.authority().sign(domain, world.cluster(), content));
}

std::optional<VerdictError> enable(World& world, World::Index by, const ByteVector& order) {
  return sim::bring(world, by, [&](NodeCore& core) {
    return core.call(world.now(), PublishOrder{RumorKind::features, order});
  });
}

bool has_feature(const World& world, World::Index node) { return has_all(world.peek(node).stats().features, kFeature); }

std::uint64_t total(const World& world, std::uint64_t Counters::*counter) {
  std::uint64_t sum = 0;
  for (World::Index i = 0; i < world.size(); ++i) sum += world.peek(i).stats().counters.*counter;
  return sum;
}

// True if every node lists every member with this release.
bool all_state(const World& world, std::string_view release) {
  bool all = true;
  for (World::Index i = 0; i < world.size(); ++i) {
    world.peek(i).for_each_member([&](const MemberView& m) { all = all && (m.self || m.release == release); });
  }
  return all;
}

// The node signs its next claim over a changed body, as a node of another release would.
void change_body(World& world, World::Index node, const std::function<void(Body&)>& change) {
  world.act(node, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    NodeParts& s = impl.state;
    impl.begin(world.now());
    Body body = decode_body(s.self->body->record).value();
    change(body);
    const ByteVector record = encode_body(body);
    Core claim = s.self->core->whole();
    claim.at.incarnation = claim.at.incarnation.next().value();
    claim.body_digest = body_digest(record);
    const auto content = encode_core(claim);
    s.table.set_core(*s.self, HeldCore(join_record(content, s.identity.sign(SignDomain::core, s.cluster, content))));
    s.self->body = HeldBody(record, body);
    s.queue.push({RumorKind::core, s.id(), {}}, {RumorKind::core, s.self->core->record, {}});
    s.queue.push({RumorKind::body, s.id(), {}}, {RumorKind::body, record, {}});
    return impl.end();
  });
  world.run_for(2s);
}

void omit_feature(Body& body) { body.fields = encode_body_fields(kSupportedFeatures & ~kFeature, "earlier"); }

// A simulated member's hellos state every feature. So drop all streams, as members would refuse those of an old
// release.
void refuse_streams(World& world) {
  for (World::Index i = 0; i < world.size(); ++i) {
    world.add_meddler(i, [kept = std::vector<Output>{}](NodeCore&, std::span<const Output> outputs) mutable {
      kept.assign(outputs.begin(), outputs.end());
      std::erase_if(kept, [](const Output& output) { return std::holds_alternative<StreamRequest>(output); });
      return std::span<const Output>(kept);
    });
  }
}

const Member& held_by(const World& world, World::Index reader, World::Index subject) {
  return *CoreAccess::impl(world.peek(reader)).state.table.find(world.id(subject));
}

}  // namespace

TEST_CASE("a new cluster starts with its features, and a rotation keeps them") {
  World world(1);
  world.set_parameters({.min_interval_s = 1, .features = kFeature});
  form_cluster(world, 5);
  CHECK(all_state(world, "simulated"));
  for (World::Index i = 0; i < world.size(); ++i) CHECK(world.peek(i).stats().incarnation == Incarnation{1});
  REQUIRE_FALSE(sim::bring(world, 0, [&](NodeCore& core) { return core.call(world.now(), Rotate{}); }));
  world.run_for(5s);
  for (World::Index i = 0; i < world.size(); ++i) {
    CHECK(world.peek(i).stats().epoch == Epoch{2});
    CHECK(has_feature(world, i));
    CHECK(has_all(stored_features(CoreAccess::impl(world.peek(i)).state), kBaseFeatures));
  }
}

TEST_CASE("an order spreads, is stored, and reaches returning members and newcomers") {
  World world(2);
  form_cluster(world, 6);
  world.run_for(30s);
  CHECK_FALSE(has_feature(world, 0));  // although every member supports it
  world.crash(5);
  REQUIRE_FALSE(enable(world, 1, signed_order(world, kFeature)));
  world.run_for(2s);
  for (World::Index i = 0; i < 5; ++i) CHECK(has_feature(world, i));

  world.restart(2);
  CHECK(has_feature(world, 2));  // before it has heard anybody
  world.start(5);
  world.start(world.add(test::spec("newcomer", {3})));
  REQUIRE(world.run_until([&] { return world.all_alive() && all_state(world, "simulated"); }, 20s));
  CHECK(has_feature(world, 5));
  CHECK(has_feature(world, 6));
  world.run_for(40s);
  const std::uint64_t syncs = total(world, &Counters::syncs);
  world.run_for(70s);
  CHECK(total(world, &Counters::syncs) == syncs);
}

TEST_CASE("a member that missed all gossip of an order gets it by a sync") {
  World world(3);
  form_cluster(world, 4);
  world.run_for(30s);
  const ByteVector order = signed_order(world, kFeature);
  world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now());
    impl.state.verdicts.add(decode_feature_order(content_of(order)).value(), order);
    return impl.end();
  });
  CHECK(world.run_until([&] { return world.peek(3).verdicts().features() == kFeature; }, 60s));
}

TEST_CASE("only the authority switches a feature on") {
  World world(4);
  form_cluster(world, 3);
  const ByteVector content = encode_feature_order({kFeature, world.wall_of(0)});
  const SigningKey& keymaster = CoreAccess::impl(world.peek(0)).state.identity;
  const ByteVector by_keymaster = join_record(content, keymaster.sign(SignDomain::features, world.cluster(), content));
  for (const ByteVector& order : {by_keymaster, signed_order(world, kFeature, SignDomain::revocation)}) {
    CHECK(enable(world, 1, order) == VerdictError::wrong_signature);
    CHECK(test::offer(world, 1, RumorKind::features, order) == IntakeResult::forged);
  }
  CHECK_FALSE(has_feature(world, 1));
}

TEST_CASE("a member that lacks a feature does not hold an order back, and is not sent it by gossip") {
  World world(5);
  form_cluster(world, 5);
  world.run_for(30s);
  change_body(world, 4, omit_feature);
  refuse_streams(world);
  REQUIRE_FALSE(enable(world, 0, signed_order(world, kFeature)));
  world.run_for(1500ms);
  for (World::Index i = 0; i < 4; ++i) CHECK(has_feature(world, i));
  CHECK_FALSE(has_feature(world, 4));
  CHECK(total(world, &Counters::frames_too_old) > 0);
}

TEST_CASE("a member is too old for a feature only if its body states that it lacks the feature") {
  for (const bool has_fields : {false, true}) {
    CAPTURE(has_fields);
    World world(12);
    world.set_parameters({.features = kFeature});
    form_cluster(world, 3);
    // A node of release 0.7 signs bodies without fields until it has a keyring.
    Member& held = *CoreAccess::impl(world.core(0)).state.table.find(world.id(2));
    Body body = decode_body(held.body->record).value();
    body.fields = has_fields ? encode_body_fields(kBaseFeatures, "earlier", {}, false) : ByteVector{};
    held.body = HeldBody(encode_body(body), body);
    CHECK(is_too_old(CoreAccess::impl(world.peek(0)).state, held) == has_fields);
  }
}

TEST_CASE("the stored body of an older release does not cut its member off") {
  World world(13);
  form_cluster(world, 3);
  Member& held = *CoreAccess::impl(world.core(0)).state.table.find(world.id(2));
  for (const ByteVector& fields : {ByteVector{}, encode_body_fields(kViews | 1U, "0.1.0")}) {
    Body body = decode_body(held.body->record).value();
    body.protocol_min = 1;
    body.protocol_max = fields.empty() ? 1 : 2;
    body.fields = fields;
    held.body = HeldBody(encode_body(body), body);
    CHECK_FALSE(is_too_old(CoreAccess::impl(world.peek(0)).state, held));
  }
}

TEST_CASE("members of an older release are counted while they may run, and protocol-3 is not stored") {
  World world(14);
  form_cluster(world, 4);
  NodeParts& state = CoreAccess::impl(world.core(0)).state;
  const auto counted = [&] { return world.peek(0).stats().old_protocol_members; };
  Features& of_epoch =
      const_cast<Keyring::Entry&>(*state.ring.newest_with_key()).announcement.announcement.parameters.features;
  change_body(world, 3, [](Body& body) { body.protocol_min = 1; });
  CHECK(counted() == 0);
  of_epoch = 0;
  CHECK(counted() == 1);
  CHECK(has_all(world.peek(0).stats().features, kBaseFeatures));

  SUBCASE("until the order") { REQUIRE_FALSE(enable(world, 0, signed_order(world, kBaseFeatures))); }
  SUBCASE("until the upgrade") {
    change_body(world, 3, [](Body& body) { body.protocol_min = limits::kVersion; });
  }
  SUBCASE("until the member is dead") {
    world.crash(3);
    REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 3); }, 120s));
  }
  CHECK(counted() == 0);
}

TEST_CASE("a hello of an older protocol is refused") {
  test::StreamLab lab(4);
  lab.features = kSupportedFeatures & ~*parse_feature("protocol-3");
  lab.accept();
  lab.greet();
  CHECK(lab.refusal == Refusal::unknown_version);
}

TEST_CASE("a body keeps its unknown fields") {
  World world(6);
  form_cluster(world, 3);
  change_body(world, 2, [](Body& body) {
    body.metadata = to_vector(as_bytes("metadata"));
    append_field(body.fields, 9, as_bytes("later"));
  });
  const Member& held = held_by(world, 0, 2);
  REQUIRE(static_cast<bool>(held.body));
  CHECK(held.body->record == held_by(world, 2, 2).body->record);
  CHECK(as_text(held.body->metadata()) == "metadata");
  CHECK(world.peek(0).stats().counters.unknown_fields == 1);
}

TEST_CASE("reserved kinds are counted, and cost their senders nothing") {
  World world(7);
  world.set_reserved_kinds(true);
  form_cluster(world, 8);
  world.run_for(30s);
  CHECK(world.all_alive());
  for (const auto counter : {&Counters::unknown_rumors, &Counters::unknown_messages, &Counters::unknown_stream_frames,
                             &Counters::unknown_fields}) {
    CHECK(total(world, counter) > 0);
  }
  for (const auto counter :
       {&Counters::rumors_refused, &Counters::streams_refused, &Counters::messages_unsound, &Counters::probes_failed}) {
    CHECK(total(world, counter) == 0);
  }
  for (World::Index i = 0; i < world.size(); ++i) {
    CHECK(test::dropped(world.peek(i).stats(), DropReason::malformed) == 0);
  }
}

TEST_CASE("an unknown stream frame is skipped only after the hello") {
  StreamMessage unknown;
  unknown.is_unknown = true;
  test::StreamLab lab(4);
  lab.accept();
  lab.greet();
  lab.say(unknown);
  CHECK_FALSE(lab.closed);
  CHECK(lab.counters().unknown_stream_frames == 1);
  lab.accept();
  lab.say_first(unknown);
  CHECK(lab.refusal == Refusal::malformed);
}

TEST_CASE("a session with a peer that lacks a feature ends when that is switched on, and no other begins") {
  test::StreamLab lab(4);
  lab.features &= ~kFeature;
  lab.accept();
  lab.greet();
  REQUIRE_FALSE(lab.closed);
  lab.impl.state.verdicts.add(FeatureOrder{kFeature, {}}, ByteVector(kFeatureOrderContentMin + limits::kSignature));
  lab.say(StreamKind::done);
  CHECK(lab.refusal == Refusal::unknown_version);
  lab.accept();
  lab.greet();
  CHECK(lab.refusal == Refusal::unknown_version);
  CHECK(lab.told.empty());
}

TEST_CASE("an order for an unsupported feature is not published, and silences a node that receives it") {
  World world(8);
  form_cluster(world, 3);
  const ByteVector order = signed_order(world, kFeature | kOfLaterRelease);
  CHECK(enable(world, 0, order) == VerdictError::malformed);
  CHECK(world.peek(0).verdicts().features() == 0);
  CHECK(test::offer(world, 1, RumorKind::features, order) == IntakeResult::accepted);
  CHECK(CoreAccess::impl(world.peek(1)).state.silent);
  world.run_for(2s);
  world.restart(1);
  CHECK(CoreAccess::impl(world.peek(1)).state.silent);
}

TEST_CASE("an unsupported feature in an epoch makes no node refuse another") {
  World world(9);
  world.set_parameters({.features = kFeature | kOfLaterRelease});
  world.start(world.add(test::spec("first", {})), true);
  world.start(world.add(test::spec("second", {0})));
  world.run_for(20s);
  CHECK(world.all_alive());
  CHECK(has_feature(world, 1));
}

TEST_CASE("a first epoch with features gives way to a chain without them, unless another member uses it") {
  for (const bool is_used : {false, true}) {
    CAPTURE(is_used);
    World world(10);
    form_cluster(world, 3);
    world.crash(0);
    world.wipe_disk(0);
    world.move(0, 1);
    world.set_parameters({.features = kFeature});
    world.start(0, true);
    if (is_used) world.start(world.add(test::spec("newcomer", {0})));
    world.run_for(5s);
    world.join(0, {world.endpoint(1)});
    world.run_for(10s);
    CHECK(has_feature(world, 0) == is_used);
    CHECK_FALSE(has_feature(world, 1));
    if (is_used) continue;
    CHECK(world.all_alive());
    world.run_for(40s);
    const std::uint64_t syncs = total(world, &Counters::syncs);
    world.run_for(70s);
    CHECK(total(world, &Counters::syncs) == syncs);
  }
}

TEST_CASE("a member that is too old gets no new claims, and cannot return without a stream") {
  World world(11);
  form_cluster(world, 4);
  world.run_for(30s);
  change_body(world, 3, omit_feature);
  refuse_streams(world);
  for (World::Index i = 0; i < 3; ++i) REQUIRE_FALSE(enable(world, i, signed_order(world, kFeature)));

  SUBCASE("it keeps the addresses of the others") {
    world.run_for(60s);
    for (World::Index i = 0; i < 3; ++i) CHECK(static_cast<bool>(held_by(world, 3, i).body));
  }
  SUBCASE("its introductions bring no new claim, also after it was forgotten") {
    world.set_reachable([](World::Index from, World::Index to) { return from != 3 && to != 3; });
    REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 3); }, 120s));
    const std::string name = world.spec(3).name;
    REQUIRE_FALSE(sim::bring(world, 0, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{name}); }));
    change_body(world, 3, [](Body& body) { body.metadata = to_vector(as_bytes("changed")); });
    world.set_reachable([](World::Index, World::Index) { return true; });
    world.act(3, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      Sender::Options options;
      options.introduce = true;
      for (const World::Index to : {0U, 1U}) {
        REQUIRE(impl.sender.send(*impl.state.table.find(world.id(to)), impl.sender.blank(MessageKind::ping), options));
      }
      return impl.end();
    });
    world.run_for(1s);
    CHECK(world.state_of(3, 0) == MemberState::unknown);
    CHECK(world.state_of(3, 1) == MemberState::dead);
  }
}
