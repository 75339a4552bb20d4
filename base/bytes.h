// The byte types of the project: spans of std::byte to read and to write, fixed arrays for keys, digests and ids;
// little-endian loads and stores; hex. Secrets do not belong here: they live in crypto/primitives/secret.h.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

using Bytes = std::span<const std::byte>;
using MutableBytes = std::span<std::byte>;
using ByteVector = std::vector<std::byte>;
template <std::size_t N>
using ByteArray = std::array<std::byte, N>;

inline Bytes as_bytes(std::string_view text) noexcept {
  return {reinterpret_cast<const std::byte*>(text.data()), text.size()};
}
inline std::string_view as_text(Bytes bytes) noexcept {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
inline ByteVector to_vector(Bytes bytes) { return {bytes.begin(), bytes.end()}; }

inline bool equal(Bytes a, Bytes b) noexcept {
  return a.size() == b.size() && (a.empty() || std::memcmp(a.data(), b.data(), a.size()) == 0);
}
// For ids, digests and public keys. The standard library compares one std::byte after the other (libstdc++ 12), which
// is slow for the many searches for ids in member tables.
template <std::size_t N>
bool operator==(const ByteArray<N>& a, const ByteArray<N>& b) noexcept {
  return std::memcmp(a.data(), b.data(), N) == 0;
}

// libsodium and OpenSSL take unsigned char.
inline const unsigned char* uchar(Bytes bytes) noexcept { return reinterpret_cast<const unsigned char*>(bytes.data()); }
inline unsigned char* uchar(MutableBytes bytes) noexcept { return reinterpret_cast<unsigned char*>(bytes.data()); }

// Little-endian integers. `T` is an unsigned integer type; `from` and `to` hold at least sizeof(T) bytes.
static_assert(std::endian::native == std::endian::little, "integers are copied as they lie in memory");
template <class T>
T load_le(const std::byte* from) noexcept {
  static_assert(std::is_unsigned_v<T>);
  T value = 0;
  std::memcpy(&value, from, sizeof(T));
  return value;
}
template <class T>
void store_le(std::byte* to, T value) noexcept {
  static_assert(std::is_unsigned_v<T>);
  std::memcpy(to, &value, sizeof(T));
}

// Lower-case hex, two characters per byte.
std::string to_hex(Bytes bytes);
// Returns nullopt unless `text` is an even number of hex digits (either case).
std::optional<ByteVector> from_hex(std::string_view text);
// Returns nullopt unless `text` is exactly 2 * N hex digits.
template <std::size_t N>
std::optional<ByteArray<N>> array_from_hex(std::string_view text) {
  const auto bytes = from_hex(text);
  if (!bytes || bytes->size() != N) return std::nullopt;
  ByteArray<N> out;
  std::memcpy(out.data(), bytes->data(), N);
  return out;
}

}  // namespace quorumor
