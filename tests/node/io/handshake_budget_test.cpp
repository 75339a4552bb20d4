#include "node/io/tls/handshake_budget.h"

#include "node/io/runtime/member_addresses.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

constexpr ByteArray<16> kSecret{std::byte{7}};

bool known(const Endpoint&) { return true; }
bool unknown(const Endpoint&) { return false; }
Endpoint host(unsigned network, unsigned last = 1) {
  return Endpoint::v4(10, static_cast<std::uint8_t>(network / 256), static_cast<std::uint8_t>(network),
                      static_cast<std::uint8_t>(last), 4000);
}

// How many of a flood of `per_ms` connections a millisecond are let in within `seconds`; from one address, or many.
unsigned flood(HandshakeBudget& budget, unsigned per_ms, unsigned seconds, unsigned networks,
               bool (*is_known)(const Endpoint&)) {
  unsigned in = 0, n = 0;
  for (unsigned ms = 0; ms < 1000 * seconds; ++ms) {
    for (unsigned i = 0; i < per_ms; ++i) {
      in += budget.spend(Instant{100s} + ms * 1ms, host(n++ % networks), is_known) ? 1 : 0;
    }
  }
  return in;
}

}  // namespace

TEST_CASE("a flood gets what the buckets hold, however fast it is") {
  for (const unsigned per_ms : {1U, 3U, 50U}) {
    CAPTURE(per_ms);
    HandshakeBudget one{kSecret};
    CHECK(flood(one, per_ms, 10, 1, unknown) <= 10 * 60 + HandshakeBudget::kOfNetwork.burst());
    HandshakeBudget many{kSecret};
    const unsigned in = flood(many, per_ms, 10, 1000, unknown);
    CHECK(in <= 10 * 100 + HandshakeBudget::kAnybody.burst());
    CHECK(in > 900);
    HandshakeBudget members{kSecret};
    CHECK(flood(members, per_ms, 10, 1000, known) <= 2 * (10 * 100 + HandshakeBudget::kAnybody.burst()));
  }
}

TEST_CASE("a flood from one network does not keep another network out, nor a member") {
  HandshakeBudget budget{kSecret};
  unsigned strangers = 0, members = 0;
  for (unsigned ms = 0; ms < 30'000; ++ms) {
    const Instant now = Instant{100s} + ms * 1ms;
    for (int i = 0; i < 3; ++i) budget.spend(now, host(1), unknown);
    if (ms % 1000 == 0) strangers += budget.spend(now, host(2), unknown) ? 1 : 0;
    if (ms % 1000 == 500) members += budget.spend(now, host(1, 2), known) ? 1 : 0;
  }
  CHECK(strangers == 30);
  CHECK(members == 30);
}

TEST_CASE("a member that opens streams without end does not keep another member out") {
  HandshakeBudget budget{kSecret};
  unsigned in = 0;
  for (unsigned ms = 0; ms < 30'000; ++ms) {
    const Instant now = Instant{100s} + ms * 1ms;
    for (unsigned network = 10; network < 20; ++network) budget.spend(now, host(network), unknown);
    for (int i = 0; i < 3; ++i) budget.spend(now, host(1), known);
    if (ms % 1000 == 0) in += budget.spend(now, host(1, 2), known) ? 1 : 0;
  }
  CHECK(in == 30);
}

TEST_CASE("a member that opens streams without end does not keep a new node of its network out") {
  HandshakeBudget budget{kSecret};
  flood(budget, 3, 1, 1, known);
  CHECK(budget.spend(Instant{100s} + 999ms, host(0, 2), unknown));
}

TEST_CASE("a fleet that starts at once is let in; whether somebody is known is asked only when it matters") {
  HandshakeBudget budget{kSecret};
  int asked = 0;
  const auto ask = [&asked](const Endpoint&) { return ++asked, false; };
  const Endpoint loopback = Endpoint::v4(127, 0, 0, 1, 4000);
  for (unsigned i = 0; i < HandshakeBudget::kAnybody.burst(); ++i) CHECK(budget.spend(Instant{1s}, loopback, ask));
  CHECK(asked == 0);
  CHECK_FALSE(budget.spend(Instant{1s}, loopback, ask));
  CHECK(asked == 1);
}

TEST_CASE("members' addresses are listed once a second at most, and ports do not matter") {
  MemberAddresses addresses;
  int listed = 0;
  std::vector<Endpoint> members{Endpoint::v4(10, 0, 0, 2, 7947), Endpoint::v4(10, 0, 0, 1, 7947)};
  const auto list = [&] { return ++listed, members; };
  CHECK(addresses.contains(Endpoint::v4(10, 0, 0, 1, 50'000), Instant{}, list));
  CHECK_FALSE(addresses.contains(Endpoint::v4(10, 0, 0, 3, 7947), Instant{}, list));
  members.push_back(Endpoint::v4(10, 0, 0, 3, 7947));
  CHECK_FALSE(addresses.contains(Endpoint::v4(10, 0, 0, 3, 7947), Instant{999ms}, list));
  CHECK(listed == 1);
  CHECK(addresses.contains(Endpoint::v4(10, 0, 0, 3, 1), Instant{1s}, list));
  CHECK(listed == 2);
}
