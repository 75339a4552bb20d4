// The file of events that wait for handlers. The input is read as a file, and then as the records of a frame that the
// target encrypts, because mutations never pass the authentication tag.
#include "agent/handlers/occasion.h"
#include "agent/handlers/pending_file.h"
#include "crypto/primitives/drbg.h"
#include "target.h"

using namespace quorumor;

namespace {

ByteVector records_of(const PendingFile& file) {
  ByteVector out = encode_pending_handlers(file.handlers);
  const auto append = [&out](const ByteVector& record) { out.insert(out.end(), record.begin(), record.end()); };
  for (const auto& [number, payload] : file.payloads) append(encode_pending_payload(number, bytes_of(payload)));
  for (const auto& [number, item] : file.events) {
    append(encode_pending_event(number, item.runs.begin()->first, item.event, item.payload));
    for (const auto& [handler, attempts] : item.runs) append(encode_pending_mark(number, handler, attempts));
  }
  for (const auto& [id, key] : file.keys) append(encode_pending_key(id, &key));
  for (const auto& [identity, end] : file.finished) append(encode_pending_finished(identity, end));
  return out;
}

}  // namespace

FUZZ_TARGET(pending) {
  static const AeadKey kKey = pending_key(SigningKey::from_seed(ByteArray<32>{}));
  Drbg rng(ByteArray<32>{}, "fuzz");
  QUORUMOR_ASSERT(!decode_pending(kKey, input));

  ByteVector bytes = seal_pending_frame(kKey, input, rng);
  const auto file = decode_pending(kKey, bytes);
  if (!file) return;
  QUORUMOR_ASSERT(file->torn_bytes == 0 && file->handlers.size() <= Handler::kMost);
  for (const auto& run : file->events) {
    for (const std::string& variable : occasion_of(run.second.event, std::nullopt).environment) {
      QUORUMOR_ASSERT(variable.find('\0') == std::string::npos);
    }
  }

  // A rewritten file has the same content, whatever follows its frame.
  const ByteVector records = records_of(*file);
  bytes = seal_pending_frame(kKey, records, rng);
  bytes.insert(bytes.end(), input.begin(), input.end());
  const auto again = decode_pending(kKey, bytes);
  QUORUMOR_ASSERT(again && again->torn_bytes == input.size() && records_of(*again) == records);
}
