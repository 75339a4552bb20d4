// The message by which a node tells another that a member's address has refused it (docs/protocol/detection.md).
//
//     id 16 | generation u64
#pragma once

#include "base/bytes.h"
#include "wire/message.h"

#include <algorithm>
#include <optional>

namespace quorumor {

inline constexpr MessageKind kCrashHintMessage{81};

struct CrashHint {
  static constexpr std::size_t kSize = sizeof(NodeId) + sizeof(std::uint64_t);

  NodeId member{};
  Generation generation;  // identifies the process that is said to have crashed
};

inline ByteArray<CrashHint::kSize> encode_crash_hint(const CrashHint& hint) noexcept {
  ByteArray<CrashHint::kSize> bytes{};
  std::ranges::copy(hint.member, bytes.begin());
  store_le<std::uint64_t>(bytes.data() + sizeof(NodeId), hint.generation.value);
  return bytes;
}

inline std::optional<CrashHint> decode_crash_hint(Bytes bytes) noexcept {
  if (bytes.size() != CrashHint::kSize) return std::nullopt;
  CrashHint hint;
  std::ranges::copy(bytes.first(sizeof(NodeId)), hint.member.begin());
  hint.generation = Generation{load_le<std::uint64_t>(bytes.data() + sizeof(NodeId))};
  return hint;
}

}  // namespace quorumor
