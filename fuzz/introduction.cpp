// What a member says of itself to a node that does not know it: decode_introduction over any bytes. What it accepts
// must encode again to something that decodes to the same fields.
#include "../tests/wire/messages/message_samples.h"

#include "message_mutator.h"
#include "reasons.h"
#include "schema_fields.h"
#include "target.h"

using namespace quorumor;

namespace {

auto introductions =
    fuzz::Reasons::of<DecodeError>("decode_introduction",
                                   {{{DecodeError::misaligned}, "nodes open frames into aligned buffers"}});

}  // namespace

FUZZ_TARGET(introduction, fuzz::mutate_introduction) {
  const auto words = test::aligned_copy(input);
  Introduction first, second;
  const Bytes plain = std::as_bytes(std::span(words)).first(input.size());
  if (!introductions.note(decode_introduction(plain, first))) {
    QUORUMOR_ASSERT(test::same(first, Introduction{}));
    return;
  }
  test::DatagramBuffer out;
  const Bytes encoded = encode_introduction(first, out.bytes());
  QUORUMOR_ASSERT(!encoded.empty());  // its two fields are never as long as a datagram
  QUORUMOR_ASSERT(decode_introduction(encoded, second));
  QUORUMOR_ASSERT(test::same(first, second));
  QUORUMOR_ASSERT(has_same_fields(fuzz::SchemaRoot::introduction, plain, encoded));
}
