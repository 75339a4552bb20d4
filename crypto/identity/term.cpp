#include "crypto/identity/term.h"

#include "base/assert.h"

#include <algorithm>
#include <functional>

namespace quorumor {
namespace {

constexpr std::uint8_t kTermVersion = 1;

bool has_root_shape(const Root& root) noexcept {
  return root.threshold >= 1 && root.threshold <= root.keys.size() && root.keys.size() <= kRootKeysMax &&
         std::ranges::adjacent_find(root.keys, std::greater_equal<>{}) == root.keys.end();
}

void write_root(Writer& out, const Root& root) noexcept {
  out.u8(root.threshold);
  out.u8(static_cast<std::uint8_t>(root.keys.size()));
  for (const PublicKey& key : root.keys) out.raw(key);
}

}  // namespace

std::optional<Root> Root::make(std::size_t threshold, std::vector<PublicKey> keys) {
  if (threshold > kRootKeysMax) return std::nullopt;
  std::ranges::sort(keys);
  Root root{static_cast<std::uint8_t>(threshold), std::move(keys)};
  if (!has_root_shape(root) || !std::ranges::all_of(root.keys, is_valid_public_key)) return std::nullopt;
  return root;
}

Digest Root::fingerprint() const {
  ByteArray<kTermContentMax> buffer;
  Writer out(buffer);
  write_root(out, *this);
  return hash("quorumor root", {out.finish()});
}

std::string Root::to_string() const { return std::to_string(threshold) + " of " + std::to_string(keys.size()); }

ClusterId Term::id(const ClusterId& cluster) const noexcept {
  if (number == 1) return cluster;
  ByteArray<4> count;
  store_le(count.data(), number);
  return hash("quorumor term", {cluster, count, authority});
}

ByteVector encode_term(const Term& term) {
  QUORUMOR_ASSERT(has_root_shape(term.root));
  ByteArray<kTermContentMax> buffer;
  Writer out(buffer);
  out.u8(kTermVersion);
  out.u32(term.number);
  out.raw(term.authority);
  out.u32(term.features);
  write_root(out, term.root);
  return to_vector(out.finish());
}

ByteVector sign_term(const SigningKey& authority, const ClusterId& cluster, const Term& term) {
  const ByteVector content = encode_term(term);
  return join_record(content, authority.sign(SignDomain::term, cluster, content));
}

std::optional<Term> read_term(Reader& in) {
  const std::uint8_t version = in.u8();
  Term term;
  term.number = in.u32();
  term.authority = in.array<32>();
  term.features = in.u32();
  term.root.threshold = in.u8();
  const std::size_t keys = in.u8();
  if (in.failed() || version != kTermVersion || keys > kRootKeysMax) return std::nullopt;
  for (std::size_t i = 0; i < keys; ++i) term.root.keys.push_back(in.array<32>());
  const bool is_in_range = term.number >= 1 && term.number <= kTermsMax && (term.number > 1 || term.features == 0);
  if (in.failed() || !is_in_range || !has_root_shape(term.root)) return std::nullopt;
  return term;
}

std::optional<Term> decode_term_record(Bytes record) {
  if (!is_term_record(record)) return std::nullopt;
  Reader in(content_of(record));
  auto term = read_term(in);
  if (!in.finish()) return std::nullopt;
  return term;
}

}  // namespace quorumor
