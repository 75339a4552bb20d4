// A member that always shows another digest than everybody else: as if it knew something, which it never tells.
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("a member that always shows another digest causes one sync in 30 s at each other, not one with everybody") {
  constexpr std::size_t kNodes = 5, kLiar = 3;
  sim::World world(61);
  form_cluster(world, kNodes);
  auto& liar = CoreAccess::impl(world.core(kLiar)).state;
  const Revocation nobody{NodeId{std::byte{1}}, Serial{1}, WallTime{}, ""};
  liar.verdicts.add(nobody, Digest{std::byte{7}}, ByteVector(200));  // no authority has signed it
  liar.config.sync_patience = 10min;                                 // it does not look for the reason itself
  liar.config.probe_interval = 200ms;                                // and nearly every ping comes from it
  std::array<std::uint64_t, kNodes> before{};
  const auto dialled = [&](std::size_t i) { return world.peek(i).stats().counters.streams_out; };
  for (std::size_t i = 0; i < kNodes; ++i) before[i] = dialled(i);
  world.run_for(5min);
  for (std::size_t i = 0; i < kNodes; ++i) {
    CAPTURE(i);
    if (i != kLiar) CHECK(dialled(i) - before[i] <= 15);  // with each other member in turn: 30
  }
}
