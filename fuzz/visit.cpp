// Both sides of a visit by `quorumor doctor`. The input replaces one part of the exchange (support/seed_node.h). A
// visitor takes a ticket only from the genuine seed. A seed echoes only a valid token, and never with more bytes.
#include "input.h"
#include "membership/streams/visitor.h"
#include "seed_node.h"
#include "target.h"

using namespace quorumor;

namespace {

// The ticket's token is added to the datagram's by exclusive or, so zeros in the input make a valid request.
void check_echo(sim::World& world, const VisitToken& token, Bytes input) {
  constexpr std::size_t kTokenOffset = 2;
  ByteVector datagram = to_vector(input.first(std::min(input.size(), limits::kDatagram)));
  for (std::size_t i = 0; i < token.size() && kTokenOffset + i < datagram.size(); ++i)
    datagram[kTokenOffset + i] ^= token[i];
  std::size_t echoed = 0;
  world.set_tap([&echoed](sim::World::Index, const Transmit& sent) { echoed += sent.datagram.size(); });
  world.act(0,
            [&](NodeCore& core) { return core.on_datagram(world.now(), fuzz::SeedNode::client_address(), datagram); });
  world.set_tap(nullptr);
  const auto request = decode_echo(datagram);
  QUORUMOR_ASSERT(echoed == (request && !request->observed && request->token == token ? datagram.size() : 0));
}

// Requires: both are a stream's message.
bool has_same_proof(const ByteVector& one, const ByteVector& other) {
  StreamMessage first, second;
  QUORUMOR_ASSERT(decode_stream_message(one, first) && decode_stream_message(other, second));
  return equal(first.hello.credential, second.hello.credential) && first.hello.proof == second.hello.proof;
}

}  // namespace

FUZZ_TARGET(visit, fuzz::mutate_exchange) {
  using Part = fuzz::VisitPart;
  const auto part = static_cast<Part>(fuzz::choose(input, fuzz::kExchangeParts));
  fuzz::SeedNode seed;
  const SigningKey identity = sim::machine_key("visitor");
  const Bundle bundle = seed.bundle_for(identity);
  Visitor visitor(bundle, identity, seed.world().wall_of(0));
  const ByteVector hello = visitor.on_connected(fuzz::StreamEnd::kExporter);
  const ByteVector answer = seed.ask(part == Part::visitors_hello ? seed.sealed(input, false) : hello);
  Bytes ticket = answer;
  const ByteVector honest_hello = seed.take_first_frame(ticket, true);
  const ByteVector first_frame = part == Part::seeds_hello
                                     ? seed.sealed(input, true)
                                     : to_vector(Bytes(answer).first(answer.size() - ticket.size()));
  visitor.on_data(first_frame);
  visitor.on_data(part == Part::ticket ? input : ticket);

  const bool has_ticket = visitor.answer().kind == VisitAnswer::Kind::ticket;
  QUORUMOR_ASSERT(!has_ticket || visitor.answer().seed == seed.world().spec(0).name);
  if (Bytes heard = first_frame; has_ticket) {
    QUORUMOR_ASSERT(has_same_proof(seed.take_first_frame(heard, true), honest_hello));
  }
  if (part != Part::echo) return;
  QUORUMOR_ASSERT(has_ticket);
  check_echo(seed.world(), visitor.answer().ticket.token, input);
}
