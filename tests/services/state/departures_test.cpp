// Member state when members leave, die and restart.
#include "state_lab.h"

#include "node/core/services.h"

using namespace quorumor;
using test::set_to;
using test::StateLab;
using test::Values;

namespace {

// Ends the process as soon as its leave is done. Returns how long that took.
Duration stop_in_order(StateLab& lab, StateLab::Index node) {
  const Instant begun = lab.world.now();
  const std::size_t before = lab.world.count(Event::Kind::left);
  lab.world.leave(node);
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Event::Kind::left) > before; }, 10s));
  lab.world.crash(node);
  return lab.world.now() - begun;
}

Config with_large_states() {
  Config config;
  config.of_services["state_max"] = std::int64_t{1} << 20;
  return config;
}

}  // namespace

TEST_CASE("a change of any size just before a leave reaches all members") {
  for (const std::size_t size : {100U, 2000U, 1'000'000U}) {
    CAPTURE(size);
    StateLab lab(5, with_large_states());
    const Values values{{"k", std::string(size, 'x')}};
    lab.set(2, "k", values.at("k"));
    CHECK(stop_in_order(lab, 2) < 2s);
    CHECK(lab.within(20s, [&] { return lab.all_see(2, values); }));
    CHECK(lab.world.count(Event::Kind::undeliverable) == 0);
  }
}

TEST_CASE("members that leave together do not confirm each other's state") {
  StateLab lab(3);
  lab.world.set_pause(2, true);
  for (const StateLab::Index node : {0U, 1U}) lab.set(node, "k", std::string(2000, 'x'));
  for (const StateLab::Index node : {0U, 1U}) lab.world.leave(node);
  lab.world.run_for(lab.config.leave_linger + 1s);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 2);
}

TEST_CASE("a leaving node hands over a change whose head was lost") {
  StateLab lab(3);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != 2 && b != 2; });
  lab.set(2, "k", "v");
  lab.world.run_for(700ms);
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  stop_in_order(lab, 2);
  CHECK(lab.within(20s, [&] { return lab.all_see(2, {{"k", "v"}}); }));
}

TEST_CASE("a leave waits for a change that is still being written") {
  StateLab lab(3);
  std::vector<Output> others;
  lab.world.add_meddler(2, [&](NodeCore&, std::span<const Output> outputs) {
    others.assign(outputs.begin(), outputs.end());
    std::erase_if(others, [](const Output& output) {
      const auto* const persist = std::get_if<Persist>(&output);
      return persist != nullptr && persist->what == slot_of(OwnState::kFile);
    });
    return std::span<const Output>(others);
  });
  const Values values{{"k", std::string(2000, 'x')}};
  lab.set(2, "k", values.at("k"));
  lab.world.leave(2);
  lab.world.run_for(1s);
  CHECK(lab.world.count(Event::Kind::left) == 0);
  lab.world.act(2, [&](NodeCore& core) { return core.on_written(lab.world.now(), slot_of(OwnState::kFile), true); });
  CHECK(lab.within(5s, [&] { return lab.all_see(2, values); }));
}

TEST_CASE("a leave that cannot hand over the state says so") {
  StateLab lab(3);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != 2 && b != 2; });
  lab.set(2, "k", "v");
  lab.world.leave(2);
  lab.world.run_for(lab.config.leave_linger + 1s);
  CHECK(lab.count(2, "state_not_handed_over") == 1);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 1);
}

TEST_CASE("a member that was cut off gets the last change of one that has gone meanwhile") {
  enum class End : std::uint8_t { leave, restart_and_leave, crash };
  for (const End end : {End::leave, End::restart_and_leave, End::crash}) {
    CAPTURE(static_cast<int>(end));
    StateLab lab(4);
    lab.set(1, "service", "address");
    REQUIRE(lab.reaches_all(1, 1s));
    lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != 2 && b != 2; });
    if (end == End::restart_and_leave) lab.world.restart(1);
    lab.world.run_for(3s);
    const Values values{{"large", std::string(3000, 'x')}};
    lab.change(1, {{"service"}, set_to("large", values.at("large"))});
    lab.world.run_for(1s);
    end == End::crash ? lab.world.crash(1) : void(stop_in_order(lab, 1));
    lab.world.run_for(lab.config.rank_after + 6min);
    REQUIRE(lab.seen(2, 1).contains("service"));
    lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
    CHECK(lab.within(3min, [&] { return lab.all_see(1, values); }));
  }
}

TEST_CASE("the states of present and departed members outlast a rolling restart") {
  StateLab lab(4);
  const Values values{{"k", std::string(3000, 'x')}};
  for (const StateLab::Index owner : {0U, 3U}) lab.set(owner, "k", values.at("k"));
  stop_in_order(lab, 3);
  lab.world.run_for(6min);
  for (StateLab::Index i = 0; i < 3; ++i) {
    stop_in_order(lab, i);
    lab.world.start(i);
    CHECK(lab.within(10s, [&] { return lab.all_see(0, values) && lab.all_see(3, values); }));
  }
}

TEST_CASE("a restarted member stops asking for the states of departed members once it has them") {
  StateLab lab(12);
  const Values values{{"k", std::string(3000, 'x')}};
  lab.set(11, "k", values.at("k"));
  stop_in_order(lab, 11);
  lab.world.run_for(6min);
  stop_in_order(lab, 0);
  lab.world.set_seeds(0, {1});
  lab.world.start(0);
  REQUIRE(lab.within(10s, [&] { return lab.all_see(11, values); }));
  lab.world.run_for(20s);
  CHECK(lab.count(0, "state_reconciliations") == 1);
}

TEST_CASE("members that list different departed members stop comparing them") {
  StateLab lab(4);
  lab.set(3, "k", "v");
  stop_in_order(lab, 3);
  lab.world.run_for(6min);
  lab.add();
  lab.world.run_for(10s);
  lab.set(2, "k", "v");
  stop_in_order(lab, 2);
  lab.world.run_for(7min);
  const std::uint64_t settled = lab.total("state_reconciliations");
  lab.world.run_for(5min);
  CHECK(lab.total("state_reconciliations") == settled);
}

TEST_CASE("a member that was off gets the state of a member that has returned and left again meanwhile") {
  StateLab lab(4);
  lab.set(3, "k", "old");
  stop_in_order(lab, 3);
  lab.world.run_for(20s);
  stop_in_order(lab, 2);
  lab.world.start(3);
  lab.world.run_for(5s);
  lab.set(3, "k", "new");
  stop_in_order(lab, 3);
  lab.world.run_for(1min);
  lab.world.start(2);
  CHECK(lab.within(90s, [&] { return lab.all_see(3, {{"k", "new"}}); }));
}

TEST_CASE("a leave waits for a new confirmation of the state, but an earlier one spares the warning") {
  StateLab lab(2);
  for (const StateLab::Index node : {0U, 1U}) lab.set(node, "k", "w");
  lab.world.run_for(10s);
  for (const StateLab::Index node : {0U, 1U}) lab.world.leave(node);
  lab.world.run_for(1s);
  CHECK(lab.world.count(Event::Kind::left) == 0);
  lab.world.run_for(lab.config.leave_linger);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 0);
}

TEST_CASE("a node that has lost its file withdraws its old state, although it leaves just after its join") {
  StateLab lab(4);
  lab.set(1, "old", "1");
  lab.world.run_for(5s);
  lab.world.crash(1);
  lab.world.wipe_disk(1);
  lab.world.start(1);
  lab.world.run_for(50ms);
  lab.world.leave(1);
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Event::Kind::left) == 1; }, 6s));
  lab.world.crash(1);
  CHECK(lab.within(5s, [&] { return lab.all_see(1, {}); }));
}
