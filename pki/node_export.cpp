#include "pki/node_export.h"

#include "crypto/primitives/container.h"
#include "wire/records.h"

namespace quorumor {
namespace {

constexpr std::string_view kExportDomain = "quorumor exported node";

}  // namespace

ByteVector encode_export(const NodeExport& node) {
  std::size_t size = kContainerOverhead + 8;
  for (const auto& [name, content] : node.parts) size += 1 + name.size() + 4 + content.size();
  ByteVector file(size);
  ContainerWriter out(file, kExportMagic);
  out.i64(unix_seconds(node.time));
  for (const auto& [name, content] : node.parts) {
    out.bytes8(as_bytes(name));
    out.u32(static_cast<std::uint32_t>(content.size()));
    out.raw(content);
  }
  out.close(kExportDomain);
  return file;
}

std::optional<NodeExport> decode_export(Bytes file) {
  ContainerReader in(file, kExportDomain);
  const std::int64_t seconds = in.i64();
  if (in.magic() != kExportMagic || seconds < 0 || seconds > unix_seconds(kRecordTimeMax)) return std::nullopt;
  NodeExport out{wall_from_seconds(seconds)};
  while (!in.failed() && in.left() > 0 && out.parts.size() < kExportPartsMax) {
    const std::string_view name = as_text(in.bytes8());
    if (!out.parts.empty() && name <= out.parts.rbegin()->first) return std::nullopt;
    out.parts.emplace(name, to_vector(in.raw(in.u32())));
  }
  if (!in.finish()) return std::nullopt;
  return out;
}

}  // namespace quorumor
