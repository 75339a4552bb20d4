// The message in a datagram: decode_message over any bytes. What it accepts must encode again to something that
// decodes to the same fields. The contents of its rumors are opaque here; the target `records` reads those.
#include "../tests/wire/messages/message_samples.h"

#include "message_mutator.h"
#include "reasons.h"
#include "schema_fields.h"
#include "services/crashes/crash_hint.h"
#include "target.h"

using namespace quorumor;

namespace {

const fuzz::Reasons::Never<DecodeError> kAligned{{DecodeError::misaligned}, "nodes open frames into aligned buffers"};
auto messages = fuzz::Reasons::of<DecodeError>("decode_message", {kAligned});

void check_message(Bytes plain) {
  Message first;
  if (!messages.note(decode_message(plain, first))) {
    QUORUMOR_ASSERT(test::same(first, Message{}) && !first.is_unknown && first.skipped == 0);
    return;
  }
  if (const auto hint = decode_crash_hint(first.payload)) {
    QUORUMOR_ASSERT(std::ranges::equal(encode_crash_hint(*hint), first.payload));
  }
  // A sender may leave out words that we always write: then ours can be too long for a datagram.
  const std::size_t size = test::size_with_rumors(first);
  test::DatagramBuffer out;
  const Bytes encoded = encode_message(first, out.bytes());
  QUORUMOR_ASSERT(encoded.size() == (size <= limits::kPlain ? size : 0));
  if (encoded.empty()) return;
  Message second;
  QUORUMOR_ASSERT(decode_message(encoded, second));
  QUORUMOR_ASSERT(test::same(first, second));
  QUORUMOR_ASSERT(first.is_unknown || first.skipped > 0 || has_same_fields(fuzz::SchemaRoot::message, plain, encoded));
}

}  // namespace

FUZZ_TARGET(message, fuzz::mutate_message) {
  const auto words = test::aligned_copy(input);
  check_message(std::as_bytes(std::span(words)).first(input.size()));
}
