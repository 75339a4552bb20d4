// What the targets `enrolment` and `visit` share with their seeds: a cluster of one keymaster, and a client that is no
// member. All keys are the same in each run.
#pragma once

#include "fast_crypto.h"
#include "framing.h"
#include "message_mutator.h"
#include "sim/world/formed.h"
#include "sim/world/invitations.h"
#include "stream_end.h"

namespace quorumor::fuzz {

class SeedNode {
 public:
  static Endpoint client_address() { return Endpoint::v4(192, 0, 2, 1, 1000); }

  SeedNode() {
    world_.set_recording(false);
    sim::start_formed(world_, 1, Config::local());
  }

  sim::World& world() { return world_; }
  // For one machine.
  InvitationToken invitation() const { return sim::invite(world_, "shops", {0}, 1, "shop-*"); }
  // For a machine that the authority has admitted.
  Bundle bundle_for(const SigningKey& identity) const {
    Credential credential = world_.credential(0).credential;
    credential.id.front() ^= std::byte{1};
    credential.identity = identity.public_key();
    credential.name = "visitor";
    return {world_.authority().public_key(), "sim", issue_credential(world_.authority(), world_.cluster(), credential)};
  }

  // Sends the bytes on a new connection, and returns the node's answer.
  ByteVector ask(Bytes request) {
    StreamEnd end(world_, 0, client_address());
    end.accept(++connections_);
    return end.hear(request);
  }
  // A stream's message becomes a first frame. Other bytes stay as they are.
  ByteVector sealed(Bytes plain, bool from_server) const {
    ByteVector aligned = to_vector(plain);
    StreamMessage message;
    if (!decode_stream_message(aligned, message)) return aligned;
    return sealed_first_frame(message, world_.cluster(), from_server, StreamEnd::kExporter);
  }
  // Removes the first frame from `stream`, and returns its plaintext. Empty if it does not open.
  ByteVector take_first_frame(Bytes& stream, bool from_server) const {
    StreamReader reader;
    std::vector<std::uint64_t> storage;
    const Bytes frame = reader.next(stream).frame;
    return to_vector(
        open_first_frame(frame, world_.cluster(), from_server, StreamEnd::kExporter, storage).value_or(Bytes{}));
  }

 private:
  FastCrypto fast_crypto_;
  sim::World world_{1, sim::kChainLinksShort};
  std::uint32_t connections_ = 0;
};

// The first byte of an input (input.h) says what the rest is.
enum class EnrolmentPart : std::uint8_t { request, application, answer, decision };
enum class VisitPart : std::uint8_t { visitors_hello, echo, seeds_hello, ticket };
inline constexpr std::size_t kExchangeParts = 4;

// A Target::Mutate for the parts that are a stream's message.
inline std::size_t mutate_exchange(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  if (size < 2) return 0;
  const std::size_t made =
      mutate_stream_message(buffer.subspan(1), size - 1, other.subspan(other.empty() ? 0 : 1), seed);
  return made == 0 ? 0 : made + 1;
}

}  // namespace quorumor::fuzz
