#include "membership/table/held.h"

#include "base/assert.h"

#include <algorithm>

namespace quorumor {
namespace {

// Where the record spells `text`: names are in the clear, behind a byte that is their length.
std::string_view inside(const ByteVector& record, std::string_view text) noexcept {
  const auto* begin = reinterpret_cast<const char*>(record.data());
  const std::string_view all(begin, record.size());
  for (std::size_t at = all.find(text); !text.empty() && at != std::string_view::npos; at = all.find(text, at + 1)) {
    if (at > 0 && static_cast<unsigned char>(all[at - 1]) == text.size()) return all.substr(at, text.size());
  }
  QUORUMOR_ASSERT(text.empty());
  return {};
}

// The authority sets `not_before` some minutes back, and uses the time as the serial. An invited member has serial 1.
std::uint32_t issued_at(const Credential& credential) noexcept {
  const auto valid_from = std::chrono::floor<std::chrono::seconds>(credential.not_before).time_since_epoch().count();
  const auto from = static_cast<std::uint64_t>(std::max<std::int64_t>(valid_from, 0));
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(std::max(from, credential.serial.value), UINT32_MAX));
}

// Leaves are hashes, so that nobody can choose a core whose leaf cancels another's difference.
Digest leaf_of(const NodeId& id, const Digest& core) noexcept { return hash("quorumor member leaf", {id, core}); }

}  // namespace

HeldCredential::HeldCredential(const Credential& parsed, ByteVector bytes) : record(std::move(bytes)) {
  record.shrink_to_fit();
  credential = {parsed.id,
                parsed.identity,
                parsed.serial,
                parsed.not_after,
                inside(record, parsed.name),
                inside(record, parsed.zone),
                parsed.has_role(kKeymasterRole),
                parsed.has_role(kSharedSecretRole),
                parsed.admitted.has_value(),
                !parsed.roles.empty(),
                issued_at(parsed)};
}

Credential HeldCredential::whole() const {
  auto decoded = decode_credential(Bytes(record).first(record.size() - limits::kSignature));
  QUORUMOR_ASSERT(decoded.has_value());
  return std::move(decoded.value());
}

HeldCore::HeldCore(Bytes bytes) {
  QUORUMOR_ASSERT(bytes.size() == record.size());
  std::copy(bytes.begin(), bytes.end(), record.begin());
  const Core parsed = whole();
  core = {parsed.at, parsed.next_event, parsed.leaving};
  digest_ = core_digest(content());
  leaf_ = leaf_of(parsed.id, digest_);
}

HeldBody::HeldBody(ByteVector bytes, Body parsed)
    : record(std::move(bytes)),
      endpoints(std::move(parsed.endpoints)),
      metadata_size(static_cast<std::uint16_t>(parsed.metadata.size())),
      fields_size(static_cast<std::uint16_t>(parsed.fields.size())) {
  endpoints.shrink_to_fit();
  features = fields().features;
  if (const Bytes stated = fields().reach; !stated.empty()) reach.own() = decode_reach(stated);
}

Core HeldCore::whole() const {
  const auto decoded = decode_core(content());
  QUORUMOR_ASSERT(decoded.has_value());
  return decoded.value();
}

}  // namespace quorumor
