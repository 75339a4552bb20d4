// The file of `quorumor export`: what one node knows of its cluster, for an offline authority. It holds no key, event
// or tag. Nothing signs the file as a whole, so it is trusted exactly as the node's directory is.
//
//   "QEXPT1" | time i64 s | {name str8 | length u32 | content} ... | checksum 32
//
// Names ascend. A reader ignores the parts that it does not know, so a later release can add some.
#pragma once

#include "base/bytes.h"
#include "base/magics.h"
#include "base/time.h"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace quorumor {

inline constexpr std::size_t kExportBytesMax = std::size_t{256} << 20;
inline constexpr std::size_t kExportPartsMax = 64;

struct NodeExport {
  WallTime time;  // whole seconds
  std::map<std::string, ByteVector, std::less<>> parts{};

  const ByteVector* find(std::string_view name) const {
    const auto found = parts.find(name);
    return found != parts.end() ? &found->second : nullptr;
  }
};

// Requires: names of at most 255 bytes, and parts of less than 4 GiB.
ByteVector encode_export(const NodeExport& node);
std::optional<NodeExport> decode_export(Bytes file);

}  // namespace quorumor
