// Which members share a place, and that a draw is spread over such groups without favouring any member.
#include "defense/sampling/groups.h"
#include "crypto/primitives/drbg.h"
#include "defense/sampling/draw.h"

#include <doctest/doctest.h>

#include <set>

namespace quorumor {
namespace {

AddressRange range(std::string_view text) { return AddressRange::parse(text).value(); }
Endpoint endpoint_of(std::string_view text) { return Endpoint::parse(text).value(); }

TEST_CASE("groups: a zone, a named range, or the narrowest network") {
  const Groups groups({range("10.1.0.0/16"), range("10.0.0.0/8")});
  const auto are_together = [&](std::string_view zone, std::string_view address, std::string_view other_zone,
                                std::string_view other) {
    return Groups::are_together(groups.place(zone, endpoint_of(address)), groups.place(other_zone, endpoint_of(other)));
  };
  CHECK(are_together("", "192.0.2.1:1", "", "192.0.2.200:2"));
  CHECK_FALSE(are_together("", "192.0.2.1:1", "", "192.0.3.1:1"));
  CHECK(are_together("eu", "192.0.2.1:1", "eu", "198.51.100.1:1"));
  CHECK_FALSE(are_together("eu", "192.0.2.1:1", "us", "198.51.100.1:1"));
  CHECK(are_together("", "10.1.2.3:1", "", "10.1.99.3:1"));
  CHECK(are_together("", "10.7.2.3:1", "", "10.8.99.3:1"));        // both in 10.0.0.0/8 ...
  CHECK_FALSE(are_together("", "10.1.2.3:1", "", "10.8.99.3:1"));  // ... but the first range that fits counts
  CHECK(are_together("", "[2001:db8:1:2::1]:1", "", "[2001:db8:1:2::2]:1"));
  CHECK_FALSE(are_together("", "[2001:db8:1:2::1]:1", "", "[2001:db8:1:3::1]:1"));
}

TEST_CASE("groups: the hash of a named range stands for that of the widest network") {
  const ByteArray<16> secret{std::byte{7}};
  const Groups named({range("10.1.0.0/16"), range("10.2.0.0/16")}), none;
  const auto hash = [&](const Groups& groups, std::string_view address) {
    return groups.hash(secret, endpoint_of(address), {});
  };
  CHECK(hash(none, "10.1.0.1:1")[0] == hash(none, "10.2.0.1:1")[0]);
  CHECK(hash(named, "10.1.0.1:1")[0] != hash(named, "10.2.0.1:1")[0]);
  CHECK(hash(named, "10.1.0.1:1")[0] == hash(named, "10.1.9.1:1")[0]);
  CHECK(hash(named, "10.3.0.1:1") == hash(none, "10.3.0.1:1"));
  CHECK(hash(named, "10.1.0.1:1")[1] == hash(none, "10.1.0.1:1")[1]);
}

TEST_CASE("groups: an autonomous system stands for the widest network, unless a named range does") {
  const auto system_of = [](const Endpoint& e) { return e.address[0] == std::byte{10} ? 0U : 64'496U; };
  const Groups groups({range("198.51.100.0/24")}, system_of), none;
  const auto are_together = [&](std::string_view a, std::string_view b) {
    return Groups::are_together(groups.place("", endpoint_of(a)), groups.place("", endpoint_of(b)));
  };
  CHECK(are_together("192.0.2.1:1", "203.0.113.1:1"));
  CHECK_FALSE(are_together("10.0.2.1:1", "10.0.113.1:1"));  // of no known system
  const ByteArray<16> secret{std::byte{7}};
  const auto hash = [&](const Groups& of, std::string_view address) {
    return of.hash(secret, endpoint_of(address), {});
  };
  CHECK(hash(groups, "192.0.2.1:1")[0] == hash(groups, "203.0.113.1:1")[0]);
  CHECK(hash(groups, "192.0.2.1:1")[1] == hash(none, "192.0.2.1:1")[1]);
  CHECK(hash(groups, "198.51.100.1:1")[0] != hash(groups, "192.0.2.1:1")[0]);
  CHECK(hash(groups, "10.0.2.1:1") == hash(none, "10.0.2.1:1"));
}

// 84 members of two zones share a /24, and twelve of a third zone rent an address in a network of their own each.
TEST_CASE("draw_spread: three zones get a place each, and every member has the same chance" *
          doctest::test_suite("figures")) {
  struct Item {
    std::string_view zone;
    Endpoint address;
  };
  std::vector<Item> members;
  for (std::uint8_t i = 0; i < 96; ++i) {
    members.push_back(i < 84 ? Item{i % 2 == 0 ? "a" : "b", Endpoint::v4(10, 1, 1, i, 1)}
                             : Item{"c", Endpoint::v4(i, 0, 0, 1, 1)});
  }
  std::vector<Item*> all;
  for (Item& item : members) all.push_back(&item);
  const Groups groups;
  Drbg rng(ByteArray<32>{}, "groups test");
  std::vector<int> counts(members.size());
  int in_one_zone = 0;
  constexpr int kRounds = 340'000;
  for (int round = 0; round < kRounds; ++round) {
    const auto drawn = draw_spread<3>(
        rng, all, 3, [](const Item&) { return true; },
        [&](const Item& item) { return groups.place(item.zone, item.address); });
    std::set<std::string_view> zones;
    for (const Item* const item : drawn) {
      ++counts[static_cast<std::size_t>(item - members.data())];
      zones.insert(item->zone);
    }
    in_one_zone += zones.size() == 1 ? 1 : 0;
  }
  const double expected = 3.0 * kRounds / 96;
  double chi_square = 0;
  for (const int count : counts) chi_square += (count - expected) * (count - expected) / expected;
  CHECK(chi_square < 144);             // 95 degrees of freedom: one true generator in a thousand exceeds this
  CHECK(in_one_zone < kRounds / 100);  // a sixth, if zones were not regarded
}

}  // namespace
}  // namespace quorumor
