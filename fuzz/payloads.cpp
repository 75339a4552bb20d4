// The decoders of the payload channel and of direct messages, over any bytes. The first byte chooses one. What a
// decoder accepts must encode to the same bytes, and a chunk must pass its proof only if its root commits to it.
#include "input.h"
#include "services/messages/letter.h"
#include "services/payloads/payload_message.h"
#include "target.h"

using namespace quorumor;

namespace {

// The seeds have chunks of this payload.
const PayloadContent& known_content() {
  static const PayloadContent kContent(make_payload(std::string(2 * limits::kChunk + 5, 'a')));
  return kContent;
}

ByteVector with_last_bit_flipped(Bytes bytes) {
  ByteVector changed(bytes.begin(), bytes.end());
  changed.back() ^= std::byte{1};
  return changed;
}

void check_payload_message(Bytes input) {
  const auto message = decode_payload_message(input);
  if (!message) return;
  QUORUMOR_ASSERT(equal(encode_payload_message(*message), input));
  QUORUMOR_ASSERT(message->chunks.bytes(message->manifest.size) <= message->manifest.size);
  if (message->type != PayloadMessage::Type::chunk) return;
  PayloadContent content(message->manifest);
  const bool passes = content.verify(message->index, message->bytes, message->proof);
  // A fuzzer sees the root that `verify` compares, so it also finds valid chunks of other payloads.
  if (const PayloadContent& known = known_content(); message->manifest.root == known.manifest().root) {
    const bool is_right = message->manifest == known.manifest() && equal(message->bytes, known.chunk(message->index)) &&
                          equal(message->proof, known.proof(message->index));
    QUORUMOR_ASSERT(passes == is_right);
  }
  if (!passes) return;
  QUORUMOR_ASSERT(!content.verify(message->index, with_last_bit_flipped(message->bytes), message->proof));
  QUORUMOR_ASSERT(message->proof.empty() ||
                  !content.verify(message->index, message->bytes, with_last_bit_flipped(message->proof)));
  content.store(message->index, message->bytes, message->proof);
  QUORUMOR_ASSERT(equal(content.chunk(message->index), message->bytes));
  QUORUMOR_ASSERT(equal(content.proof(message->index), message->proof));
}

}  // namespace

FUZZ_TARGET(payloads) {
  if (fuzz::choose(input, 2) == 0) return check_payload_message(input);
  if (const auto letter = decode_letter(input)) QUORUMOR_ASSERT(equal(encode_letter(*letter), input));
}
