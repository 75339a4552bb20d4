// Sessions, with the test at the other end: who may say what, and when.
#include "membership/parts/limits/budgets.h"
#include "services/sync/reconciliation.h"
#include "support/labs/stream_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

StreamMessage shown_revocation(const ByteVector& record) {
  StreamMessage out;
  out.kind = StreamKind::rumors;
  out.rumors.push_back({RumorKind::revocation, record, {}});
  return out;
}

}  // namespace

TEST_CASE("a sync takes turns: hellos, the server's part, the client's, and so on until it is over") {
  StreamLab lab(140);
  lab.accept();
  lab.greet();
  CHECK(lab.heard_of(StreamKind::tree));
  CHECK(lab.heard_of(StreamKind::done));
  lab.say(StreamKind::rumors);
  CHECK_FALSE(lab.closed);
  lab.say(StreamKind::done);
  CHECK(lab.heard_of(StreamKind::over));
  CHECK(lab.closed);
  CHECK(lab.counters().syncs == 1);

  lab.dial(Sessions::Purpose::sync);
  CHECK(lab.told == std::vector{StreamKind::hello});
  lab.greet();
  lab.say(StreamKind::rumors);
  CHECK(lab.told.size() == 1);
  lab.say(StreamKind::done);
  CHECK(lab.heard_of(StreamKind::over));
  CHECK(lab.closed);
  CHECK(lab.counters().syncs == 2);
}

TEST_CASE("a join on which nothing moves for two seconds gets a second connection beside it, and never a third") {
  StreamLab lab(140);
  const auto dials_again = [&](Sessions::Purpose purpose) {
    bool out = false;
    lab.act([&](Impl& i) { out = i.sessions.dial(lab.f.person(StreamLab::kPeer).endpoint, purpose); });
    return out;
  };
  lab.dial(Sessions::Purpose::join);
  lab.greet();
  lab.pass(1900ms);
  lab.say(StreamKind::rumors);  // it moves
  lab.pass(1900ms);
  CHECK_FALSE(dials_again(Sessions::Purpose::join));
  lab.pass(100ms);
  CHECK_FALSE(dials_again(Sessions::Purpose::sync));
  CHECK(dials_again(Sessions::Purpose::join));
  lab.pass(2s);
  CHECK_FALSE(dials_again(Sessions::Purpose::join));
}

TEST_CASE("a client that tells its part before the server has told its own is refused") {
  StreamLab lab(140);
  lab.drains = false;
  lab.accept();
  lab.greet(StreamLab::Greeting::wants_all);
  REQUIRE(lab.heard_of(StreamKind::rumors));
  REQUIRE_FALSE(lab.heard_of(StreamKind::done));
  lab.say(StreamKind::rumors);
  CHECK(lab.closed);
  CHECK(lab.counters().streams_refused == 1);
}

TEST_CASE("a server that has shown a client why it is out can only refuse it then") {
  StreamLab lab(4);
  lab.dial(Sessions::Purpose::sync);
  const ByteVector record(200);  // it proves nothing, and changes nothing
  lab.say_first(shown_revocation(record));
  CHECK_FALSE(lab.closed);
  lab.greet();
  CHECK(lab.closed);
  CHECK(lab.counters().syncs == 0);
}

TEST_CASE("a peer whose records are forged is refused after some: a stream costs no more than milliseconds") {
  StreamLab lab(4);
  lab.accept();
  lab.greet();
  const auto before = lab.counters().signature_checks;
  for (std::uint64_t chunk = 0; chunk < 4 && !lab.closed; ++chunk) {
    std::vector<ByteVector> cores;
    for (std::uint64_t i = 1; i <= 100; ++i) {
      Core core = lab.member(3).core->whole();
      core.at.incarnation = Incarnation{1 + 100 * chunk + i};
      cores.push_back(lab.signed_by(StreamLab::kPeer, SignDomain::core, to_vector(encode_core(core))));
    }
    StreamMessage message;
    message.kind = StreamKind::rumors;
    for (const ByteVector& core : cores) message.rumors.push_back({RumorKind::core, core, {}});
    lab.say(message);
  }
  CHECK(lab.closed);
  CHECK(lab.counters().signature_checks - before == Sessions::kForgedMost + 1);
  const NodeParts& own = lab.impl.state;
  CHECK_FALSE(own.quotas.allows(own.now, lab.member(StreamLab::kPeer), Channel::forgeries));  // and its reputation
}

TEST_CASE("records that name a former key, and do not verify, are dropped unread after some; the rest counts") {
  StreamLab lab(5);
  lab.accept();
  lab.greet();
  const auto before = lab.counters().signature_checks;
  const auto accuse = [&](Serial serial, std::size_t signer, std::uint64_t from, std::uint64_t count) {
    const Coordinate& at = lab.member(4).core->core.at;
    Accusation a;
    a.accuser = lab.StreamLab::DetectorLab::id(3);
    a.serial = serial;
    a.epochs = {Epoch{1}};
    a.subjects = {{lab.StreamLab::DetectorLab::id(4), at.generation, at.incarnation}};
    std::vector<ByteVector> records;
    for (std::uint64_t i = from; i < from + count; ++i) {
      a.generation = Generation{i};
      records.push_back(lab.signed_by(signer, SignDomain::accusation, encode_accusation(a)));
    }
    StreamMessage message;
    message.kind = StreamKind::rumors;
    for (const ByteVector& record : records) message.rumors.push_back({RumorKind::accusation, record, {}});
    lab.say(message);
  };
  for (std::uint64_t chunk = 0; chunk < 6; ++chunk) accuse(Serial{0}, StreamLab::kPeer, 1 + 100 * chunk, 100);
  CHECK_FALSE(lab.closed);
  CHECK(lab.counters().signature_checks - before == Sessions::kForgedMost);
  CHECK(lab.member(4).evidence().witnesses().empty());
  accuse(Serial{1}, 3, 1, 1);
  CHECK(lab.member(4).evidence().witnesses().size() == 1);
}

TEST_CASE("a peer gives its ring once: each costs checks") {
  StreamLab lab(4);
  lab.accept();
  lab.greet();
  lab.say(StreamKind::ring);
  REQUIRE_FALSE(lab.closed);
  lab.say(StreamKind::ring);
  CHECK(lab.closed);
  CHECK(lab.refusal == Refusal::malformed);
}

TEST_CASE("a peer that shows another tree in each turn, or one without end, is refused after some") {
  StreamLab lab(140);
  std::uint64_t lies = 0;
  const auto lie = [&](std::size_t branches) {
    StreamMessage message;
    message.kind = StreamKind::tree;
    message.tree.branches.resize(branches, {0, 0, 2, 0});
    for (std::size_t i = 0; i < 256 * branches; ++i) message.tree.digests.push_back(++lies);
    lab.say(message);
  };
  lab.accept();
  lab.greet();
  std::size_t turns = 0;
  for (; !lab.closed; ++turns) {
    REQUIRE(turns <= Sessions::kTurnsMost);
    lie(1);
    if (!lab.closed) lab.say(StreamKind::done);
  }
  CHECK(turns > 2);
  CHECK(lab.refusal == Refusal::malformed);

  lab.accept();
  lab.greet();
  for (lies = 0; !lab.closed;) {
    REQUIRE(lies <= 2 * Reconciliation::kDescribedMost);
    lie(8);
  }
  CHECK(lab.refusal == Refusal::malformed);
}

TEST_CASE("what depends on a missing record waits for it, by a stream as by a datagram") {
  StreamLab lab(4);
  lab.accept();
  lab.greet();
  Core core = lab.member(3).core->whole();
  core.at.serial = Serial{2};  // under a credential that has not come yet
  const ByteVector record = lab.signed_by(3, SignDomain::core, to_vector(encode_core(core)));
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors.push_back({RumorKind::core, record, {}});
  lab.say(message);
  CHECK_FALSE(lab.closed);
  CHECK(lab.impl.frames.waiting() == 1);
}

TEST_CASE("a member has two inbound streams: another one takes the place of its oldest") {
  StreamLab lab(4);
  std::vector<StreamId> opened;
  for (int i = 0; i < 4; ++i) {
    lab.accept();
    lab.greet();
    opened.push_back(lab.id);
    CHECK_FALSE(lab.closed);
  }
  CHECK(lab.ended == std::vector{opened[0], opened[1]});
}

TEST_CASE("without a place, a sync is refused until another has stalled, and a probe is answered") {
  StreamLab lab(4);
  lab.impl.state.config.streams_max = 7;  // one session, and room for own dials
  const auto open = [&lab](StreamLab::Greeting greeting = StreamLab::Greeting::sync) {
    lab.accept();
    lab.greet(greeting);
    return lab.id;
  };
  const StreamId oldest = open();
  open();
  CHECK(lab.refusal == Refusal::busy);
  open(StreamLab::Greeting::probe);
  CHECK(lab.heard_of(StreamKind::rumors));
  CHECK(lab.closed);
  lab.pass(lab.impl.state.config.stream_deadline);
  open();
  CHECK(lab.ended.back() == oldest);
}

TEST_CASE("a member begins as many syncs as its budget allows, and its probes are answered all the same") {
  StreamLab lab(4);
  const auto sync = [&lab] {
    lab.accept();
    lab.greet();
    if (!lab.closed) lab.say(StreamKind::done);
    return !lab.refusal;
  };
  for (std::uint32_t i = 0; i < budgets::kSyncs.burst(); ++i) CHECK(sync());
  CHECK_FALSE(sync());
  CHECK(lab.refusal == Refusal::busy);
  lab.accept();
  lab.greet(StreamLab::Greeting::probe);
  CHECK_FALSE(lab.refusal);
  lab.pass(2s);
  CHECK(sync());
  CHECK_FALSE(sync());
}

TEST_CASE("a node that wishes for a sync every second stays within its peer's budget") {
  sim::World world(1);
  form_cluster(world, 2);
  for (int wishes = 0; wishes < 40; ++wishes) {
    world.act(1, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      impl.state.effects.post(SyncWished{world.id(0)});
      return impl.end();
    });
    world.run_for(1s);
  }
  const NodeParts& peer = CoreAccess::impl(world.peek(0)).state;
  CHECK(peer.counters.syncs >= 20);
  CHECK(peer.quotas.refused()[static_cast<std::size_t>(Channel::syncs)] == 0);
}
