// A relay whose uplink is slower than its setting `relay_bandwidth`.
#include "membership/paths/relay_bandwidth.h"

#include "site.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("relay bandwidth: a congestion halves what is carried, and the bandwidth then recovers") {
  constexpr std::size_t kSetting = 1'000'000;
  RelayBandwidth bandwidth(kSetting, 1s);
  Instant now;
  std::uint64_t carried = 0;
  std::optional<Instant> congested_at;
  const auto carry = [&](std::uint64_t rate, int seconds, bool is_congested) {
    for (int i = 0; i < seconds; ++i) {
      now += 1s;
      carried += rate;
      if (is_congested) congested_at = now;
      bandwidth.adapt(now, congested_at, carried);
    }
    return bandwidth.value();
  };
  CHECK(carry(20'000, 10, /*is_congested=*/true) == kSetting);
  CHECK(carry(400'000, 30, /*is_congested=*/false) == kSetting);
  CHECK(carry(400'000, 1, /*is_congested=*/true) == doctest::Approx(200'000).epsilon(0.01));
  CHECK(carry(200'000, 28, /*is_congested=*/false) == doctest::Approx(400'000).epsilon(0.01));
  CHECK(carry(400'000, 20, /*is_congested=*/true) == RelayBandwidth::kBandwidthMin);
  CHECK(carry(0, 59, /*is_congested=*/false) < kSetting / 10);
  CHECK(carry(0, 1, /*is_congested=*/false) == kSetting);
}

TEST_CASE("relay bandwidth: senders cannot keep a relay's uplink full") {
  constexpr std::uint64_t kUplinkBytes = 125'000;
  Site site(7);
  site.settle();
  site.world.set_uplink(8 * kUplinkBytes, 2s);
  const ByteVector junk(1000);
  const auto flood = [&](Duration time) {
    const std::uint64_t before = site.state(0).counters.bytes_carried;
    for (const Instant end = site.world.now() + time; site.world.now() < end; site.world.run_for(15ms)) {
      for (const Site::Index sender : {1U, 2U, 3U}) site.send(sender, 0, path::Carry{site.world.id(4), 0, junk});
    }
    return site.state(0).counters.bytes_carried - before;
  };
  CHECK(flood(2s) > 3 * kUplinkBytes);
  flood(28s);
  const std::uint64_t carried = flood(60s);
  CHECK(carried < 60 * kUplinkBytes);
  CHECK(carried > 20 * kUplinkBytes);
}
