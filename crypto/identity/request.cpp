#include "crypto/identity/request.h"

#include "base/codec.h"

namespace quorumor {
namespace {

constexpr std::string_view kPrefix = "qreq2-";
constexpr std::string_view kFormerPrefix = "qreq1-";
constexpr std::size_t kTokenChecksumBytes = 4;
constexpr std::size_t kTokenBytes = 32 + 32 + 64 + kTokenChecksumBytes;

// A node that asks to be admitted belongs to no cluster yet.
constexpr ClusterId kNoCluster{};

ByteVector content_of(const Request& request) {
  ByteArray<64> out;
  Writer w(out);
  w.raw(request.key);
  if (request.tip) w.raw(*request.tip);
  return to_vector(w.finish());
}

ByteArray<kTokenChecksumBytes> checksum(const Request& request, const Signature& signature) {
  const Digest digest = hash("quorumor request", {content_of(request), signature});
  ByteArray<kTokenChecksumBytes> out;
  std::memcpy(out.data(), digest.data(), out.size());
  return out;
}

}  // namespace

std::string make_request_token(const SigningKey& identity) {
  const Request request{identity.public_key(), DrawChain(identity).tip()};
  const auto content = content_of(request);
  const Signature signature = identity.sign(SignDomain::request, kNoCluster, content);
  return std::string(kPrefix) + to_hex(content) + to_hex(signature) + to_hex(checksum(request, signature));
}

Result<Request, RequestError> parse_request_token(std::string_view token) {
  static_assert(kPrefix.size() == kFormerPrefix.size());
  const bool has_tip = token.starts_with(kPrefix);
  if (!has_tip && !token.starts_with(kFormerPrefix)) return RequestError::not_a_token;
  const std::string_view digits = token.substr(kPrefix.size());
  if (digits.size() != 2 * (kTokenBytes - (has_tip ? 0 : sizeof(Digest)))) return RequestError::damaged;
  const auto bytes = from_hex(digits);
  if (!bytes || to_hex(*bytes) != digits) return RequestError::damaged;  // one spelling only

  Reader r(*bytes);
  Request out{r.array<32>(), std::nullopt};
  if (has_tip) out.tip = r.array<32>();
  const auto signature = r.array<64>();
  if (r.array<kTokenChecksumBytes>() != checksum(out, signature) || !r.finish()) return RequestError::damaged;
  if (!is_valid_public_key(out.key)) return RequestError::bad_key;
  if (!verify(out.key, SignDomain::request, kNoCluster, content_of(out), signature)) return RequestError::bad_signature;
  return out;
}

}  // namespace quorumor
