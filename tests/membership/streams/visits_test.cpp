// Visits between a real visitor and a real core.
#include "membership/streams/visitor.h"
#include "support/labs/detector_lab.h"
#include "wire/first_frame.h"

#include <optional>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct VisitLab : DetectorLab {
  static constexpr ByteArray<32> kExporter{std::byte{7}};
  const Endpoint outside = Endpoint::v4(198, 51, 100, 9, 40000);
  StreamId stream = kInboundStream;
  ByteVector seed_said;

  explicit VisitLab(std::size_t members = 4) : DetectorLab(quiet(members)) {}

  Bundle bundle_of(std::size_t person) const {
    return {.authority = impl.state.authorities.root(), .label = "bench", .credential = f.person(person).credential};
  }
  VisitAnswer visit(std::size_t person) { return visit(bundle_of(person), f.person(person).identity); }
  VisitAnswer visit(const Bundle& bundle, const SigningKey& key) {
    Visitor visitor(bundle, key, impl.state.wall_now());
    const ByteVector hello = visitor.on_connected(kExporter);
    f.node().on_stream(f.now(), ++stream, {StreamEvent::Kind::connected, outside, kExporter, {}});
    seed_said.clear();
    for (const Output& output : f.node().on_stream(f.now(), stream, {StreamEvent::Kind::data, {}, {}, hello})) {
      const auto* const request = std::get_if<StreamRequest>(&output);
      if (request != nullptr) seed_said.insert(seed_said.end(), request->bytes.begin(), request->bytes.end());
    }
    visitor.on_data(seed_said);
    return visitor.answer();
  }
  // Person 2 reads these bytes instead of the seed's.
  VisitAnswer read(Bytes bytes, const ByteArray<32>& exporter = kExporter, Duration clock_ahead = 0s) const {
    const Bundle bundle = bundle_of(2);
    const WallTime now = impl.state.wall_now() + std::chrono::duration_cast<std::chrono::seconds>(clock_ahead);
    Visitor visitor(bundle, f.person(2).identity, now);
    visitor.on_connected(exporter);
    visitor.on_data(bytes);
    return visitor.answer();
  }
  // The reply, or nothing.
  ByteVector echo(const Echo& request, std::size_t size = kEchoLeast) {
    ByteVector datagram(size);
    encode_echo(request, datagram);
    const auto outputs = f.node().on_datagram(f.now(), outside, datagram);
    if (outputs.empty()) return {};
    REQUIRE(outputs.size() == 1);
    CHECK(std::get<Transmit>(outputs.front()).to == outside);
    return to_vector(std::get<Transmit>(outputs.front()).datagram);
  }
  bool is_echoed(const VisitToken& token) { return !echo({token, std::nullopt}).empty(); }
};

}  // namespace

TEST_CASE("a visitor gets a ticket and echoes of the same size, and leaves no trace") {
  VisitLab lab;
  lab.impl.erase(lab.member(2));
  const VisitAnswer answer = lab.visit(2);
  REQUIRE(answer.kind == VisitAnswer::Kind::ticket);
  CHECK(answer.seed == "p0");
  CHECK(answer.ticket.observed == lab.outside);
  for (const std::size_t size : {kEchoLeast, std::size_t{501}, limits::kDatagram}) {
    const ByteVector reply = lab.echo({answer.ticket.token, std::nullopt}, size);
    CHECK(reply.size() == size);
    CHECK(decode_echo(reply) == Echo{answer.ticket.token, lab.outside});
  }
  CHECK(lab.impl.state.table.find(lab.id(2)) == nullptr);
  CHECK(lab.impl.connections.size() == 0);
}

TEST_CASE("only a request with a live token is echoed") {
  VisitLab lab;
  const VisitToken first = lab.visit(2).ticket.token;
  CHECK_FALSE(lab.is_echoed({}));
  CHECK(lab.echo({first, lab.outside}).empty());  // a reply: two nodes must not echo each other
  const VisitToken second = lab.visit(2).ticket.token;
  CHECK_FALSE(lab.is_echoed(first));
  lab.f.advance(Visits::kLifetime - 1ms);
  CHECK(lab.is_echoed(second));
  lab.f.advance(1ms);
  CHECK_FALSE(lab.is_echoed(second));
}

TEST_CASE("each visitor has its own rate limit for echoes, which a new visit does not reset") {
  VisitLab lab;
  const VisitToken token = lab.visit(2).ticket.token;
  std::size_t echoed = 0;
  for (int i = 0; i < 100; ++i) echoed += lab.is_echoed(token) ? 1U : 0U;
  CHECK(echoed == Visits::kEchoes.burst());
  CHECK_FALSE(lab.is_echoed(lab.visit(2).ticket.token));
  CHECK(lab.is_echoed(lab.visit(3).ticket.token));
}

TEST_CASE("visitors over the limit are refused until a token expires") {
  VisitLab lab(Visits::kVisitorsMax + 2);
  for (std::size_t i = 1; i <= Visits::kVisitorsMax; ++i) REQUIRE(lab.visit(i).kind == VisitAnswer::Kind::ticket);
  const VisitAnswer late = lab.visit(Visits::kVisitorsMax + 1);
  CHECK(late.kind == VisitAnswer::Kind::refused);
  CHECK(late.refusal == Refusal::busy);
  CHECK(lab.visit(1).kind == VisitAnswer::Kind::ticket);
  lab.f.advance(Visits::kLifetime);
  CHECK(lab.visit(Visits::kVisitorsMax + 1).kind == VisitAnswer::Kind::ticket);
}

TEST_CASE("a visitor without the credential's key, or of another cluster, gets no ticket") {
  VisitLab lab;
  const VisitAnswer thief = lab.visit(lab.bundle_of(2), lab.f.person(3).identity);
  CHECK(thief.kind == VisitAnswer::Kind::refused);
  CHECK(thief.refusal == Refusal::bad_proof);
  Bundle foreign = lab.bundle_of(2);
  foreign.label = "other";
  CHECK(lab.visit(foreign, lab.f.person(2).identity).refusal == Refusal::could_not_open);
}

TEST_CASE("a visitor authenticates the seed") {
  VisitLab lab;
  REQUIRE(lab.visit(2).kind == VisitAnswer::Kind::ticket);
  const auto refusal = [](const VisitAnswer& answer) {
    return answer.kind == VisitAnswer::Kind::seed_refused ? std::optional(answer.refusal) : std::nullopt;
  };
  CHECK(refusal(lab.read(lab.seed_said, {})) == Refusal::could_not_open);
  CHECK(refusal(lab.read(lab.seed_said, VisitLab::kExporter, 2400h)) == Refusal::expired);

  StreamMessage message = make_hello(lab.impl.state, true, VisitLab::kExporter, true);
  const auto sealed = [&] {
    ByteVector bytes;
    append_first_frame(message, lab.f.cluster(), true, VisitLab::kExporter, bytes);
    return bytes;
  };
  CHECK(lab.read(sealed()).kind == VisitAnswer::Kind::none);  // the ticket is still to come
  message.hello.credential = lab.f.person(3).credential_record;
  CHECK(refusal(lab.read(sealed())) == Refusal::bad_proof);
  ByteVector forged = lab.f.person(0).credential_record;
  forged.back() ^= std::byte{1};
  message.hello.credential = forged;
  CHECK(refusal(lab.read(sealed())) == Refusal::unknown_authority);
}
