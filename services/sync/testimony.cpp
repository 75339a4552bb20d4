#include "services/sync/testimony.h"

#include "base/codec.h"

namespace quorumor {
namespace {

constexpr std::uint8_t kWitnessRole = 2;  // 0 and 1: session_proof_content
constexpr std::size_t kTestifiedSize = sizeof(EncodedTestimony) - sizeof(Signature);

ByteArray<1 + kTestifiedSize> testified_content(const Testimony& testimony) noexcept {
  const EncodedTestimony whole = encode_testimony(testimony);
  ByteArray<1 + kTestifiedSize> content{};
  Writer out(content);
  out.u8(kWitnessRole);
  out.raw(Bytes(whole).first(kTestifiedSize));
  return content;
}

TestimonyRequest read_testimony_request(Reader& in) noexcept {
  return {in.array<sizeof(NodeId)>(), in.array<sizeof(TestimonyRequest::Nonce)>(), in.array<sizeof(Digest)>()};
}

}  // namespace

void Testimony::sign(const SigningKey& identity, const ClusterId& cluster) {
  signature = identity.sign(SignDomain::session, cluster, testified_content(*this));
}

bool Testimony::is_signed_by(const PublicKey& identity, const ClusterId& cluster) const noexcept {
  return verify(identity, SignDomain::session, cluster, testified_content(*this), signature);
}

EncodedTestimonyRequest encode_testimony_request(const TestimonyRequest& request) noexcept {
  EncodedTestimonyRequest bytes{};
  Writer out(bytes);
  out.raw(request.asker);
  out.raw(request.nonce);
  out.raw(request.announcement);
  return bytes;
}

EncodedTestimony encode_testimony(const Testimony& testimony) noexcept {
  EncodedTestimony bytes{};
  Writer out(bytes);
  out.raw(encode_testimony_request(testimony.request));
  out.raw(testimony.witness);
  out.u8(testimony.is_provisional ? 1 : 0);
  out.raw(testimony.signature);
  return bytes;
}

std::optional<TestimonyRequest> decode_testimony_request(Bytes bytes) noexcept {
  Reader in(bytes);
  const TestimonyRequest request = read_testimony_request(in);
  return in.finish() ? std::optional(request) : std::nullopt;
}

std::optional<Testimony> decode_testimony(Bytes bytes) noexcept {
  Reader in(bytes);
  Testimony testimony{read_testimony_request(in), in.array<sizeof(NodeId)>()};
  const std::uint8_t provisional = in.u8();
  testimony.is_provisional = provisional == 1;
  testimony.signature = in.array<sizeof(Signature)>();
  return in.finish() && provisional <= 1 ? std::optional(testimony) : std::nullopt;
}

}  // namespace quorumor
