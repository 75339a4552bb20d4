#include "base/base64.h"

#include <sodium.h>

namespace quorumor {

std::string encode_base64(Bytes bytes) {
  std::string out(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL) - 1, '\0');
  sodium_bin2base64(out.data(), out.size() + 1, uchar(bytes), bytes.size(), sodium_base64_VARIANT_ORIGINAL);
  return out;
}

std::optional<ByteVector> decode_base64(std::string_view text) {
  ByteVector out(text.size());
  if (text.empty()) return out;
  std::size_t size = 0;
  const int error = sodium_base642bin(uchar(MutableBytes(out)), out.size(), text.data(), text.size(), nullptr, &size,
                                      nullptr, sodium_base64_VARIANT_ORIGINAL);
  out.resize(size);
  // libsodium 1.0.18 reads a byte above 0x7f as '/', so the result is encoded again and compared.
  if (error != 0 || encode_base64(out) != text) return std::nullopt;
  return out;
}

}  // namespace quorumor
