#include "membership/spread/zone_lab.h"
#include "services/payloads/fetchers.h"
#include "services/payloads/payload_lab.h"

namespace quorumor::test {
namespace {

using Index = ZoneLab::Index;

TEST_CASE("fetchers: each chunk has exactly one fetcher in a zone") {
  for (const std::size_t members : {1U, 3U, 4U, 30U}) {
    for (const std::size_t chunks : {1U, 5U, 64U}) {
      ChunkSet all;
      std::size_t sum = 0;
      for (std::size_t rank = 0; rank < members; ++rank) {
        const ChunkSet own = chunks_to_fetch_across(chunks, {rank, members}, 0);
        all = all | own;
        sum += own.size();
      }
      CHECK(all == ChunkSet::first(chunks));
      CHECK(sum == chunks);
    }
  }
}

TEST_CASE("fetchers: each timeout doubles the members that may fetch any chunk") {
  for (const std::size_t timeouts : {1U, 2U, 3U, 100U}) {
    for (std::size_t rank = 0; rank < 40; ++rank) {
      const bool may = timeouts == 100 || rank < kFetchers << timeouts;
      CHECK(chunks_to_fetch_across(9, {rank, 40}, timeouts) == (may ? ChunkSet::first(9) : ChunkSet{}));
    }
  }
}

TEST_CASE("payloads: each chunk crosses to a zone once, and the counters show it") {
  constexpr std::size_t kSize = kMiB / 2;
  ZoneLab lab({5, 6});
  std::uint64_t crossed = 0;
  lab.world.set_stream_sent_tap(
      [&](Index from, Index to, Bytes data) { crossed += lab.crosses(from, to) ? data.size() : 0; });
  const std::uint64_t counted = lab.total(&Counters::bytes_out_across_zones);
  REQUIRE(lab.spreads_event(0, kSize));
  CHECK(crossed > kSize);
  CHECK(crossed < kSize + kSize / 10);
  CHECK(lab.total(&Counters::bytes_out_across_zones) - counted > kSize);
  CHECK(lab.total(&Counters::bytes_out_across_zones) - counted < kSize + kSize / 10);
}

// Of three silent members among six, at least one is a fetcher.
TEST_CASE("payloads: other members cross when fetchers bring nothing") {
  for (const bool repairs : {true, false}) {
    ZoneLab lab({4, 6});
    if (!repairs) lab.switch_off(&Ablation::zone_repair);
    for (Index silent = 7; silent < 10; ++silent) lab.state(silent).config.streams_max = 0;
    REQUIRE_FALSE(lab.world.broadcast(0, "news", std::string(8 * limits::kChunk, 'x')));
    lab.world.run_for(8s);
    CHECK(lab.delivered() == (repairs ? 7 : 4));
  }
}

}  // namespace
}  // namespace quorumor::test
