// Basalt's published results, small: docs/guide/benchmarks.md has them at the paper's size.
#include "sim/sampling/peer_views.h"
#include "crypto/primitives/drbg.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

using sim::run_views;
using sim::ViewsResult;
using sim::ViewsSetting;

ViewsSetting small(std::uint32_t liars_ppm) {
  ViewsSetting out;
  out.nodes = 300;
  out.steps = 60;
  out.view = 60;
  out.liars_ppm = liars_ppm;
  return out;
}

TEST_CASE("basalt: attackers that flood members with their names get little more than their share of the views" *
          doctest::test_suite("figures")) {
  for (const std::uint32_t ppm : {100'000U, 200'000U, 300'000U}) {
    CAPTURE(ppm);
    const ViewsResult result = run_views(small(ppm), 1);
    CHECK(result.liars > 0.95 * ppm / 1e6);
    CHECK(result.liars < 1.10 * ppm / 1e6);
    CHECK(result.samples < 1.10 * ppm / 1e6);
    CHECK(result.isolated == 0);
  }
}

TEST_CASE("basalt: a fifth of the members, in one /24 of a hundred networks, get a hundredth of the samples" *
          doctest::test_suite("figures")) {
  ViewsSetting setting = small(188'000);
  setting.by_network = true;
  const ViewsResult result = run_views(setting, 1);
  CHECK(result.samples > 0);
  CHECK(result.samples < 0.02);
}

// With small views in a larger cluster, where basalt alone fails.
TEST_CASE("basalt with a trusted tenth: a quarter that attacks gets little more than a quarter of the views" *
          doctest::test_suite("figures")) {
  ViewsSetting setting = small(260'000);
  setting.nodes = 1500;
  setting.view = 30;
  CHECK(run_views(setting, 1).liars > 0.6);
  setting.trusted_ppm = 100'000;
  CHECK(run_views(setting, 1).liars < 0.35);
}

TEST_CASE("a rumor reaches everybody over views of a few, and nobody beyond the views" *
          doctest::test_suite("figures")) {
  ViewsSetting setting = small(10'000);
  setting.nodes = 2000;
  setting.steps = 30;
  const ViewsResult result = run_views(setting, 1);
  CHECK(result.gossip.reached == 1);
  CHECK(result.gossip.sent == 16);

  Drbg rng(ByteArray<32>{}, "view gossip");
  const std::vector<std::vector<std::uint32_t>> halves = {{1}, {0}, {3, 4}, {2}, {}};
  const sim::ViewGossip gossip = sim::gossip_over(halves, 3, 4, rng);
  CHECK(gossip.reached == 0.5);
  CHECK(gossip.rounds == 1);
}

TEST_CASE("brahms, the control, gives them most of each view") {
  ViewsSetting setting = small(200'000);
  setting.sampler = sim::SamplerKind::brahms;
  CHECK(run_views(setting, 1).liars > 0.6);
}

TEST_CASE("the seed is all chance there is") {
  CHECK(run_views(small(100'000), 7).liars == run_views(small(100'000), 7).liars);
  CHECK(run_views(small(100'000), 7).liars != run_views(small(100'000), 8).liars);
}

}  // namespace
}  // namespace quorumor
