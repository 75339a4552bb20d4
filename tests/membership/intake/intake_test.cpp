// What a node believes, rumor by rumor: only what its owner, or an entitled accuser, has signed, about exactly the
// claim that is held. An authenticated peer that lies is the attacker here.
#include "membership/parts/limits/budgets.h"
#include "node/core/receiver.h"
#include "support/labs/fixture.h"

#include <doctest/doctest.h>
#include <algorithm>
#include <map>

using namespace quorumor;
using quorumor::bench::Fixture;
using quorumor::bench::Person;

namespace {

struct IntakeLab {
  Fixture f{4};

  const NodeId& id(std::size_t i) const { return f.person(i).credential.credential.id; }
  // One rumor in a frame of the peer; the outputs are thrown away.
  void tell(RumorKind kind, const ByteVector& bytes) {
    Message m = f.blank(MessageKind::want);
    m.rumors.push_back({kind, bytes, {}});
    f.node().on_datagram(f.now(), f.peer().endpoint, f.frame(m));
  }
  void make_alive(std::size_t i) { tell(RumorKind::core, f.person(i).core_record); }
  MemberView member(const NodeId& id) {
    MemberView out;
    f.node().for_each_member([&](const MemberView& m) {
      if (m.id == id) out = m;
    });
    return out;
  }
  MemberState state(std::size_t i) { return member(id(i)).state; }
  Counters counters() { return f.node().stats().counters; }

  Core core_of(const Person& p, std::uint64_t incarnation) {
    Core core = decode_core(Bytes(p.core_record).first(limits::kCoreContent)).value();
    core.at.incarnation = Incarnation{incarnation};
    return core;
  }
  ByteVector signed_core(const Core& core, const Person& by) {
    const auto content = encode_core(core);
    return join_record(content, by.identity.sign(SignDomain::core, f.cluster(), content));
  }
  ByteVector accusation(const Person& by, const NodeId& accuser, const NodeId& subject, Generation generation,
                        Incarnation incarnation) {
    Accusation a;
    a.accuser = accuser;
    a.serial = Serial{1};
    a.generation = Generation{1};
    a.epochs = {Epoch{1}};
    a.subjects = {{subject, generation, incarnation}};
    const ByteVector content = encode_accusation(a);
    return join_record(content, by.identity.sign(SignDomain::accusation, f.cluster(), content));
  }
  ByteVector accuse(std::size_t accuser, std::size_t subject, std::uint64_t incarnation = 1) {
    return accusation(f.person(accuser), id(accuser), id(subject), Generation{1}, Incarnation{incarnation});
  }
};

}  // namespace

TEST_CASE("a newer core is believed if its owner signed it, and not otherwise") {
  IntakeLab lab;
  lab.make_alive(2);
  const Core newer = lab.core_of(lab.f.person(2), 5);
  lab.tell(RumorKind::core, lab.signed_core(newer, lab.f.person(3)));  // somebody else's signature
  CHECK(lab.member(lab.id(2)).at.incarnation == Incarnation{1});
  CHECK(lab.counters().rumors_bad_signature == 1);
  lab.tell(RumorKind::core, lab.signed_core(newer, lab.f.person(2)));
  CHECK(lab.member(lab.id(2)).at.incarnation == Incarnation{5});
  lab.tell(RumorKind::core, lab.signed_core(lab.core_of(lab.f.person(2), 4), lab.f.person(2)));  // older again
  CHECK(lab.member(lab.id(2)).at.incarnation == Incarnation{5});
}

TEST_CASE("nobody else can say that a member leaves") {
  IntakeLab lab;
  lab.make_alive(2);
  Core leaving = lab.core_of(lab.f.person(2), 2);
  leaving.leaving = true;
  lab.tell(RumorKind::core, lab.signed_core(leaving, lab.f.person(3)));
  CHECK(lab.state(2) == MemberState::alive);
  lab.tell(RumorKind::core, lab.signed_core(leaving, lab.f.person(2)));
  CHECK(lab.state(2) == MemberState::left);
}

TEST_CASE("what is known costs no signature check") {
  IntakeLab lab;
  lab.make_alive(2);
  const auto checks = lab.counters().signature_checks;
  for (int i = 0; i < 10; ++i) lab.make_alive(2);
  lab.tell(RumorKind::credential, lab.f.person(2).credential_record);
  CHECK(lab.counters().signature_checks == checks);
}

TEST_CASE("an accusation counts if its accuser signed it") {
  IntakeLab lab;
  lab.make_alive(2);
  lab.make_alive(3);
  lab.tell(RumorKind::accusation, lab.accusation(lab.f.person(4), lab.id(3), lab.id(2), Generation{1}, Incarnation{1}));
  CHECK(lab.state(2) == MemberState::alive);
  CHECK(lab.counters().rumors_bad_signature == 1);
  lab.tell(RumorKind::accusation, lab.accuse(3, 2));
  CHECK(lab.state(2) == MemberState::suspect);
}

TEST_CASE("an accusation of another incarnation or generation than the one that is held counts for nothing") {
  IntakeLab lab;
  lab.make_alive(2);
  lab.make_alive(3);
  lab.tell(RumorKind::accusation, lab.accuse(3, 2, 0));
  lab.tell(RumorKind::accusation, lab.accuse(3, 2, 2));
  lab.tell(RumorKind::accusation, lab.accusation(lab.f.person(3), lab.id(3), lab.id(2), Generation{2}, Incarnation{1}));
  CHECK(lab.state(2) == MemberState::alive);
  lab.tell(RumorKind::accusation, lab.accuse(3, 2, 1));
  CHECK(lab.state(2) == MemberState::suspect);
}

TEST_CASE("a suspect's newer core clears it, and its old accusations with it") {
  IntakeLab lab;
  lab.make_alive(2);
  lab.make_alive(3);
  lab.tell(RumorKind::accusation, lab.accuse(3, 2));
  REQUIRE(lab.state(2) == MemberState::suspect);
  lab.tell(RumorKind::core, lab.signed_core(lab.core_of(lab.f.person(2), 2), lab.f.person(2)));
  CHECK(lab.state(2) == MemberState::alive);
  lab.tell(RumorKind::accusation, lab.accuse(3, 2));  // replayed: of the incarnation that was refuted
  CHECK(lab.state(2) == MemberState::alive);
}

TEST_CASE("an accused node refutes at once, under the next incarnation, at most once a second") {
  IntakeLab lab;
  lab.make_alive(3);
  lab.make_alive(4);
  const Generation own{1 << 20};
  const auto accuse_node = [&](std::size_t by, std::uint64_t incarnation, bool genuine = true) {
    lab.tell(RumorKind::accusation, lab.accusation(lab.f.person(genuine ? by : 2), lab.id(by), lab.f.node().id(), own,
                                                   Incarnation{incarnation}));
    return lab.f.node().stats().incarnation.value;
  };
  CHECK(accuse_node(3, 1, false) == 1);
  CHECK(accuse_node(3, 7) == 1);  // not the current one
  CHECK(accuse_node(3, 1) == 2);
  CHECK(accuse_node(4, 2) == 2);  // within the second
  lab.f.advance(1100ms);
  lab.f.node().on_timer(lab.f.now());  // it was owed
  CHECK(lab.f.node().stats().incarnation.value == 3);
  CHECK(lab.counters().refutations == 2);
}

TEST_CASE("a credential that our authority did not sign brings nobody in") {
  IntakeLab lab;
  std::size_t before = 0, after = 0;
  lab.f.node().for_each_member([&](const MemberView&) { ++before; });
  Credential c = lab.f.person(2).credential.credential;
  c.id[3] ^= std::byte{1};
  const SignedCredential own_made = issue_credential(lab.f.person(3).identity, lab.f.cluster(), c);
  lab.tell(RumorKind::credential, join_record(own_made.content, own_made.signature));
  lab.f.node().for_each_member([&](const MemberView&) { ++after; });
  CHECK(after == before);
  CHECK(lab.counters().rumors_bad_signature == 1);
}

TEST_CASE("a body is believed if the core that is held has its digest") {
  IntakeLab lab;
  lab.make_alive(2);
  Body other;
  other.id = lab.id(2);
  other.endpoints = {Endpoint::v4(192, 0, 2, 66, 1)};
  lab.tell(RumorKind::body, encode_body(other));
  REQUIRE(lab.member(lab.id(2)).endpoints != nullptr);
  CHECK(lab.member(lab.id(2)).endpoints->front() == lab.f.person(2).endpoint);
  Core moved = lab.core_of(lab.f.person(2), 2);
  moved.body_digest = body_digest(encode_body(other));
  lab.tell(RumorKind::core, lab.signed_core(moved, lab.f.person(2)));
  CHECK(lab.member(lab.id(2)).endpoints == nullptr);  // the old body is no longer what its owner says
  lab.tell(RumorKind::body, encode_body(other));
  REQUIRE(lab.member(lab.id(2)).endpoints != nullptr);
  CHECK(lab.member(lab.id(2)).endpoints->front() == other.endpoints.front());
}

TEST_CASE("two signed stories at one coordinate are counted, and every node keeps the same one of them") {
  for (const bool swapped : {false, true}) {
    IntakeLab lab;
    Core one = lab.core_of(lab.f.person(2), 2), two = one;
    two.next_event = Sequence{9};
    lab.tell(RumorKind::core, lab.signed_core(swapped ? two : one, lab.f.person(2)));
    lab.tell(RumorKind::core, lab.signed_core(swapped ? one : two, lab.f.person(2)));
    CHECK(lab.counters().conflicts == 1);
    const Digest lesser = std::min(core_digest(encode_core(one)), core_digest(encode_core(two)));
    for (const SnapshotRecord& r : lab.f.node().snapshot().members) {
      const Core held = decode_core(Bytes(r.core).first(limits::kCoreContent)).value();
      if (held.id == lab.id(2)) CHECK(core_digest(encode_core(held)) == lesser);
    }
  }
}

TEST_CASE("to an endpoint that nobody has proven goes little, seldom, and no gossip") {
  IntakeLab lab;
  Fixture& f = lab.f;
  f.node().start(f.now());
  // The peer speaks from an address that it does not claim, so nothing that it claims is proven.
  const Endpoint elsewhere = Endpoint::v4(198, 51, 100, 7, 4000);
  Message news = f.blank(MessageKind::want);
  for (std::size_t i = 1; i < 5; ++i) news.rumors.push_back({RumorKind::core, f.person(i).core_record, {}});
  f.node().on_datagram(f.now(), elsewhere, f.frame(news));
  // A suspect: pings to it would like to carry the accusation, and must leave it out.
  Message accused = f.blank(MessageKind::want);
  const ByteVector accusation = lab.accuse(3, 2);
  accused.rumors.push_back({RumorKind::accusation, accusation, {}});
  f.node().on_datagram(f.now(), elsewhere, f.frame(accused));
  REQUIRE(lab.state(2) == MemberState::suspect);
  std::size_t sent = 0;
  std::map<Endpoint, std::vector<Instant>> introductions;
  const Instant end = f.now() + 60s;
  while (f.now() < end) {
    f.advance(10ms);
    for (const Output& o : f.node().on_timer(f.now())) {
      const auto* t = std::get_if<Transmit>(&o);
      if (t == nullptr) continue;
      ++sent;
      const bool introduces = t->datagram.front() == kLongType;
      CHECK(t->datagram.size() <= (introduces ? limits::kUnprovenIntroduction : limits::kUnprovenPing));
      if (introduces) introductions[t->to].push_back(f.now());
    }
  }
  CHECK(sent > 10);
  CHECK(introductions.size() >= 3);
  for (const auto& [to, times] : introductions) {
    for (std::size_t i = 1; i < times.size(); ++i) CHECK(times[i] - times[i - 1] >= 10s);
  }
}

// --- what one datagram may cost -------------------------------------------------------------------------------------

namespace {

struct ForgeryLab : IntakeLab {
  ForgeryLab() {
    for (std::size_t i = 1; i < 6; ++i) make_alive(i);
  }
  // The next core of somebody, signed by somebody else.
  ByteVector forged(std::size_t of) { return signed_core(core_of(f.person(of), 9), f.person(1)); }
  ByteVector introduction(const ByteVector& credential, const ByteVector& core) {
    alignas(8) std::array<std::byte, limits::kDatagram> plain{};
    Introduction i;
    i.credential = credential;
    i.core = core;
    ByteVector out(limits::kDatagram);
    out.resize(seal_long(out, encode_introduction(i, plain), Nonce192{}, f.node().id(), f.epoch().secrets).size());
    return out;
  }
  std::uint64_t checks_of(ByteVector front, const ByteVector& frame) {
    front.insert(front.end(), frame.begin(), frame.end());
    REQUIRE(front.size() <= limits::kDatagram);
    const Counters before = counters();
    f.node().on_datagram(f.now(), f.peer().endpoint, front);
    const Counters after = counters();
    CHECK(after.messages_in != before.messages_in);  // it was read to its end
    return after.signature_checks - before.signature_checks;
  }
};

}  // namespace

TEST_CASE("of one datagram one forged signature is looked at, in whichever of its parts it stands") {
  ForgeryLab lab;
  const ByteVector core = lab.forged(2), other = lab.forged(3), third = lab.forged(4);
  Message inner = lab.f.blank(MessageKind::ping);
  inner.rumors.push_back({RumorKind::core, other, {}});
  const ByteVector sealed = lab.f.frame(inner, 3);
  Message carrier = lab.f.blank(MessageKind::relayed);
  carrier.peer = lab.id(3);
  carrier.sealed = sealed;
  SUBCASE("a message, and a frame that it carries") {
    carrier.rumors.push_back({RumorKind::core, third, {}});
    CHECK(lab.checks_of({}, lab.f.frame(carrier)) == 1);
  }
  SUBCASE("an introduction, and a carried frame") {
    const ByteVector front = lab.introduction(lab.f.person(2).credential_record, core);
    CHECK(lab.checks_of(front, lab.f.frame(carrier)) == 1);
  }
  SUBCASE("both records of an introduction, and a message") {
    ByteVector credential = lab.f.person(2).credential_record;
    credential.back() ^= std::byte{1};
    credential[1 + 16 + 32] = std::byte{2};  // a serial that is not held
    Message m = lab.f.blank(MessageKind::ping);
    m.rumors.push_back({RumorKind::core, third, {}});
    CHECK(lab.checks_of(lab.introduction(credential, core), lab.f.frame(m)) == 1);
  }
  Message next = lab.f.blank(MessageKind::ping);
  next.rumors.push_back({RumorKind::core, third, {}});
  CHECK(lab.checks_of({}, lab.f.frame(next)) == 1);  // another datagram
}

TEST_CASE("a peer that has told five forgeries is believed nothing for ten seconds, and others are as before") {
  ForgeryLab lab;
  const ByteVector forged = lab.forged(2);
  Message m = lab.f.blank(MessageKind::ping);
  m.rumors.push_back({RumorKind::core, forged, {}});
  for (std::uint32_t i = 0; i < budgets::kForgeries.burst(); ++i) CHECK(lab.checks_of({}, lab.f.frame(m)) == 1);
  for (int i = 0; i < 100; ++i) CHECK(lab.checks_of({}, lab.f.frame(m)) == 0);
  CHECK(lab.checks_of({}, lab.f.frame(m, 3)) == 1);
  lab.f.advance(10s);
  CHECK(lab.checks_of({}, lab.f.frame(m)) == 1);
  CHECK(lab.checks_of({}, lab.f.frame(m)) == 0);
}

TEST_CASE("forged introductions cost a bounded number of signature checks, and keep no sound one out") {
  ForgeryLab lab;
  const ByteVector forged = lab.forged(2);
  std::vector<ByteVector> sound;  // of members that have a newer claim, each from a network of its own
  for (std::size_t i = 3; i < 6; ++i) {
    const Person& who = lab.f.person(i);
    sound.push_back(lab.introduction(who.credential_record, lab.signed_core(lab.core_of(who, 5), who)));
  }
  const std::uint64_t before = lab.counters().signature_checks;
  const ByteVector flood = lab.introduction(lab.f.person(2).credential_record, forged);
  const auto offer = [&](const ByteVector& introduction, std::uint8_t network) {
    lab.f.node().on_datagram(lab.f.now(), Endpoint::v4(10, 77, network, 1, 7947), introduction);
  };
  for (int i = 0; i < 5000; ++i) offer(flood, 1);
  const std::uint32_t burst = Receiver::kIntroductions.one.burst() - Receiver::kIntroductionMost + 1;
  CHECK(lab.counters().signature_checks - before == burst);
  CHECK(dropped(lab.f.node().stats(), DropReason::over_limit) == 5000 - burst);
  for (std::uint8_t i = 0; i < 3; ++i) {
    offer(sound[i], static_cast<std::uint8_t>(2 + i));
    CHECK(lab.counters().signature_checks - before == burst + i + 1);
  }
  // What is held needs no check: it is taken whatever comes from its network.
  const auto introduced = lab.counters().introductions_in;
  offer(sound[0], 1);
  CHECK(lab.counters().introductions_in == introduced + 1);
  CHECK(dropped(lab.f.node().stats(), DropReason::over_limit) == 5000 - burst);
}

TEST_CASE("a peer's frames above its budget are not decoded, and another peer's are") {
  ForgeryLab lab;
  const Message news = lab.f.blank(MessageKind::want);  // asks for nothing
  // With timers, because a node that was paused takes its backlog.
  const auto run_for = [&](Duration time) {
    for (; time > 0s; time -= 20ms) {
      lab.f.advance(20ms);
      lab.f.node().on_timer(lab.f.now());
    }
  };
  run_for(10s);  // no frame of the set-up counts any more
  const auto read = [&](std::size_t from, std::uint32_t frames) {
    const auto before = messages_in(lab.f.node().stats());
    for (std::uint32_t i = 0; i < frames; ++i) {
      lab.f.node().on_datagram(lab.f.now(), lab.f.peer().endpoint, lab.f.frame(news, from));
    }
    return messages_in(lab.f.node().stats()) - before;
  };
  const std::uint32_t burst = budgets::kFrames.burst();
  CHECK(read(1, burst + 100) == burst);
  CHECK(dropped(lab.f.node().stats(), DropReason::over_limit) == 100);
  CHECK(read(3, 10) == 10);
  run_for(1s);
  CHECK(read(1, burst) == 200);
}

TEST_CASE("a credential or an endorsement whose key is none ends its datagram like any forgery") {
  ForgeryLab lab;
  std::vector<ByteVector> records;
  RumorKind kind = RumorKind::credential;
  SUBCASE("credentials") {
    for (std::size_t i = 0; i < 4; ++i) {
      ByteVector record = lab.f.person(2).credential_record;
      record[1] ^= static_cast<std::byte>(i + 1);  // somebody's whom nobody knows
      std::fill_n(record.begin() + 1 + 16, 32, std::byte{0xff});
      records.push_back(record);
    }
  }
  SUBCASE("endorsements") {
    kind = RumorKind::endorsement;
    const ByteVector sound = encode_endorsement({lab.f.person(2).identity.public_key(), wall_from_seconds(1)});
    for (std::size_t i = 0; i < 6; ++i) {
      ByteVector content = sound;
      std::fill_n(content.begin() + 1, 32, std::byte{0xff});
      content[1] = static_cast<std::byte>(i);
      records.push_back(join_record(content, Signature{}));
    }
  }
  Message m = lab.f.blank(MessageKind::ping);
  for (const ByteVector& record : records) m.rumors.push_back({kind, record, {}});
  const auto before = lab.counters().rumors_refused;
  CHECK(lab.checks_of({}, lab.f.frame(m)) == 1);
  CHECK(lab.counters().rumors_refused == before + 1);
}
