// The format in which every signed content is sent and stored: one record, content || signature. The reader of a record
// decides what the content means and whose signature it needs.
#pragma once

#include "crypto/primitives/sign.h"

#include <cstring>

namespace quorumor {

// True if the record is longer than a signature. Check this before the two functions below.
inline bool is_signed_record(Bytes record) noexcept { return record.size() > sizeof(Signature); }
// Both require is_signed_record. The content is a view into the record.
inline Bytes content_of(Bytes record) noexcept { return record.first(record.size() - sizeof(Signature)); }
inline Signature signature_of(Bytes record) noexcept {
  Signature out;
  std::memcpy(out.data(), record.last(out.size()).data(), out.size());
  return out;
}

// Copies content || signature.
inline ByteVector join_record(Bytes content, const Signature& signature) {
  ByteVector out;
  out.reserve(content.size() + signature.size());
  out.insert(out.end(), content.begin(), content.end());
  out.insert(out.end(), signature.begin(), signature.end());
  return out;
}

}  // namespace quorumor
