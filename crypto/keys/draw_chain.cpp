#include "crypto/keys/draw_chain.h"

#include "base/assert.h"
#include "crypto/keys/announcement.h"

#include <chrono>

namespace quorumor {
namespace {

Digest hash_link(const Digest& link) noexcept { return hash("quorumor draw link", {link}); }

}  // namespace

DrawNumber draw_number(WallTime at) noexcept {
  QUORUMOR_ASSERT(unix_seconds(at) >= 0);
  return {static_cast<std::uint64_t>(unix_seconds(at)) / 3600};
}

bool is_link(const DrawOrigin& origin, DrawNumber number, const Digest& link) noexcept {
  if (number < origin.first || number.value - origin.first.value >= kDrawLinks) return false;
  Digest at = link;
  for (std::uint64_t n = origin.first.value; n <= number.value; ++n) at = hash_link(at);
  return at == origin.tip;
}

Digest observer_seed(const ClusterId& cluster, const NodeId& signer, const Digest& link) noexcept {
  return hash("quorumor seed", {cluster, signer, link});
}

DrawChain::DrawChain(const SigningKey& identity, std::uint32_t links) noexcept
    : root_(Secret<32>::zeroed()), links_(links) {
  QUORUMOR_ASSERT(links >= 1 && links <= kDrawLinks);
  const Secret<32> seed = identity.seed();
  keyed_hash(root_.bytes(), seed.bytes(), "quorumor draw chain", {});
}

std::optional<Digest> DrawChain::link(const std::optional<DrawOrigin>& origin, WallTime at) const noexcept {
  if (!origin || unix_seconds(at) < 0 || unix_millis(at) > kSignedTimeMax) return std::nullopt;
  const DrawNumber number = draw_number(at);
  if (number < origin->first || number.value - origin->first.value >= links_) return std::nullopt;
  const Digest out = link_before_end(links_ - 1 - (number.value - origin->first.value));
  return is_link(*origin, number, out) ? std::optional(out) : std::nullopt;
}

Digest DrawChain::link_before_end(std::uint64_t steps) const noexcept {
  Digest at;
  std::memcpy(at.data(), root_.bytes().data(), at.size());
  for (std::uint64_t i = 0; i < steps; ++i) at = hash_link(at);
  return at;
}

}  // namespace quorumor
