#include "defense/quota/stream_admission.h"

#include "defense/quota/source_shares.h"

#include <doctest/doctest.h>

#include <vector>

using namespace quorumor;

namespace {

Endpoint host(std::uint8_t network, std::uint8_t last) { return Endpoint::v4(10, 0, network, last, 4000); }
bool nobody(const Endpoint&) { return false; }
bool everybody(const Endpoint&) { return true; }

// Carries out what the admission decides, as a driver does.
struct Door {
  StreamAdmission admission{StreamCaps::from(64, false)};
  Instant now{100s};
  StreamAdmission::Id next = 1;
  std::vector<StreamAdmission::Id> displaced;

  // The id of the stream, or 0 if it was refused.
  StreamAdmission::Id knock(const Endpoint& from, bool (*is_known)(const Endpoint&) = nobody) {
    const auto answer = admission.admit_inbound(now, next, from, is_known);
    if (answer.displaced) {
      admission.release(*answer.displaced);
      displaced.push_back(*answer.displaced);
    }
    return answer.admitted ? next++ : 0;
  }
};

}  // namespace

TEST_CASE("the caps for 64 streams") {
  const StreamCaps caps = StreamCaps::from(64, false);
  CHECK(caps.total == 64);
  CHECK(caps.inbound == 48);
  CHECK(caps.known == 16);
  CHECK(caps.strangers == 16);
  CHECK(caps.prefix == 8);
  CHECK(StreamCaps::from(64, true).prefix == 16);
}

TEST_CASE("even the fewest streams leave one of each kind") {
  for (std::size_t most = 1; most < 8; ++most) {
    CAPTURE(most);
    const StreamCaps caps = StreamCaps::from(most, false);
    CHECK(caps.inbound >= 1);
    CHECK(caps.known >= 1);
    CHECK(caps.strangers >= 1);
    CHECK(caps.prefix >= 1);
    CHECK(caps.inbound <= caps.total);
  }
}

TEST_CASE("a flood holds its share of streams, and no more") {
  struct Case {
    const char* what;
    bool same_network, known;
    std::size_t held;
  };
  const Case cases[] = {
      {"strangers of one network", true, false, 8},
      {"strangers of many", false, false, 16},
      {"members of one network", true, true, 4 + 16},  // the first of them count as strangers
      {"members of many", false, true, 8 + 16},
  };
  for (const Case& c : cases) {
    CAPTURE(c.what);
    Door door;
    for (std::uint8_t i = 0; i < 200; ++i) {
      door.knock(c.same_network ? host(0, i) : host(i, 1), c.known ? everybody : nobody);
      CHECK(door.admission.open() <= c.held);
    }
    CHECK(door.admission.open() == c.held);
  }
}

TEST_CASE("strangers cannot keep members out") {
  Door door;
  for (std::uint8_t i = 0; i < 200; ++i) door.knock(host(i, 1));
  const std::size_t lost = door.displaced.size();
  for (std::uint8_t i = 0; i < 16; ++i) CHECK(door.knock(host(i, 2), everybody) != 0);
  CHECK(door.displaced.size() == lost);
}

TEST_CASE("thirty members that stay silent keep out neither a new node of their network nor another member") {
  Door door;
  for (int round = 0; round < 50; ++round) {
    door.now += 100ms;
    for (std::uint8_t i = 1; i <= 30; ++i) door.knock(host(0, i), everybody);
    if (round == 0) CHECK(door.knock(host(0, 100)) != 0);
  }
  CHECK(door.knock(host(0, 101), everybody) != 0);
}

TEST_CASE("a newcomer displaces a stream of the network that holds most, at once") {
  Door door;
  for (std::uint8_t i = 0; i < 8; ++i) REQUIRE(door.knock(host(0, i)) != 0);
  for (std::uint8_t i = 0; i < 8; ++i) REQUIRE(door.knock(host(1, i)) != 0);
  REQUIRE(door.displaced.empty());
  // All 16 places are taken. Newcomers from other networks get places all the same, the oldest of each network first.
  CHECK(door.knock(host(2, 1)) != 0);
  CHECK(door.displaced == std::vector<StreamAdmission::Id>{1});
  CHECK(door.knock(host(3, 1)) != 0);
  CHECK(door.displaced == std::vector<StreamAdmission::Id>{1, 9});
  // The flood itself does not.
  CHECK(door.knock(host(0, 9)) == 0);
  CHECK(door.displaced.size() == 2);
}

TEST_CASE("where all hold the same, a stream gives way only after kPatience without a proof") {
  Door door;
  for (std::uint8_t i = 0; i < 16; ++i) REQUIRE(door.knock(host(i, 1)) != 0);
  door.now += StreamAdmission::kPatience - 1ns;
  CHECK(door.knock(host(100, 1)) == 0);
  door.now += 1ns;
  CHECK(door.knock(host(100, 1)) != 0);
  CHECK(door.displaced == std::vector<StreamAdmission::Id>{1});
}

TEST_CASE("a stream whose peer has authenticated is never displaced") {
  Door door;
  for (std::uint8_t i = 0; i < 48; ++i) {
    const auto id = door.knock(host(i, 1));
    REQUIRE(id != 0);
    door.admission.proven(id);
    door.admission.proven(id);  // no effect
  }
  door.now += 1h;
  CHECK(door.knock(host(200, 1)) == 0);
  CHECK(door.knock(host(200, 1), everybody) == 0);
  CHECK(door.displaced.empty());
  // The rest is for dialling out.
  for (StreamAdmission::Id id = 1000; id < 1016; ++id) CHECK(door.admission.admit_outbound(id));
  CHECK_FALSE(door.admission.admit_outbound(2000));
}

TEST_CASE("whether somebody is known is asked only when it matters") {
  StreamAdmission admission{StreamCaps::from(64, false)};
  int asked = 0;
  const auto count = [&asked](const Endpoint&) { return ++asked, false; };
  for (std::uint8_t i = 0; i < 4; ++i) CHECK(admission.admit_inbound(Instant{1s}, i, host(0, i), count).admitted);
  CHECK(asked == 0);
  CHECK(admission.admit_inbound(Instant{1s}, 9, host(0, 9), count).admitted);
  CHECK(asked == 1);
}

TEST_CASE("own dials count in the total, and what ends makes room") {
  StreamAdmission admission{StreamCaps::from(8, false)};
  for (StreamAdmission::Id id = 1; id <= 8; ++id) REQUIRE(admission.admit_outbound(id));
  CHECK_FALSE(admission.admit_outbound(9));
  CHECK_FALSE(admission.admit_inbound(Instant{1s}, 10, host(1, 1), everybody).admitted);
  admission.release(1);
  CHECK(admission.open() == 7);
  CHECK(admission.admit_inbound(Instant{1s}, 10, host(1, 1), nobody).admitted);
}

TEST_CASE("networks: /24 and /48") {
  CHECK(network_of(Endpoint::v4(10, 1, 2, 3, 9)) == network_of(Endpoint::v4(10, 1, 2, 200, 10)));
  CHECK(network_of(Endpoint::v4(10, 1, 2, 3, 9)) != network_of(Endpoint::v4(10, 1, 3, 3, 9)));
  ByteArray<16> a{};
  a[0] = std::byte{0x20};
  a[5] = std::byte{1};
  ByteArray<16> b = a;
  b[6] = std::byte{0xff};  // beyond /48
  CHECK(network_of(Endpoint::v6(a, 1)) == network_of(Endpoint::v6(b, 2)));
  b[5] = std::byte{2};
  CHECK(network_of(Endpoint::v6(a, 1)) != network_of(Endpoint::v6(b, 1)));
}
