#include "membership/detect/return_path.h"

#include "crypto/primitives/hash.h"

namespace quorumor {

Sequence ReturnPath::next(const NodeId& whom, const std::optional<Endpoint>& at) noexcept {
  counter_ = (counter_ + 1) % kCounters;
  if (counter_ == 0) counter_ = 1;  // so that no sequence is zero, whatever the token
  return Sequence{counter_ << kTokenBits | token(counter_, whom, at)};
}

bool ReturnPath::proves(const NodeId& whom, const std::optional<Endpoint>& from, Sequence answered) const noexcept {
  const std::uint64_t counter = answered.value >> kTokenBits;
  if ((counter_ - counter) % kCounters >= kRecent) return false;
  return (answered.value & ((std::uint64_t{1} << kTokenBits) - 1)) == token(counter, whom, from);
}

std::uint64_t ReturnPath::token(std::uint64_t counter, const NodeId& whom,
                                const std::optional<Endpoint>& at) const noexcept {
  constexpr std::size_t kAddress = sizeof(Endpoint::address);
  ByteArray<8 + sizeof(NodeId) + 1 + 2 + kAddress> said{};
  std::byte* to = said.data();
  store_le(to, counter);
  std::memcpy(to + 8, whom.data(), whom.size());
  if (at) {
    to += 8 + whom.size();
    to[0] = static_cast<std::byte>(1 + static_cast<unsigned>(at->family));
    store_le(to + 1, at->port);
    std::memcpy(to + 3, at->address.data(), kAddress);
  }
  return siphash(key_, said) >> (64 - kTokenBits);
}

}  // namespace quorumor
