#include "membership/parts/services/leave_confirmations.h"

#include "membership/paths/site.h"

namespace quorumor {
namespace {

TEST_CASE("leave: a confirmation counts if it was asked for after the last change, and while its peer stays") {
  test::Site site(2);
  site.settle(2s);
  LeaveConfirmations confirmations;
  const NodeId peer = site.world.id(1);
  const auto count = [&] { return confirmations.count(site.state(0).table); };
  const Instant asked_at = site.state(0).now;

  confirmations.on_confirmed(peer);
  confirmations.on_asked(site.member(1, 0), asked_at);
  confirmations.on_confirmed(peer, asked_at - 1ms);
  CHECK(count() == 0);
  confirmations.on_asked(site.member(1, 0), asked_at + 1s);
  confirmations.on_confirmed(peer, asked_at);
  REQUIRE(count() == 1);

  SUBCASE("a change") { confirmations.on_change(); }
  SUBCASE("signs of a leave") { confirmations.withdraw(peer); }
  SUBCASE("a leave") { site.world.leave(1); }
  SUBCASE("a restart") { site.world.restart(1); }
  site.world.run_for(3s);
  confirmations.on_confirmed(peer);
  CHECK(count() == 0);
}

}  // namespace
}  // namespace quorumor
