#include "base/bytes.h"

#include <sodium.h>

namespace quorumor {

std::string to_hex(Bytes bytes) {
  std::string out(bytes.size() * 2, '\0');
  sodium_bin2hex(out.data(), out.size() + 1, uchar(bytes), bytes.size());
  return out;
}

std::optional<ByteVector> from_hex(std::string_view text) {
  ByteVector out(text.size() / 2);
  if (text.empty()) return out;
  if (text.size() % 2 != 0) return std::nullopt;
  if (sodium_hex2bin(uchar(MutableBytes(out)), out.size(), text.data(), text.size(), nullptr, nullptr, nullptr) != 0) {
    return std::nullopt;
  }
  return out;
}

}  // namespace quorumor
