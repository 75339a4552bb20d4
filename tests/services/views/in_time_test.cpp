// A leader in time: refused changes, quarantine, and voters that are gone for long.
#include "membership/state/forget_member.h"
#include "node/core/services.h"
#include "services/views/views_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct BlipLab : ViewsLab {
  explicit BlipLab(std::size_t members = 5, std::size_t voters = 3) : ViewsLab(members, Named{voters, true}) {
    for (const Index i : running()) kViewSettings[0].write(parts(i).config, Duration{20min}.count());
    world.run_for(10s);
  }

  void blip(const std::vector<Index>& members) {
    const std::size_t size = view(1)->members.size();
    for (const Index i : members) world.set_pause(i, true);
    REQUIRE(within(30s, [&] { return view(1)->members.size() == size - members.size(); }));
    for (const Index i : members) world.set_pause(i, false);
  }
  agreement::Round round() { return views(2).voter()->state().round; }
};

}  // namespace

TEST_CASE("in time: a voter that has forgotten a quarantine pauses, and does not slow the next failover") {
  BlipLab lab;
  lab.blip({4});
  lab.leave(1);
  lab.world.start(1);
  lab.world.run_for(5min);
  REQUIRE(lab.has(2, 1));
  REQUIRE_FALSE(lab.has(2, 4));
  const agreement::Round before = lab.round();
  REQUIRE(before > 3);
  lab.world.run_for(5min);
  CHECK(lab.round() - before <= 5 * 4);
  lab.world.crash(0, sim::Ending::process);
  CHECK(lab.within(2s, [&] { return !lab.has(2, 0); }));
}

TEST_CASE("in time: two voters whose changes are refused do not keep each other busy") {
  BlipLab lab(7, 5);
  lab.blip({5, 6});
  for (const BlipLab::Index voter : {1U, 3U}) {
    kViewSettings[0].write(lab.parts(voter).config, Duration{1s}.count());
    lab.world.run_for(3min);
  }
  const agreement::Round before = lab.round();
  REQUIRE(before > 5);
  lab.world.run_for(5min);
  CHECK(lab.round() - before <= 2 * 5 * 6);
  lab.world.crash(0, sim::Ending::process);
  CHECK(lab.within(3s, [&] { return !lab.has(2, 0); }));
}

TEST_CASE("in time: quarantine ends if a role would have no leader otherwise") {
  BlipLab lab;
  sim::NodeSpec db = spec("db", {0});
  db.roles = {"db"};
  const auto member = lab.world.add(db);
  lab.world.start(member);
  REQUIRE(lab.agree_on(6, 20s));
  for (int blips = 0; blips < 3; ++blips) {
    lab.blip(blips == 0 ? std::vector<BlipLab::Index>{4, member} : std::vector{member});
    CHECK(lab.within(10s, [&] { return lab.has(1, member); }));
  }
  CHECK_FALSE(lab.has(1, 4));
}

TEST_CASE("in time: a process that returns after an early failure escapes quarantine once") {
  BlipLab lab;
  for (const bool is_first : {true, false}) {
    const auto path = lab.world.set_path([&lab](BlipLab::Index from, BlipLab::Index to, Bytes datagram) {
      if (to == 4) lab.world.inject_refusal(from, lab.world.endpoint(to), datagram);
      return sim::PathEffect{to == 4, {}};
    });
    lab.world.reset_streams(4);
    lab.blip({4});
    lab.world.remove_path(path);
    CHECK(lab.within(3min, [&] { return lab.has(1, 4); }) == is_first);
    lab.world.run_for(3min);
  }
}

TEST_CASE("in time: a voter is not forgotten") {
  BlipLab lab;
  lab.parts(0).config.rank_after = lab.parts(0).config.reap_after = 20s;
  for (const BlipLab::Index gone : {2U, 4U}) lab.world.crash(gone);
  lab.world.run_for(3min);
  CHECK(lab.parts(0).table.find(lab.world.id(4)) == nullptr);
  CHECK(lab.parts(0).table.find(lab.world.id(2)) != nullptr);
  CHECK(sim::bring(lab.world, 0, [&](NodeCore& core) { return core.call(lab.world.now(), ForgetMember{"n2"}); }));
}

TEST_CASE("views: a node that is restored to a view in which it was the only voter finds the present one") {
  ViewsLab lab(1, ViewsLab::Named{0});
  lab.world.run_for(2s);
  const sim::Disk backup = lab.world.disk(0);
  // n2 joins later than n1, so it lacks the step after the backup.
  for (std::size_t members = 2; members <= 3; ++members) {
    lab.add();
    REQUIRE(lab.agree_on(members, 20s));
  }
  lab.leave(1);
  lab.leave(0);
  lab.world.restore_disk(0, backup, slot_of(*Votes::kDeclaration.file));
  lab.world.set_seeds(0, {2});
  lab.world.start(0);
  REQUIRE(lab.view(0)->number == ViewNumber{1, 1});
  CHECK(lab.settle(30s));
}

TEST_CASE("views: a paused node takes its whole backlog from a member that kept to the rate limit") {
  ViewsLab lab(3);
  lab.world.set_pause(1, true);
  for (int sent = 0; sent < 220; ++sent) {
    lab.say(0, 1, ViewMessage::Notice{});
    lab.world.run_for(15ms);
  }
  lab.world.set_pause(1, false);
  lab.world.run_for(100ms);
  CHECK(std::ranges::max(lab.parts(1).quotas.refused()) == 0);
}
