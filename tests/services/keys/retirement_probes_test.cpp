// A held retirement makes a node probe for the acks that it needs (services/keys/retirement_probes.h).
#include "sim/world/process.h"
#include "support/labs/rotation_lab.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

Config lan_by_command() {
  Config config = Config::lan();
  config.rotate_interval = 0s;
  return config;
}

std::uint64_t pings_of(const Stats& stats) {
  return stats.counters.messages_out[static_cast<std::size_t>(MessageKind::ping)];
}

}  // namespace

TEST_CASE("all of 70 members obey a retirement within 2 s, for about 32 probes each") {
  RotationLab lab(31, 70, 1, lan_by_command());
  lab.world.run_for(5s);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  const std::uint64_t before = lab.sum(pings_of);
  // The rotation may have counted a request for a key that its sender had got meanwhile.
  const auto drops_of = [](const Stats& s) { return dropped(s, DropReason::over_limit); };
  const std::uint64_t drops_before = lab.sum(drops_of);
  REQUIRE_FALSE(lab.retire(0, 1));
  CHECK(lab.world.run_until([&] { return lab.all_retired(1); }, 2s));
  lab.world.run_for(2s);
  CHECK(lab.sum(pings_of) - before <= lab.n * (Epochs::kAckersMost + 8));
  CHECK(lab.sum(drops_of) == drops_before);
  CHECK(lab.sum([](const Stats& s) { return std::ranges::max(s.over_budget); }) == 0);
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("a member that has missed a retirement gets it when it probes or is probed") {
  RotationLab lab(33, 30, 1, lan_by_command());
  lab.world.run_for(5s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(30s);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != 9 && b != 9; });
  REQUIRE_FALSE(lab.retire(0, 1));
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.world.peek(9).ring().retirement());
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  SUBCASE("its own ping") {
    CHECK(lab.world.run_until([&] { return lab.all_retired(1); }, 5s));
  }
  SUBCASE("a ping without rumors") {
    sim::with_core(lab.world, 1, [&](CoreAccess::Impl& core) {
      REQUIRE(core.probes.ping(*core.state.table.find(lab.world.id(9)), Sender::bare()));
    });
    lab.world.run_for(20ms);
    CHECK(lab.world.peek(9).ring().retirement());
  }
}

TEST_CASE("a member that is the last to hold a retirement does not wait for its probe cycle") {
  RotationLab lab(35, 40, 1, lan_by_command());
  lab.world.run_for(5s);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != 9 && b != 9; });
  REQUIRE_FALSE(lab.retire(0, 1));
  lab.world.run_for(900ms);
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  REQUIRE(lab.world.run_until([&] { return lab.world.peek(9).ring().retirement().has_value(); }, 5s));
  CHECK(lab.world.run_until([&] { return lab.all_retired(1); }, 500ms));
}

TEST_CASE("a false note about retirements changes nothing, and gets few replies") {
  RotationLab lab(34, 4, 1, lan_by_command());
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(5s);
  REQUIRE_FALSE(lab.retire(0, 1));
  lab.world.run_for(5s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(5s);
  const auto replies = [&] {
    return lab.world.peek(1).stats().counters.messages_out[static_cast<std::size_t>(MessageKind::want)];
  };
  const std::uint64_t before = replies();
  for (const std::byte claimed : {std::byte{2}, std::byte{0}, std::byte{0}, std::byte{0}}) {
    Message ping;  // handed to the receiver, because a core's Sender writes only true notes
    ping.kind = MessageKind::ping;
    REQUIRE(ping.notes.add(kRetiredNote, ByteArray<4>{claimed}));
    sim::with_core(lab.world, 1, [&](CoreAccess::Impl& core) {
      core.state.services.tell(&Service::on_frame, *core.state.table.find(lab.world.id(3)), std::nullopt, ping);
    });
    lab.world.run_for(500ms);
  }
  CHECK(replies() == before + 1);
  CHECK(lab.world.peek(1).ring().retired_floor() == Epoch{1});
}

TEST_CASE("a node that cannot get the acks for a retirement probes each member once, and does not obey") {
  RotationLab lab(32, 10, 1, lan_by_command());
  lab.world.run_for(5s);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return (a == 0) == (b == 0); });
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE_FALSE(lab.retire(0, 1));
  const auto& core = CoreAccess::impl(lab.world.peek(0));
  lab.world.run_for(250ms);
  for (std::size_t i = 1; i < lab.n; ++i) CHECK(core.probes.is_running(lab.world.id(i), ProbeKind::check));
  CHECK_FALSE(core.retirement_probes.next_deadline());
  lab.world.run_for(5s);
  CHECK_FALSE(core.retirement_probes.next_deadline());
  CHECK(lab.world.peek(0).ring().retired_floor() == Epoch{});
}
