// Shares a rate among the sources of requests that nobody has authenticated yet: handshakes, introductions. All sources
// together use at most the common rate, and each at most its own. The last quarter of the common burst is reserved for
// sources that have used nothing lately, so a flood from a few sources does not keep the others out.
//
// An attacker can still: use up what is shared, from enough sources; a newcomer then gets through by chance. UDP
// sources can be forged. So what a refusal delays must arrive by another way too.
//
// Sources are counted in a table of fixed size, by a hash under a secret: two that have the same place share its
// budget, and nobody can choose with whom. 8 bytes a place. Not thread-safe.
#pragma once

#include "base/endpoint.h"
#include "base/gcra.h"
#include "crypto/primitives/hash.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace quorumor {

// The /24 or /48 network of an address; port 0.
inline Endpoint network_of(const Endpoint& address) noexcept {
  Endpoint out = address;
  out.port = 0;
  const std::size_t kept = address.family == Endpoint::Family::v4 ? 3 : 6;
  std::fill(out.address.begin() + static_cast<std::ptrdiff_t>(kept), out.address.end(), std::byte{0});
  return out;
}

class SourceShares {
 public:
  struct Rates {
    Rate common, one;
  };
  SourceShares(const ByteArray<16>& secret, const Rates& rates, std::size_t places)
      : secret_(secret), rates_(rates), sources_(places) {}

  // `source`: an address, or a network; its port is ignored. nullopt: an address that all have, as
  // in a loopback cluster; only the common rate counts then. `units`: the most that the request may use.
  bool allows(Instant now, const std::optional<Endpoint>& source, std::uint32_t units = 1) const noexcept {
    if (!source) return common_.allows(now, rates_.common, units);
    const Gcra& one = sources_[place_of(*source)];
    const bool is_fresh = one.allows(now, rates_.one, rates_.one.burst());
    return one.allows(now, rates_.one, units) &&
           common_.allows(now, rates_.common, is_fresh ? units : rates_.common.burst() / 4 + units);
  }
  // Requires: so much is allowed. A bucket does not take what it does not have.
  void charge(Instant now, const std::optional<Endpoint>& source, std::uint32_t units = 1) noexcept {
    common_.take(now, rates_.common, units);
    if (source) sources_[place_of(*source)].take(now, rates_.one, units);
  }
  bool take(Instant now, const std::optional<Endpoint>& source) noexcept {
    return allows(now, source) && (charge(now, source), true);
  }

 private:
  std::size_t place_of(const Endpoint& source) const noexcept {
    ByteArray<17> text{};
    std::copy(source.address.begin(), source.address.end(), text.begin());
    text[16] = static_cast<std::byte>(source.family);
    return static_cast<std::size_t>(siphash(secret_, text) % sources_.size());
  }

  ByteArray<16> secret_;
  Rates rates_;
  Gcra common_;
  std::vector<Gcra> sources_;
};

}  // namespace quorumor
