#include "crypto/primitives/sign.h"

#include <sodium.h>

#include "base/assert.h"
#include "crypto/primitives/external_signer.h"

namespace quorumor {
namespace {

constexpr std::size_t kDomainBytes = 16;
constexpr std::size_t kPrefixBytes = kDomainBytes + sizeof(ClusterId);

// The signing domains, in the order of SignDomain. They never change: a change invalidates every signature.
constexpr std::array<std::string_view, 23> kDomains = {"quorumor cred",    "quorumor core",    "quorumor accuse",
                                                       "quorumor epoch",   "quorumor revoke",  "quorumor leave",
                                                       "quorumor event",   "quorumor session", "quorumor request",
                                                       "quorumor endorse", "quorumor certify", "quorumor intro",
                                                       "quorumor feature", "quorumor grant",   "quorumor apply",
                                                       "quorumor admit",   "quorumor deny",    "quorumor close",
                                                       "quorumor state",   "quorumor vote",    "quorumor view",
                                                       "quorumor term",    "quorumor succeed"};

constexpr bool domains_are_sound() noexcept {
  for (std::size_t i = 0; i < kDomains.size(); ++i) {
    if (kDomains[i].empty() || kDomains[i].size() > kDomainBytes) return false;
    for (std::size_t j = 0; j < i; ++j) {
      if (kDomains[i] == kDomains[j]) return false;
    }
  }
  return kDomains.size() == static_cast<std::size_t>(SignDomain::succession) + 1;
}
static_assert(domains_are_sound(), "a domain of at most 16 characters for each purpose, all different");

// What is signed: domain || ClusterId || content. On the stack, because signing must not allocate.
class SignedText {
 public:
  SignedText(SignDomain domain, const ClusterId& cluster, Bytes content) noexcept
      : size_(kPrefixBytes + content.size()) {
    const std::string_view name = kDomains[static_cast<std::size_t>(domain)];
    std::memset(bytes_.data(), 0, kDomainBytes);
    std::memcpy(bytes_.data(), name.data(), name.size());
    std::memcpy(bytes_.data() + kDomainBytes, cluster.data(), cluster.size());
    if (!content.empty()) std::memcpy(bytes_.data() + kPrefixBytes, content.data(), content.size());
  }
  const unsigned char* data() const noexcept { return uchar(Bytes(bytes_)); }
  Bytes view() const noexcept { return Bytes(bytes_).first(size_); }
  std::size_t size() const noexcept { return size_; }

 private:
  ByteArray<kPrefixBytes + kSignedContentMax> bytes_;
  std::size_t size_;
};

}  // namespace

SigningKey SigningKey::from_seed(std::span<const std::byte, 32> seed) noexcept {
  SigningKey out;
  out.key_ = Secret<64>::zeroed();
  crypto_sign_seed_keypair(uchar(MutableBytes(out.public_key_)), out.key_.data(), uchar(Bytes(seed)));
  return out;
}

SigningKey SigningKey::generate(Rng& secret_rng) noexcept {
  auto fresh = Secret<32>::zeroed();
  secret_rng.fill(fresh.bytes());
  return from_seed(fresh.bytes());
}

SigningKey SigningKey::from_signer(std::shared_ptr<ExternalSigner> signer) noexcept {
  SigningKey out;
  out.public_key_ = signer->public_key();
  out.signer_ = std::move(signer);
  return out;
}

Signature SigningKey::sign(SignDomain domain, const ClusterId& cluster, Bytes content) const {
  QUORUMOR_ASSERT(key_ || signer_);
  QUORUMOR_ASSERT(content.size() <= kSignedContentMax);
  const SignedText message(domain, cluster, content);
  if (signer_) {
    const auto made = signer_->sign(message.view());
    if (!made) throw SigningError(made.error().message);
    return made.value();
  }
  Signature out;
  crypto_sign_detached(uchar(MutableBytes(out)), nullptr, message.data(), message.size(), key_.data());
  return out;
}

Secret<32> SigningKey::seed() const noexcept {
  QUORUMOR_ASSERT(key_);
  return Secret<32>::copy_of(key_.bytes().first<32>());  // libsodium's secret key is seed || public key
}

bool verify(const PublicKey& key, SignDomain domain, const ClusterId& cluster, Bytes content,
            const Signature& signature) noexcept {
  if (content.size() > kSignedContentMax) return false;
  crypto_init();
  const SignedText message(domain, cluster, content);
  return crypto_sign_verify_detached(uchar(Bytes(signature)), message.data(), message.size(), uchar(Bytes(key))) == 0;
}

bool is_valid_public_key(const PublicKey& key) noexcept {
  crypto_init();
  return crypto_core_ed25519_is_valid_point(uchar(Bytes(key))) == 1;
}

}  // namespace quorumor
