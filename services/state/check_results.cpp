#include "services/state/check_results.h"

#include "base/codec.h"

namespace quorumor {

Payload encode_check_results(const CheckResults& results) {
  if (results.empty()) return nullptr;
  ByteArray<kCheckResultsSizeMax> out{};
  Writer writer(out);
  std::size_t size = 0;
  for (const auto& [name, is_passing] : results) {
    writer.bytes8(as_bytes(name));
    writer.u8(is_passing ? 1 : 0);
    size += 1 + name.size() + 1;
  }
  return make_payload(Bytes(out).first(size));
}

std::optional<CheckResults> decode_check_results(Bytes bytes) {
  CheckResults results;
  Reader reader(bytes);
  while (reader.left() > 0) {
    const std::string_view name = as_text(reader.bytes8());
    const std::uint8_t status = reader.u8();
    const bool is_in_order = results.empty() || results.rbegin()->first < name;
    if (reader.failed() || !is_check_name(name) || !is_in_order || status > 1) return std::nullopt;
    if (results.size() == kChecksMax) return std::nullopt;
    results.emplace(name, status == 1);
  }
  return results;
}

}  // namespace quorumor
