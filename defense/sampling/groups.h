// What a group of members is: members that may fail together, or lie together, because they share a place. Whatever
// spreads a choice over groups uses the definition here:
//
//  * The networks of the address. IPv4: the /8, the /16, the /24; IPv6: the /32, the /48, the /64.
//  * The ranges that this node's operator has named (setting `networks`). A range stands for the widest network of the
//    addresses in it. Why: the sites of one company often share 10.0.0.0/8, and only the operator knows where one site
//    ends.
//  * The autonomous system that announces the address, if the operator has given a database of them (`asn_database`).
//    The system stands for the widest network of addresses that no named range contains. Why: one company may announce
//    parts of many /8s, and rent them to anybody. They fail together, and are an attacker's cheapest way into many
//    networks.
//  * The zone in the credential, where an authority has signed it. A node that admits itself chooses its zone, and
//    would choose a new one for each identity: there, zones are no groups.
//
// Ports do not matter. Not thread-safe while the ranges change.
#pragma once

#include "base/address_range.h"
#include "base/assert.h"
#include "crypto/primitives/hash.h"

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>
#include <vector>

namespace quorumor {

// Keyed hashes of a member's networks, by which `Basalt` (basalt.h) chooses networks first and members second:
//
//   hashes[0]       the named range, or else the autonomous system, or else the widest network
//   hashes[1], [2]  the next, the narrowest
//   hashes[3]       the id
//
// SipHash-2-4 under a secret of this node: nobody can choose an address or an id that it prefers. 8 bytes each.
using NetworkHashes = std::array<std::uint64_t, 4>;

class Groups {
 public:
  static constexpr std::size_t kRangesMost = 64;

  // The number of the autonomous system that announces an address; 0: unknown. Always the same for an address.
  using SystemOf = std::function<std::uint32_t(const Endpoint&)>;

  Groups() = default;
  // Of two ranges that contain an address, the first counts. Requires: at most kRangesMost.
  explicit Groups(std::vector<AddressRange> ranges, SystemOf system_of = {})
      : ranges_(std::move(ranges)), system_of_(std::move(system_of)) {
    QUORUMOR_ASSERT(ranges_.size() <= kRangesMost);
  }

  // Where a member is. Members in order of their places have the others of their group beside them.
  struct Place {
    std::string_view zone;     // empty: none that counts
    std::size_t range = 0;     // from 1; 0: in none that is named
    std::uint32_t system = 0;  // 0: unknown
    Endpoint address;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  Place place(std::string_view zone, const Endpoint& address) const noexcept {
    return {zone, range_of(address), system_of(address), address};
  }
  // True if the two share a zone, a named range, an autonomous system, or the narrowest network.
  static bool are_together(const Place& a, const Place& b) noexcept {
    if (!a.zone.empty() && a.zone == b.zone) return true;
    if (a.range != 0 && a.range == b.range) return true;
    if (a.system != 0 && a.system == b.system) return true;
    const std::size_t narrowest = widest_bytes(a.address) + 2 * step_bytes(a.address);
    return a.address.family == b.address.family &&
           std::equal(a.address.address.begin(), a.address.address.begin() + narrowest, b.address.address.begin());
  }

  NetworkHashes hash(const ByteArray<16>& secret, const Endpoint& address, Bytes id) const noexcept {
    ByteArray<9> text{static_cast<std::byte>(address.family)};
    std::copy_n(address.address.begin(), 8, text.begin() + 1);
    NetworkHashes out{};
    for (std::size_t level = 0; level < 3; ++level) {
      out[level] = siphash(secret, Bytes(text).first(1 + widest_bytes(address) + level * step_bytes(address)));
    }
    if (const std::size_t range = range_of(address); range != 0) {
      out[0] = siphash(secret, ByteArray<2>{std::byte{0xff}, static_cast<std::byte>(range)});  // no family
    } else if (const std::uint32_t system = system_of(address); system != 0) {
      ByteArray<5> named{std::byte{0xfe}};
      store_le<std::uint32_t>(named.data() + 1, system);
      out[0] = siphash(secret, named);
    }
    out[3] = siphash(secret, id);
    return out;
  }

 private:
  static constexpr std::size_t widest_bytes(const Endpoint& e) noexcept {
    return e.family == Endpoint::Family::v4 ? 1 : 4;
  }
  static constexpr std::size_t step_bytes(const Endpoint& e) noexcept {
    return e.family == Endpoint::Family::v4 ? 1 : 2;
  }
  std::uint32_t system_of(const Endpoint& address) const { return system_of_ ? system_of_(address) : 0; }
  std::size_t range_of(const Endpoint& address) const noexcept {
    const auto found =
        std::find_if(ranges_.begin(), ranges_.end(), [&](const AddressRange& r) { return r.contains(address); });
    return found == ranges_.end() ? 0 : static_cast<std::size_t>(found - ranges_.begin()) + 1;
  }

  std::vector<AddressRange> ranges_;
  SystemOf system_of_;
};

}  // namespace quorumor
