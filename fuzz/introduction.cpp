// What a member says of itself to a node that does not know it: decode_introduction over any bytes. What it accepts
// must encode again to something that decodes to the same fields.
#include "../tests/wire/messages/message_samples.h"

#include "mutations.h"
#include "reasons.h"
#include "target.h"

using namespace quorumor;

namespace {

auto introductions =
    fuzz::Reasons::of<DecodeError>("decode_introduction",
                                   {{{DecodeError::misaligned}, "nodes open frames into aligned buffers"}});

std::size_t mutate_pointer(MutableBytes buffer, std::size_t size, Bytes, std::uint64_t seed) {
  fuzz::Draw draw(seed);
  fuzz::change_pointer(buffer.first(size), draw);
  return size;
}

}  // namespace

FUZZ_TARGET(introduction, mutate_pointer) {
  const auto words = test::aligned_copy(input);
  Introduction first, second;
  if (!introductions.note(decode_introduction(std::as_bytes(std::span(words)).first(input.size()), first))) return;
  test::DatagramBuffer out;
  const Bytes encoded = encode_introduction(first, out.bytes());
  QUORUMOR_ASSERT(!encoded.empty());  // its two fields are never as long as a datagram
  QUORUMOR_ASSERT(decode_introduction(encoded, second));
  QUORUMOR_ASSERT(test::same(first, second));
}
