// A member that leaves the table: nothing that machines held of it stays, and whoever gets its place starts clean.
#include "sim/world/formed.h"
#include "support/labs/detector_lab.h"
#include "support/open_frame.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct ErasureLab : DetectorLab {
  static constexpr std::size_t kGone = 9;  // the last: the others keep their numbers

  ErasureLab() : DetectorLab(kGone + 1) {}

  void event_of(std::size_t origin, std::uint64_t sequence) {
    EventHeader e;
    e.origin = id(origin);
    e.serial = Serial{1};
    e.generation = Generation{1};
    e.sequence = Sequence{sequence};
    e.at = impl.state.wall_now();
    e.ttl = 60s;
    e.name = "e";
    e.payload_digest = event_payload_digest({});
    tell(1, RumorKind::event, signed_by(origin, SignDomain::event, to_vector(encode_event(e))));
  }
  // Everything that a member can have made others keep of it, or has said of others.
  void live_a_life() {
    constexpr std::size_t other = 2;
    hint(kGone, other);
    Message relay = blank(MessageKind::relay);
    relay.peer = id(other);
    relay.sequence = Sequence{7};
    const ByteVector sealed = f.frame(blank(MessageKind::ping), other);
    relay.sealed = sealed;
    say(kGone, relay);
    act([&](Impl& i) { i.probes.begin(member(kGone), ProbeKind::verify); });
    const auto observers = observers_of(kGone);
    for (int i = 0; i < 2; ++i) {  // refuted twice: muted
      accuse(observers[0], kGone);
      move_on(kGone);
    }
    answers.erase(kGone);
    member(kGone).own_events().begin(Sequence{1});
    event_of(kGone, 1);
    event_of(kGone, 4);  // two are missing
    for (std::size_t subject = 1; subject < kGone; ++subject) {
      if (observes(kGone, subject)) accuse(kGone, subject);
    }
    accuse(observers[1], kGone);
    act([&](Impl& i) { i.probes.begin(member(kGone), ProbeKind::verify); });
  }
  void erase(std::size_t who) {
    act([&](Impl& i) { i.erase(member(who)); });
  }
  void readmit() {
    tell(1, RumorKind::credential, f.person(kGone).credential_record);
    tell(1, RumorKind::core, f.person(kGone).core_record);
    tell(1, RumorKind::body, f.person(kGone).body_record);
  }
};

}  // namespace

TEST_CASE("erasure: only the live events of the member remain, and the others are as before") {
  ErasureLab lab;
  lab.live_a_life();
  NodeParts& s = lab.impl.state;
  const NodeId gone = lab.id(ErasureLab::kGone);
  REQUIRE(lab.doubt(ErasureLab::kGone) != nullptr);
  REQUIRE(s.links.find(gone) != Links::kNone);
  REQUIRE(lab.impl.gaps.size() == 2);
  REQUIRE(lab.impl.event_store.size() == 2);
  REQUIRE(lab.impl.probes.is_running(gone, ProbeKind::verify));
  const std::size_t live = s.live;
  lab.forget();
  lab.erase(ErasureLab::kGone);

  CHECK(s.table.find(gone) == nullptr);
  CHECK(s.table.size() == ErasureLab::kGone);
  CHECK(s.live == live - 1);
  CHECK(s.links.find(gone) == Links::kNone);
  CHECK(lab.impl.gaps.size() == 0);
  CHECK(lab.impl.event_store.size() == 2);  // others may still lack them
  CHECK(lab.impl.order.size() == 1);        // a fresh event still waits for the missing ones
  CHECK_FALSE(lab.impl.probes.is_running(gone, ProbeKind::verify));
  CHECK(lab.f.node().snapshot().members.size() == ErasureLab::kGone);
  const std::size_t queued = s.queue.size();
  s.queue.erase_about(gone);
  CHECK(s.queue.size() == queued);
  for (std::size_t i = 0; i < ErasureLab::kGone; ++i) {
    CHECK_FALSE(s.policy->rank_of(lab.id(i), gone, Epoch{1}).has_value());
    for (const Witness& w : lab.member(i).evidence().witnesses()) CHECK(w.accuser != gone);
  }
  lab.pass(EventCursors::kPatience + 1s);
  CHECK(lab.impl.order.size() == 0);
  CHECK(lab.count(Event::Kind::user_event) == 1);
  lab.pass(25s);
  for (std::size_t i = 1; i < ErasureLab::kGone; ++i) CHECK(lab.state(i) == MemberState::alive);
}

TEST_CASE("erasure: a member that comes back, in the same place, is a new one; what was captured does not open") {
  ErasureLab lab;
  constexpr std::size_t kGone = ErasureLab::kGone;
  lab.live_a_life();
  const ByteVector captured = lab.f.frame(lab.blank(MessageKind::want), kGone);
  lab.take(lab.f.node().on_datagram(lab.f.now(), lab.f.person(kGone).endpoint, captured));
  const Member& before = lab.member(kGone);
  const Member::Slot slot = before.slot;
  REQUIRE_FALSE(before.evidence().witnesses().empty());
  REQUIRE_FALSE(lab.impl.transitions.history(before).empty());
  REQUIRE_FALSE(lab.impl.state.muting[before].empty());
  REQUIRE(lab.impl.probes.round_trips(before).samples() > 0);
  REQUIRE(lab.impl.epochs.acked_by(before) == Epoch{1});
  REQUIRE(lab.contact(kGone).proven.has_value());
  lab.erase(kGone);
  lab.readmit();

  const Member& again = lab.member(kGone);
  REQUIRE(again.slot == slot);
  CHECK(again.evidence().witnesses().empty());
  CHECK(lab.doubt(kGone) == nullptr);
  CHECK(lab.impl.transitions.history(again).empty());
  CHECK(lab.impl.state.muting[again].empty());
  CHECK(lab.impl.probes.round_trips(again).samples() == 0);
  CHECK(lab.impl.epochs.acked_by(again) == Epoch{});
  CHECK_FALSE(lab.impl.state.contacts[again].proven.has_value());
  CHECK(lab.impl.state.contacts[again].last_heard == Instant{});

  const auto replayed = [&] { return lab.counters().dropped[static_cast<std::size_t>(DropReason::replayed)]; };
  const std::uint64_t so_far = replayed();
  lab.take(lab.f.node().on_datagram(lab.f.now(), lab.f.person(kGone).endpoint, captured));
  CHECK(replayed() == so_far + 1);
  lab.answers.insert(kGone);
  lab.say(kGone, lab.blank(MessageKind::want));
  CHECK(lab.impl.state.contacts[again].last_heard == lab.f.now());
  lab.pass(30s);
  CHECK(lab.state(kGone) == MemberState::alive);
}

TEST_CASE("erasure: amid whatever goes on; whoever lives is met again") {
  constexpr std::size_t kNodes = 10;
  sim::World world(51);
  sim::start_formed(world, kNodes);
  world.set_loss(50'000);
  Drbg rng(ByteArray<32>{}, "erasure test");
  for (int step = 0; step < 400; ++step) {
    world.run_for(50ms);
    if (step == 200) world.crash(kNodes - 1);
    const auto reader = static_cast<std::size_t>(rng.below(kNodes - 1));
    const auto subject = static_cast<std::size_t>(rng.below(kNodes));
    if (reader == subject) continue;
    world.act(reader, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      if (Member* const member = impl.state.table.find(world.id(subject))) impl.erase(*member);
      return impl.end();
    });
  }
  CHECK(world.run_until(
      [&] {
        for (std::size_t i = 0; i < kNodes - 1; ++i) {
          if (!world.all_see(MemberState::alive, i)) return false;
        }
        return true;
      },
      120s));
}

TEST_CASE("erasure: after more members than marks are kept of, a new session key comes with a later generation") {
  DetectorLab lab(3);
  Links& links = lab.impl.state.links;
  Drbg rng(ByteArray<32>{}, "the gone");
  ByteVector frame(limits::kDatagram), plain(limits::kDatagram);
  for (std::size_t n = 0; n <= kGravesMax; ++n) {
    NodeId id;
    rng.fill(id);
    Links gone(lab.f.cluster(), id, SessionKey::generate(rng));
    const auto to = gone.put(lab.id(0), links.session_key());
    const auto handle = links.put(id, gone.session_key());
    const auto sealed = gone.seal(to, lab.f.epoch(), ByteVector(8), frame);
    REQUIRE(open_frame(links, lab.f.ring(), sealed, plain));
    links.remove(handle);
  }
  REQUIRE(links.needs_new_session_key());
  lab.f.advance(1s);
  lab.f.node().on_timer(lab.f.now());
  CHECK_FALSE(links.needs_new_session_key());
  CHECK(lab.impl.self.awaits_generation());  // two keys in one generation would be the proof of a copy
}
