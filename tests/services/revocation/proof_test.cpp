// Members that sign two stories: the second one that arrives is a proof, which evicts the signer and its key
// everywhere.
#include "crypto/identity/record.h"
#include "defense/proof/equivocation.h"
#include "services/keys/keymaster/commands.h"
#include "sim/world/authority.h"
#include "sim/world/signing.h"
#include "support/counter.h"
#include "support/labs/detector_lab.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct ProofLab : DetectorLab {
  ProofLab() : DetectorLab(with(6)) {}

  Core next_core(std::size_t of, std::uint64_t next_event = 1) {
    Core out = member(of).core->whole();
    out.at.incarnation = Incarnation{2};
    out.next_event = Sequence{next_event};
    return out;
  }
  ByteVector sign(std::size_t by, const Core& core) {
    return signed_by(by, SignDomain::core, to_vector(encode_core(core)));
  }
  Proof proof_against(std::size_t of) {
    const auto out =
        prove(RumorKind::core, sign(of, next_core(of, 1)), sign(of, next_core(of, 2)), f.person(of).credential_record);
    REQUIRE(out);
    return *out;
  }
  void show(const Proof& proof, std::size_t by = 1) { tell(by, RumorKind::proof, encode_proof(proof)); }
};

}  // namespace

TEST_CASE("proof: the second story about one coordinate evicts its signer, and the proof is told first") {
  ProofLab lab;
  lab.tell(2, RumorKind::core, lab.sign(3, lab.next_core(3, 1)));
  CHECK(lab.state(3) == MemberState::alive);
  lab.tell(4, RumorKind::core, lab.sign(3, lab.next_core(3, 2)));
  CHECK(lab.state(3) == MemberState::evicted);
  CHECK(lab.reason(Event::Kind::member_evicted) == "proven to have signed two claims at one coordinate");
  CHECK(lab.impl.state.verdicts.convictions() == 1);
  lab.forget();
  lab.pass(1s);
  CHECK(std::any_of(lab.heard.begin(), lab.heard.end(), [](const Heard& h) { return h.carries(RumorKind::proof); }));
  CHECK(std::none_of(lab.heard.begin(), lab.heard.end(), [](const Heard& h) { return h.to == 3; }));
}

TEST_CASE("proof: one that others send costs three checks, once") {
  ProofLab lab;
  const Proof proof = lab.proof_against(3);
  const auto before = lab.counters().signature_checks;
  lab.show(proof);
  CHECK(lab.counters().signature_checks == before + 3);
  CHECK(lab.state(3) == MemberState::evicted);
  lab.show(proof, 2);
  CHECK(lab.counters().signature_checks == before + 3);
}

TEST_CASE("proof: without any one of its three signatures it convicts nobody") {
  for (const int spoiled : {0, 1, 2}) {
    CAPTURE(spoiled);
    ProofLab lab;
    Proof proof = lab.proof_against(3);
    ByteVector* const parts[] = {&proof.first, &proof.second, &proof.credential};
    parts[spoiled]->back() ^= std::byte{1};
    const auto before = lab.counters().rumors_bad_signature;
    lab.show(proof);
    CHECK(lab.counters().rumors_bad_signature == before + 1);
    CHECK(lab.state(3) == MemberState::alive);
    CHECK(lab.impl.state.verdicts.size() == 0);
  }
}

TEST_CASE("proof: a sound announcement proves nothing, and showing it counts as a forgery") {
  ProofLab lab;
  const SignedAnnouncement& sound = lab.impl.state.ring.newest()->announcement;
  const Proof proof{RumorKind::announcement,
                    statement_record(join_record(sound.content, sound.signature)),
                    {},
                    lab.f.person(0).credential_record};
  const auto forgeries = [&] {
    return lab.impl.state.quotas.use_of(lab.f.now(), lab.member(1), Channel::forgeries).used;
  };
  CHECK(forgeries() == 0);
  lab.show(proof);
  CHECK(forgeries() == 1);
  CHECK(lab.impl.state.verdicts.size() == 0);
}

TEST_CASE("proof: two events under one number convict as well") {
  ProofLab lab;
  const auto event = [&](const char* name) {
    EventHeader e;
    e.origin = lab.id(3);
    e.serial = Serial{1};
    e.generation = Generation{1};
    e.sequence = Sequence{1};
    e.at = lab.impl.state.wall_now();
    e.ttl = 60s;
    e.name = name;
    e.payload_digest = event_payload_digest({});
    return lab.signed_by(3, SignDomain::event, encode_event(e));
  };
  lab.tell(2, RumorKind::event, event("deploy"));
  CHECK(counter_named(lab.counters(), "events_delivered") == 1);
  lab.tell(4, RumorKind::event, event("rollback"));
  CHECK(counter_named(lab.counters(), "events_delivered") == 1);
  CHECK(lab.state(3) == MemberState::evicted);
  CHECK(lab.reason(Event::Kind::member_evicted) == "proven to have signed two events under one number");
}

TEST_CASE("proof: it survives restarts, holds for who joins later, and a spare credential is no pardon") {
  sim::World world(1);
  form_cluster(world, 5);
  ByteVector stories[2];
  world.act(4, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now());
    Core next = impl.state.self->core->whole();
    next.at.incarnation = *next.at.incarnation.next();
    for (ByteVector& story : stories) {
      next.next_event = *next.next_event.next();
      story = sim::sign_core(impl.state, next);
    }
    return impl.end();
  });
  offer(world, 0, RumorKind::core, stories[0]);
  offer(world, 1, RumorKind::core, stories[1]);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::evicted, 4); }, 3s));
  CHECK(world.run_until([&] { return world.count(Event::Kind::revoked) == 1; }, 60s));  // the liar hears why

  const auto late = world.add(test::spec("late", {1}));
  world.start(late);
  world.restart(2);
  REQUIRE(world.run_until([&] { return world.peek(late).stats().joined && world.peek(2).stats().joined; }, 10s));
  for (const std::size_t i : {late, std::size_t{2}}) {  // they are told the verdict, and nothing else of the member
    CHECK(world.state_of(4, i) != MemberState::alive);
    CHECK(world.peek(i).verdicts().is_evicted(world.id(4), Serial{1}));
  }
  CHECK(world.peek(late).verdicts().sum() == world.peek(0).verdicts().sum());

  const SignedCredential spare = sim::next_credential(world, 4);
  sim::hand_out(world, 0, spare);
  CHECK(world.state_of(4, 0) == MemberState::evicted);
  CHECK(world.peek(0).verdicts().is_evicted(world.id(4), spare.credential.serial));
}

// --- copies ---

TEST_CASE("copy: a member of whose generation two processes are known does not rank until it has a later one") {
  ProofLab lab;
  // Of two claims at one coordinate all keep the same: here the one that is held, whose secret the lab has.
  Core copy = lab.member(3).core->whole();
  do {
    copy.session_key[0] = std::byte(static_cast<unsigned char>(copy.session_key[0]) + 1);
  } while (core_digest(encode_core(copy)) < lab.member(3).core->digest());
  std::size_t subject = 4;
  while (subject == 3 || !lab.observes(3, subject)) ++subject;
  lab.tell(2, RumorKind::core, lab.sign(3, copy));
  CHECK(lab.impl.state.verdicts.copies() == 1);
  CHECK(lab.state(3) == MemberState::alive);
  CHECK(lab.reason(Event::Kind::member_cloned) == "two processes signed as one generation");
  CHECK_FALSE(lab.observes(3, subject));
  lab.accuse(3, subject);
  CHECK(lab.state(subject) == MemberState::alive);
  CHECK(lab.member(subject).evidence().witnesses().empty());
  lab.forget();
  lab.pass(1s);
  CHECK(std::any_of(lab.heard.begin(), lab.heard.end(), [](const Heard& h) { return h.carries(RumorKind::proof); }));

  lab.move_on(3, true);
  CHECK(lab.observes(3, subject));
  lab.accuse(3, subject);
  CHECK(lab.member(subject).evidence().witnesses().size() == 1);
}

TEST_CASE("copy: a member that makes ever new copies of itself is heard three times, and then once in ten minutes") {
  ProofLab lab;
  const auto before = lab.counters().signature_checks;
  const auto show = [&](std::uint64_t number) {
    Core core = lab.member(3).core->whole();
    core.at.generation = Generation{core.at.generation.value + 10 + number};
    Core other = core;
    other.session_key[0] ^= std::byte{1};
    const auto proof = prove(RumorKind::core, lab.sign(3, core), lab.sign(3, other), lab.f.person(3).credential_record);
    REQUIRE(proof);
    lab.show(*proof);
  };
  for (std::uint64_t i = 0; i < 20; ++i) show(i);
  CHECK(lab.counters().signature_checks == before + 3 * 3);
  lab.pass(10min);
  show(20);
  show(21);
  CHECK(lab.counters().signature_checks == before + 4 * 3);
}

TEST_CASE("copy: what a keymaster that was copied announces waits for its later generation") {
  sim::World world(3);
  form_cluster(world, 5);
  // Two claims of the keymaster's present generation, by processes of two session keys.
  ByteVector other;
  world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now());
    Core copied = impl.state.self->core->whole();
    copied.session_key[0] ^= std::byte{1};
    copied.at.incarnation = *copied.at.incarnation.next();
    other = sim::sign_core(impl.state, copied);
    return impl.end();
  });
  const Generation before = world.peek(0).stats().generation;
  CHECK(offer(world, 1, RumorKind::core, other) == IntakeResult::accepted);
  CHECK(world.run_until([&] { return world.count(Event::Kind::member_cloned) >= 5; }, 5s));  // everybody is told
  // The keymaster goes on as a later generation, and ranks and announces as before.
  CHECK(world.run_until([&] { return world.peek(0).stats().generation > before; }, 5s));
  CHECK(world.run_until([&] { return world.all_alive(); }, 30s));
  world.run_for(60s);
  CHECK(world.count(Event::Kind::member_evicted) == 0);
  CHECK(world.count(Event::Kind::clone_alarm) == 0);
  for (std::size_t i = 0; i < 5; ++i) {
    CHECK(world.peek(i).verdicts().copies() == 1);
    const bool copied = CoreAccess::impl(world.core(i)).state.table.find(world.id(0))->copied;
    CHECK_FALSE(copied);
  }
  world.act(0, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
  CHECK(world.run_until([&] { return world.peek(4).stats().epoch == Epoch{2}; }, 10s));
}
