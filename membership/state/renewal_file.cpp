#include "membership/state/renewal_file.h"

#include "base/assert.h"
#include "base/codec.h"
#include "wire/message.h"

namespace quorumor {

ByteVector encode_renewal(Bytes credential, const std::vector<ByteVector>& endorsements) {
  std::size_t size = 2 + credential.size();
  for (const ByteVector& record : endorsements) size += 2 + record.size();
  ByteVector out(size);
  Writer w(out);
  w.bytes16(credential);
  for (const ByteVector& record : endorsements) w.bytes16(record);
  QUORUMOR_ASSERT(w.finish().size() == size);
  return out;
}

std::optional<RenewalFile> decode_renewal(Bytes bytes) {
  RenewalFile out;
  Reader r(bytes);
  out.credential = to_vector(r.bytes16());
  while (!r.failed() && r.left() > 0 && out.endorsements.size() < kChainRecordsMax) {
    out.endorsements.push_back(to_vector(r.bytes16()));
  }
  if (!r.finish() || !is_record_size(RumorKind::credential, out.credential.size())) return std::nullopt;
  return out;
}

}  // namespace quorumor
