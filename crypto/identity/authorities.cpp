#include "crypto/identity/authorities.h"

#include <algorithm>

#include "base/assert.h"
#include "base/layout.h"

namespace quorumor {
namespace {

constexpr std::uint8_t kEndorsementVersion = 1;

bool has_valid_time(const Endorsement& e) noexcept { return e.at >= WallTime{} && e.at <= kEndorsementTimeMax; }

}  // namespace

ByteVector encode_endorsement(const Endorsement& endorsement) {
  QUORUMOR_ASSERT(has_valid_time(endorsement));
  return write_layout<kEndorsementContent>(kEndorsementVersion, endorsement);
}

std::optional<Endorsement> decode_endorsement(Bytes content) noexcept {
  Endorsement out;
  if (read_layout(content, kEndorsementVersion, out) != LayoutFit::exact || !has_valid_time(out)) return std::nullopt;
  return out;
}

ByteVector sign_endorsement(const SigningKey& by, const ClusterId& cluster, const Endorsement& endorsement) {
  QUORUMOR_ASSERT(is_valid_public_key(endorsement.key));
  const ByteVector content = encode_endorsement(endorsement);
  return join_record(content, by.sign(SignDomain::endorsement, cluster, content));
}

Authorities::Fit Authorities::name_root(Bytes record) {
  auto named = decode_term_record(record);
  if (named == term_) return Fit::known;
  if (!named || !term_.root.empty() || !named->is_same_term(term_)) return Fit::refused;
  if (pinned_ && *pinned_ != named->root.fingerprint()) return Fit::refused;
  if (!verify(SignDomain::term, content_of(record), signature_of(record))) return Fit::refused;
  term_ = std::move(*named);
  term_record_ = to_vector(record);
  pinned_.reset();
  return Fit::news;
}

void Authorities::pin_root(const std::optional<Digest>& fingerprint) {
  pinned_ = !term_.root.empty() && fingerprint == term_.root.fingerprint() ? std::nullopt : fingerprint;
}

Authorities::Fit Authorities::carry(Bytes record) {
  auto later = decode_term_record(record);
  if (!later || later->number == 1 || !term_record_.empty() || !records_.empty()) return endorse(record);
  if (!quorumor::verify(later->authority, SignDomain::term, cluster_, content_of(record), signature_of(record))) {
    return Fit::refused;
  }
  term_ = std::move(*later);
  term_record_ = to_vector(record);
  return Fit::news;
}

bool Authorities::carry_all(std::span<const ByteVector> records) {
  if (!records.empty()) carry(records.front());
  return endorse_all(records);
}

std::optional<Digest> Authorities::trusted_root() const {
  if (pinned_ || term_.root.empty()) return pinned_;
  return term_.root.fingerprint();
}

std::vector<ByteVector> Authorities::chain() const {
  std::vector<ByteVector> out = records_;
  if (!term_record_.empty()) out.insert(term_.number == 1 ? out.end() : out.begin(), term_record_);
  return out;
}

Authorities::Fit Authorities::endorse(Bytes record) {
  if (is_term_record(record)) return name_root(record);
  if (record.size() != kEndorsementRecord) return Fit::refused;
  const Bytes content = content_of(record);
  const auto endorsement = decode_endorsement(content);
  if (!endorsement) return Fit::refused;
  if (holds(endorsement->key)) return Fit::known;
  if (full()) return Fit::full;
  if (!verify(SignDomain::endorsement, content, signature_of(record))) return Fit::refused;
  if (!is_valid_public_key(endorsement->key)) return Fit::refused;  // dear, and of no use before the signature
  keys_.push_back(endorsement->key);
  records_.push_back(to_vector(record));
  return Fit::news;
}

bool Authorities::endorse_all(std::span<const ByteVector> records) {
  // Each round takes the next link of a chain, so as many rounds as can be held are enough.
  bool all = false;
  for (std::size_t round = 0; round < kChainRecordsMax && !all; ++round) {
    all = true;
    for (const ByteVector& record : records) {
      const Fit fit = endorse(record);
      all = all && (fit == Fit::news || fit == Fit::known);
    }
  }
  return all || records.empty();
}

bool Authorities::verify(SignDomain domain, Bytes content, const Signature& signature) const noexcept {
  const auto signed_it = [&](const PublicKey& key) {
    return quorumor::verify(key, domain, cluster_, content, signature);
  };
  return signed_it(term_.authority) || std::any_of(keys_.begin(), keys_.end(), signed_it);
}

bool Authorities::holds(const PublicKey& key) const noexcept {
  return key == term_.authority || std::find(keys_.begin(), keys_.end(), key) != keys_.end();
}

}  // namespace quorumor
