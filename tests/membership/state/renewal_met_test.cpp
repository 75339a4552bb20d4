// A newer credential that others meet before its owner has it, or while its owner is away: it excludes nobody. What the
// owner signs under the older one counts until it is known to use the newer one, and an owner that meets it uses it.
#include "membership/streams/handshake.h"
#include "node/core/impl.h"
#include "services/renewal/commands.h"
#include "sim/world/authority.h"
#include "support/labs/support.h"

using namespace quorumor;
using quorumor::sim::World;
using quorumor::test::form_cluster;
using quorumor::test::offer;

namespace {

const Member& held(World& world, World::Index subject, World::Index reader) {
  return *CoreAccess::impl(world.core(reader)).state.table.find(world.id(subject));
}

ByteVector record_of(const SignedCredential& c) { return join_record(c.content, c.signature); }

SignedCredential issue(const World& world, World::Index subject, std::uint64_t serial,
                       const std::function<void(Credential&)>& change = {}) {
  Credential c = world.credential(subject).credential;
  c.serial = Serial{serial};
  if (change) change(c);
  return issue_credential(world.authority(), world.cluster(), c);
}

void set_expired(Credential& c) {
  c.not_before = wall_from_seconds(1'600'000'000);
  c.not_after = wall_from_seconds(1'600'000'001);
}

void set_future(Credential& c) {
  c.not_before = wall_from_seconds(3'000'000'000);
  c.not_after = wall_from_seconds(3'000'000'001);
}

// What this member's own process would send now, under the credential that it has.
ByteVector own_core(World& world, World::Index i) {
  return to_vector(CoreAccess::impl(world.core(i)).state.self->core->record);
}

ByteVector accusation_by(World& world, World::Index accuser, World::Index subject, std::uint64_t serial) {
  const auto& state = CoreAccess::impl(world.core(accuser)).state;
  const Coordinate at = CoreAccess::impl(world.core(subject)).state.self->core->core.at;
  Accusation a;
  a.accuser = world.id(accuser);
  a.serial = Serial{serial};
  a.generation = state.generation;
  a.epochs = {Epoch{1}};
  a.subjects = {{world.id(subject), at.generation, at.incarnation}};
  const ByteVector content = encode_accusation(a);
  return join_record(content, state.identity.sign(SignDomain::accusation, world.cluster(), content));
}

bool is_in_force(World& world, World::Index subject, std::uint64_t serial) {
  for (World::Index i = 0; i < world.size(); ++i) {
    if (!world.is_running(i)) continue;
    const Member& m = held(world, subject, i);
    if (m.credential->credential.serial != Serial{serial} || m.renewal() != nullptr) return false;
  }
  return true;
}

}  // namespace

TEST_CASE("renewal met: whoever passes it on before its owner has it excludes nobody, and the owner takes it") {
  World world(1);
  form_cluster(world, 5);
  world.clear_events();
  const auto before = world.peek(4).stats();
  sim::hand_out(world, 1, sim::next_credential(world, 4));
  CHECK(held(world, 4, 1).credential->credential.serial == Serial{1});
  CHECK(world.run_until([&] { return is_in_force(world, 4, 2); }, 5s));
  CHECK(world.peek(4).stats().serial == Serial{2});
  CHECK(world.peek(4).stats().generation == before.generation);
  CHECK(world.credential(4).credential.serial == Serial{2});  // on its disk
  CHECK(world.count(Event::Kind::renewed) == 1);
  world.run_for(30s);
  CHECK(world.all_alive());
  CHECK(world.count(Event::Kind::member_suspect) == 0);
  // And goes on with it after a restart.
  world.crash(4);
  world.start(4);
  CHECK(world.run_until([&] { return world.all_alive(); }, 10s));
  CHECK(world.peek(4).stats().serial == Serial{2});
}

TEST_CASE("renewal met: it is on disk before anything is signed under it") {
  World world(2);
  form_cluster(world, 3);
  const SignedCredential next = sim::next_credential(world, 2);
  const ByteVector record = record_of(next);
  std::optional<std::size_t> persisted, said;
  world.act(2, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now());
    CHECK(impl.intake.take({RumorKind::credential, record, {}}) == IntakeResult::accepted);
    CHECK(impl.intake.take({RumorKind::credential, record, {}}) == IntakeResult::known);
    const auto outputs = impl.end();
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      const auto* p = std::get_if<Persist>(&outputs[i]);
      if (p != nullptr && p->what == Persist::What::credential) {
        CHECK(p->before_sending);
        persisted = i;
      }
      if (std::holds_alternative<Transmit>(outputs[i]) && !said) said = i;
    }
    return outputs;
  });
  REQUIRE(persisted.has_value());
  CHECK(persisted < said.value_or(1000));
  CHECK(world.peek(2).stats().incarnation.value >= 2);
}

TEST_CASE("renewal met: while its owner has not used it, all that the owner signs under the older one counts") {
  World world(3);
  form_cluster(world, 5);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 4 && b != 4; });  // nobody tells the owner
  for (World::Index i = 0; i < 4; ++i) sim::hand_out(world, i, sim::next_credential(world, 4));
  // Its next core, told by somebody.
  world.act(4, [&](NodeCore& core) {
    core.set_metadata(world.now(), as_bytes("moved"));
    return std::span<const Output>();
  });
  CHECK(offer(world, 0, RumorKind::core, own_core(world, 4)) == IntakeResult::accepted);
  CHECK(held(world, 4, 0).core->core.at.serial == Serial{1});
  // Its accusation, under that serial and, were it to sign so, under the newer one: one voice.
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 3, 1)) == IntakeResult::accepted);
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 3, 2)) == IntakeResult::known);
  CHECK(held(world, 3, 0).evidence().accusers() == 1);
  // Its hello.
  const auto& client = CoreAccess::impl(world.core(4)).state;
  const auto& server = CoreAccess::impl(world.core(0)).state;
  const ByteArray<32> exporter{std::byte{7}};
  CHECK(check_hello(server, make_hello(client, false, exporter).hello, false, exporter).has_value());
}

TEST_CASE("renewal met: after its owner has used it, an older serial of the same key still counts, and not twice") {
  World world(4);
  form_cluster(world, 5);
  const ByteVector old_core = own_core(world, 4);
  REQUIRE_FALSE(sim::renew(world, 4).has_value());
  REQUIRE(world.run_until([&] { return is_in_force(world, 4, 2); }, 5s));
  CHECK(offer(world, 0, RumorKind::core, old_core) == IntakeResult::known);  // a lesser coordinate
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 3, 1)) == IntakeResult::accepted);
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 3, 2)) == IntakeResult::known);
  CHECK(held(world, 3, 0).evidence().accusers() == 1);
  // A revocation through that serial binds.
  CHECK_FALSE(sim::revoke(world, 4, 0, "key leaked", Serial{1}).has_value());
  CHECK(world.state_of(4, 0) == MemberState::alive);
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 2, 1)) == IntakeResult::refused);
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 2, 2)) == IntakeResult::accepted);
}

TEST_CASE("renewal met: with another key it is in force at once, and what the older key signs is nothing any more") {
  World world(5);
  form_cluster(world, 5);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 4 && b != 4; });
  Drbg rng(ByteArray<32>{}, "another key");
  const SigningKey key = SigningKey::generate(rng);
  sim::hand_out(world, 0, issue(world, 4, 2, [&](Credential& c) { c.identity = key.public_key(); }));
  CHECK(held(world, 4, 0).credential->credential.serial == Serial{2});
  world.act(4, [&](NodeCore& core) {
    core.set_metadata(world.now(), as_bytes("moved"));
    return std::span<const Output>();
  });
  CHECK(offer(world, 0, RumorKind::core, own_core(world, 4)) == IntakeResult::refused);
  CHECK(offer(world, 0, RumorKind::accusation, accusation_by(world, 4, 3, 1)) == IntakeResult::refused);
  const auto& client = CoreAccess::impl(world.core(4)).state;
  const auto& server = CoreAccess::impl(world.core(0)).state;
  const ByteArray<32> exporter{std::byte{7}};
  const auto hello = check_hello(server, make_hello(client, false, exporter).hello, false, exporter);
  REQUIRE_FALSE(hello.has_value());
  CHECK(hello.error() == Refusal::revoked);
  // Nor does the process with the old key take it.
  sim::hand_out(world, 4, issue(world, 4, 2, [&](Credential& c) { c.identity = key.public_key(); }));
  CHECK(world.peek(4).stats().serial == Serial{1});
}

TEST_CASE("renewal met: what stands under a replaced key is nobody's forgery, and the rest of its datagram is read") {
  World world(6);
  form_cluster(world, 5);
  world.set_reachable([](std::size_t a, std::size_t b) { return std::max(a, b) < 3; });  // 3 and 4 speak with nobody
  std::vector<ByteVector> cores;
  for (const World::Index i : {4U, 4U, 4U, 3U}) {
    world.act(i, [&](NodeCore& core) {
      core.set_metadata(world.now(), as_bytes("moved " + std::to_string(cores.size())));
      return std::span<const Output>();
    });
    cores.push_back(own_core(world, i));
  }
  Drbg rng(ByteArray<32>{}, "another key");
  const SigningKey key = SigningKey::generate(rng);
  sim::hand_out(world, 0, issue(world, 4, 2, [&](Credential& c) { c.identity = key.public_key(); }));
  const Counters before = world.peek(0).stats().counters;
  // 1 has not heard of the new key yet.
  world.act(1, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now());
    Message& told = impl.sender.blank(MessageKind::want);
    for (const ByteVector& record : cores) told.rumors.push_back({RumorKind::core, record, {}});
    Sender::Options options;
    options.gossip = false;
    CHECK(impl.sender.send(*impl.state.table.find(world.id(0)), told, options));
    return impl.end();
  });
  REQUIRE(world.run_until([&] { return equal(held(world, 3, 0).core->record, cores.back()); }, 20ms));
  const Counters& after = world.peek(0).stats().counters;
  CHECK(after.rumors_bad_signature == before.rumors_bad_signature);
  CHECK(after.rumors_refused == before.rumors_refused + 3);
  CHECK(after.signature_checks == before.signature_checks + 2);  // one of the three, and the good one
}

TEST_CASE("renewal met: one that is not valid is used by nobody, and keeps nobody from the next") {
  for (const bool future : {false, true}) {
    CAPTURE(future);
    World world(6);
    form_cluster(world, 5);
    const SignedCredential next = issue(world, 4, 2, future ? set_future : set_expired);
    for (World::Index i = 0; i < 5; ++i) sim::hand_out(world, i, next);
    world.run_for(20s);
    CHECK(world.peek(4).stats().serial == Serial{1});
    CHECK(world.all_alive());
    CHECK(held(world, 4, 0).credential->credential.serial == Serial{1});
    // And keeps nobody from the next one.
    sim::hand_out(world, 0, issue(world, 4, 9));
    CHECK(world.run_until([&] { return is_in_force(world, 4, 9); }, 5s));
  }
}

TEST_CASE("renewal met: whoever was renewed while a member was away counts for it, and is refuted by it") {
  for (const bool streams_first : {false, true}) {
    CAPTURE(streams_first);
    World world(7);
    for (std::size_t i = 0; i < 5; ++i) {
      auto s = test::spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
      s.config = Config::local();
      world.add(s);
    }
    world.start(0, true);
    world.run_for(100ms);
    for (std::size_t i = 1; i < 5; ++i) world.start(i);
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
    world.set_reachable([](std::size_t a, std::size_t b) { return a != 4 && b != 4; });
    world.run_for(14s);
    REQUIRE(world.all_see(MemberState::dead, 4));
    for (World::Index i = 0; i < 4; ++i) REQUIRE_FALSE(sim::renew(world, i).has_value());
    world.run_for(2s);
    world.set_reachable(nullptr);
    if (streams_first) {
      for (World::Index i = 0; i < 4; ++i) {
        world.set_loss(i, 4, World::kAll);
        world.set_loss(4, i, World::kAll);
      }
      world.run_for(35s);
      world.clear_link_losses();
    }
    CHECK(world.run_until([&] { return world.all_alive(); }, 10s));
  }
}

TEST_CASE("renewal met: an owner that pauses while others hold its newer credential comes back") {
  World world(8);
  form_cluster(world, 5);
  world.set_pause(4, true);
  for (World::Index i = 0; i < 4; ++i) sim::hand_out(world, i, sim::next_credential(world, 4));
  REQUIRE(world.run_until([&] { return world.state_of(4, 0) == MemberState::dead; }, 60s));
  world.set_pause(4, false);
  CHECK(world.run_until([&] { return world.all_alive(); }, 10s));
  CHECK(world.run_until([&] { return is_in_force(world, 4, 2); }, 20s));
}

TEST_CASE("renewal met: beside a revoked serial what waits is a pardon, for a claim under it alone") {
  World world(9);
  form_cluster(world, 5);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 4 && b != 4; });
  const SignedCredential next = sim::next_credential(world, 4);
  for (World::Index i = 0; i < 4; ++i) sim::hand_out(world, i, next);
  world.clear_events();
  CHECK_FALSE(sim::revoke(world, 4, 0, "key leaked").has_value());
  CHECK(held(world, 4, 0).credential->credential.serial == Serial{2});
  CHECK(world.state_of(4, 0) == MemberState::evicted);  // its claim stands under serial 1
  CHECK(offer(world, 0, RumorKind::core, own_core(world, 4)) == IntakeResult::refused);
  world.set_reachable(nullptr);
  sim::install(world, 4, next);
  CHECK(world.run_until([&] { return world.all_alive(); }, 60s));
  CHECK(world.count(Event::Kind::revoked) == 0);
}

TEST_CASE("renewal met: what waits survives a restart, and a member that joins is told of both") {
  World world(10);
  form_cluster(world, 4);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 3 && b != 3; });
  sim::hand_out(world, 1, sim::next_credential(world, 3));
  world.run_for(12s);  // a snapshot is written
  world.crash(1);
  world.start(1);
  CHECK(world.run_until([&] { return world.peek(1).stats().joined; }, 5s));
  REQUIRE(held(world, 3, 1).renewal() != nullptr);
  CHECK(held(world, 3, 1).renewal()->credential.serial == Serial{2});
  CHECK(held(world, 3, 1).credential->credential.serial == Serial{1});
  const auto fresh = world.add(test::spec("fresh", {1}));
  world.start(fresh);
  CHECK(world.run_until([&] { return world.peek(fresh).stats().joined; }, 5s));
  REQUIRE(held(world, 3, fresh).renewal() != nullptr);
  CHECK(held(world, 3, fresh).credential->credential.serial == Serial{1});
}

TEST_CASE("renewal met: an operator that comes later than others finds it done, once, and nothing else") {
  World world(11);
  form_cluster(world, 3);
  const SignedCredential next = sim::next_credential(world, 2);
  const auto renew = [&](const SignedCredential& c) {
    return sim::bring(world, 2, [&](NodeCore& core) { return core.call(world.now(), RenewCredential{c}); });
  };
  const SignedCredential old = world.credential(2);
  sim::hand_out(world, 2, next);
  CHECK_FALSE(renew(next).has_value());
  CHECK(renew(old) == RenewError::not_newer);
}
