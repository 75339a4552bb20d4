// The file in which a node keeps its highest generation: "QGENR1" | u64 | BLAKE2b-256 checksum over all before.
// Little-endian. A damaged file is an error for the caller, never a lower generation.
#pragma once

#include "base/bytes.h"
#include "base/strong.h"

#include <optional>

namespace quorumor {

inline constexpr std::size_t kGenerationBytes = 6 + 8 + 32;

ByteArray<kGenerationBytes> encode_generation(Generation generation) noexcept;
// Empty if the bytes are not exactly such an encoding.
std::optional<Generation> decode_generation(Bytes bytes) noexcept;

}  // namespace quorumor
