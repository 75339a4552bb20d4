// An address that has proven nothing is sent little: whatever comes from there, three bytes for one over all that the
// node answers, and no gossip. The attacker on the path has members' own datagrams, each new to the node, and forges
// their source; the member that lies seals whatever it likes and claims an address that is not its own.
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

const Endpoint kStranger = Endpoint::v4(203, 0, 113, 9, 5555);

struct AmplificationLab : DetectorLab {
  explicit AmplificationLab(std::size_t members = 8) : DetectorLab(quiet(members)) {}

  // What the node sends to `source` because a datagram of `from` came from there.
  struct Answered {
    std::size_t in = 0, out = 0, datagrams = 0;
    std::vector<MessageKind> kinds;
    std::vector<Sequence> sequences;
    std::size_t rumors = 0;
  };
  Answered forge(const Message& message, const Endpoint& source, std::size_t from = 1) {
    Answered answered;
    const ByteVector frame = f.frame(message, from);
    answered.in = frame.size();
    std::vector<ByteVector> sent;
    for (const Output& o : f.node().on_datagram(f.now(), source, frame)) {
      const auto* t = std::get_if<Transmit>(&o);
      if (t == nullptr) continue;
      if (t->to == source) sent.push_back(to_vector(t->datagram));
    }
    for (const ByteVector& datagram : sent) {
      answered.out += datagram.size();
      ++answered.datagrams;
      alignas(8) std::array<std::byte, limits::kDatagram> plain{};
      const auto opened = f.open(datagram, from, plain);
      REQUIRE(opened.has_value());
      Message said;
      REQUIRE(decode_message(*opened, said));
      answered.kinds.push_back(said.kind);
      answered.sequences.push_back(said.sequence);
      answered.rumors += said.rumors.size();
    }
    return answered;
  }
};

Message old_belief(Message m) {
  m.belief.incarnation = Incarnation{0};
  return m;
}

}  // namespace

TEST_CASE("amplification: three bytes for one at most, whatever a datagram under a forged source asks for") {
  AmplificationLab lab;
  // As much as can be to tell: live events of a member, a suspect, gossip in the queue.
  lab.act([](Impl& i) {
    for (int e = 0; e < 8; ++e) i.events.broadcast("x", ByteVector(limits::kEventPayload, std::byte{7}), 60s);
  });
  lab.accuse(lab.observers_of(1).front(), 1, 2);
  std::vector<Message> all;
  for (const MessageKind kind : {MessageKind::ping, MessageKind::ack, MessageKind::nack, MessageKind::want}) {
    all.push_back(lab.blank(kind));
    all.push_back(old_belief(lab.blank(kind)));
  }
  Message wants = lab.blank(MessageKind::want);
  for (std::uint64_t s = 1; s <= 8; ++s) wants.wants.push_back({RumorKind::event, lab.id(0), s});
  all.push_back(wants);
  Message records = lab.blank(MessageKind::want);
  for (std::size_t i = 0; i < 5; ++i) {
    records.wants.push_back({RumorKind::credential, lab.id(i), 0});
    records.wants.push_back({RumorKind::core, lab.id(i), 0});
    records.wants.push_back({RumorKind::body, lab.id(i), 0});
  }
  all.push_back(records);
  Message accusations = lab.blank(MessageKind::want);
  accusations.wants.push_back({RumorKind::accusation, lab.id(1), 0});
  all.push_back(accusations);
  Message announcements = lab.blank(MessageKind::want);
  announcements.wants.push_back({RumorKind::announcement, lab.id(1), 1});
  all.push_back(announcements);
  Message hint = lab.blank(MessageKind::hint);
  hint.peer = lab.id(2);
  all.push_back(hint);
  Message request = lab.blank(MessageKind::epoch_key_request);
  request.epoch = Epoch{1};
  all.push_back(request);
  Message newer = lab.blank(MessageKind::ping);  // states an epoch that this node lacks: its announcement is asked for
  newer.newest_epoch = Epoch{9};
  all.push_back(newer);

  std::size_t answered = 0;
  for (const Message& message : all) {
    CAPTURE(static_cast<int>(message.kind));
    CAPTURE(message.wants.size());
    for (int again = 0; again < 3; ++again) {
      const auto a = lab.forge(message, kStranger);
      CHECK(a.out <= limits::kAmplification * a.in);
      answered += a.datagrams;
    }
  }
  CHECK(answered > 15);
  CHECK(lab.contact(1).proven == lab.f.person(1).endpoint);  // as before
  // Where the member really is it gets all that it asked for.
  CHECK(lab.forge(wants, lab.f.person(1).endpoint).datagrams == 4);
}

TEST_CASE("amplification: a ping under a forged source is answered, without gossip, and proves nothing") {
  AmplificationLab lab;
  lab.act([](Impl& i) { i.events.broadcast("x", as_bytes("y"), 60s); });
  const auto a = lab.forge(lab.blank(MessageKind::ping), kStranger);
  CHECK(a.kinds == std::vector<MessageKind>{MessageKind::ack});
  CHECK(a.rumors == 0);
  CHECK(lab.contact(1).proven == lab.f.person(1).endpoint);
}

TEST_CASE("proven: a claimed address, once it has answered what was sent there") {
  AmplificationLab lab;
  lab.contact(1).proven.reset();
  const Endpoint claimed = lab.f.person(1).endpoint;
  const auto a = lab.forge(lab.blank(MessageKind::ping), claimed);
  CHECK_FALSE(lab.contact(1).proven.has_value());  // a source is easily forged
  CHECK(a.out <= limits::kAmplification * a.in);
  REQUIRE(a.kinds == std::vector<MessageKind>{MessageKind::ack, MessageKind::ping});
  Message ack = lab.blank(MessageKind::ack);
  SUBCASE("it answers") {
    ack.sequence = a.sequences[1];
    lab.forge(ack, claimed);
    CHECK(lab.contact(1).proven == claimed);
    // From then on nothing more is asked of it.
    CHECK(lab.forge(lab.blank(MessageKind::ping), claimed).kinds == std::vector<MessageKind>{MessageKind::ack});
  }
  SUBCASE("somebody guesses") {
    ack.sequence = Sequence{a.sequences[1].value + 1};
    lab.forge(ack, claimed);
    CHECK_FALSE(lab.contact(1).proven.has_value());
  }
  SUBCASE("it answers from an address that it does not claim") {
    ack.sequence = a.sequences[1];
    lab.forge(ack, kStranger);
    CHECK_FALSE(lab.contact(1).proven.has_value());
  }
  SUBCASE("another member answers with the same number") {
    ack.sequence = a.sequences[1];
    lab.forge(ack, claimed, 2);
    CHECK_FALSE(lab.contact(1).proven.has_value());
  }
}

TEST_CASE("proven: not by what a relay brought, whoever answers it from where") {
  AmplificationLab lab;
  lab.answers.erase(2);
  lab.act([&](Impl& i) { CHECK(i.probes.begin(lab.member(2), ProbeKind::last)); });
  const auto asked = lab.said(MessageKind::relay);
  REQUIRE_FALSE(asked.empty());
  lab.contact(2).proven.reset();
  Message ack = lab.blank(MessageKind::ack);
  ack.sequence = asked.front().sequence;
  lab.forge(ack, lab.f.person(2).endpoint, 2);
  CHECK_FALSE(lab.contact(2).proven.has_value());
  CHECK_FALSE(lab.impl.probes.is_running(lab.id(2), ProbeKind::last));  // but an answer it is
}

TEST_CASE("introductions: one that does not fit is left away, and the ping goes") {
  AmplificationLab lab;
  Credential longest = lab.impl.state.self->credential->whole();
  longest.name.assign(kNameMax, 'n');
  longest.zone.assign(kNameMax, 'z');
  longest.roles.clear();
  for (std::size_t i = 0; i < kRolesMax; ++i)
    longest.roles.push_back(std::string(kNameMax - 1, 'r') + std::to_string(i));
  const ByteVector content = encode_credential(longest);
  lab.impl.state.self->credential = HeldCredential(longest, join_record(content, Signature{}));
  lab.contact(2).proven.reset();
  lab.contact(2).introduced_at.reset();
  const auto before = lab.counters().introductions_out;
  lab.answers.clear();
  lab.act([&](Impl& i) { CHECK(i.probes.begin(lab.member(2), ProbeKind::last)); });
  REQUIRE(lab.said(MessageKind::ping, 2).size() == 1);
  CHECK_FALSE(lab.said(MessageKind::ping, 2).front().introduced);
  CHECK(lab.counters().introductions_out == before);
  // At a proven endpoint it goes along.
  lab.f.prove(3);
  lab.contact(3).answered_last_ping = false;
  lab.act([&](Impl& i) { CHECK(i.probes.begin(lab.member(3), ProbeKind::last)); });
  CHECK(lab.said(MessageKind::ping, 3).front().introduced);
}

TEST_CASE("introductions: replays from elsewhere do not use up what the member is owed where it is") {
  AmplificationLab lab;
  Message message = lab.blank(MessageKind::ping);
  // An introduction as the peer would send it, with a short frame behind it that opens no more.
  const Person& peer = lab.f.person(1);
  alignas(8) std::array<std::byte, limits::kDatagram> plain{};
  Introduction introduction;
  introduction.credential = peer.credential_record;
  introduction.core = peer.core_record;
  ByteVector datagram(limits::kDatagram);
  const Bytes sealed =
      seal_long(datagram, encode_introduction(introduction, plain), Nonce192{}, lab.id(0), lab.f.epoch().secrets);
  datagram.resize(sealed.size());
  ByteVector broken = lab.f.frame(message);
  broken.back() ^= std::byte{1};
  datagram.insert(datagram.end(), broken.begin(), broken.end());
  const auto answers_to = [&](const Endpoint& source) {
    std::size_t out = 0;
    for (const Output& o : lab.f.node().on_datagram(lab.f.now(), source, datagram)) {
      if (const auto* t = std::get_if<Transmit>(&o)) out += t->to == source ? 1 : 0;
    }
    return out;
  };
  CHECK(answers_to(kStranger) == 1);
  CHECK(answers_to(kStranger) == 0);
  CHECK(answers_to(peer.endpoint) == 1);
  CHECK(answers_to(peer.endpoint) == 0);
  lab.f.advance(1s);
  CHECK(answers_to(peer.endpoint) == 1);
}
