// Agreed views in the simulator: the figures, the adversaries, and that each checker reports a broken promise.
#include "services/views/view_notices.h"
#include "services/views/view_roles.h"
#include "sim/adversary/adversary.h"
#include "sim/cast/view_watch.h"
#include "sim/run/runner.h"
#include "sim/run/swarm.h"
#include "sim/scenario/scenario_file.h"
#include "sim/world/process.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

using namespace quorumor;
using namespace quorumor::sim;

namespace {

using Kind = ViewStatement::Kind;

const std::string kJoins = "[[action]]\ndo = \"join\"\ncount = 1\nevery = \"3s\"\nuntil = \"12s\"\n";

RunResult run_views(const std::string& top, const std::string& tables, std::function<void(World&)> visit = nullptr) {
  const auto parsed =
      parse_scenario("warm_up = \"2s\"\n" + top + "\n[cluster]\nnodes = 5\nviews = true\n" + tables, "s.toml");
  if (!parsed) FAIL(parsed.error().front());
  REQUIRE(find_run_problems(parsed.value()).empty());
  RunOptions options;
  options.visit = std::move(visit);
  options.chain_links = kChainLinksShort;
  return run_scenario(parsed.value(), 1, options);
}

RunResult run_briefly(std::function<void(World&)> visit) {
  return run_views("duration = \"1ms\"\ncheck.liveness = false", "", std::move(visit));
}

bool reports(const RunResult& result, std::string_view promise, std::string_view words) {
  return std::ranges::any_of(result.violations, [&](const Violation& v) {
    return v.promise == promise && v.what.find(words) != std::string::npos;
  });
}

// `reader` reports a next view without `removed`, which nobody has decided.
void report_removal(World& world, World::Index reader, World::Index removed) {
  Event event;
  event.kind = kViewNotice;
  const ViewPtr before = view_of(world, reader);
  event.detail = NewView{apply_change(*before, {.removed = {{world.id(removed)}}}), before};
  const Output output = event;
  world.act(reader, [&](NodeCore&) { return std::span(&output, 1); });
}

// n0 sends n1 a vote that its service has not cast.
void send_vote(World& world, Kind kind, std::uint32_t round, std::uint8_t value) {
  ViewMessage::Vote vote{kind, round};
  vote.value[0] = std::byte{value};
  const ByteVector payload = encode_view_message({view_of(world, 0)->number, vote});
  const World::Index reader = 1;
  tell(world, 0, std::span(&reader, 1), [&](NodeParts&, const Member&, Message& message) {
    message.kind = kViewMessage;
    message.payload = payload;
    return true;
  });
}

}  // namespace

TEST_CASE("a crash is one view change") {
  const RunResult result = run_views("duration = \"30s\"", "[[action]]\ndo = \"crash\"\nwho = \"n4\"\n");
  CHECK(result.passed());
  CHECK(result.figures.at("view_changes") == 1);
  CHECK(result.figures.at("view_sizes") == 2);
  CHECK(result.figures.at("view_removed") == 1);
  CHECK(result.figures.at("view_false_removals") == 0);
  CHECK(result.figures.at("view_faulty_members") == 0);
  CHECK(result.figures.at("view_lagging_members") == 0);
  CHECK(result.figures.at("view_voter_bytes.count") == 4);
  CHECK(result.figures.at("view_removal_s.max") > 1);
}

TEST_CASE("two views under one number, and the removal of a healthy member, are reported") {
  const RunResult same = run_briefly([](World& world) {
    report_removal(world, 0, 4);
    report_removal(world, 1, 4);
  });
  CHECK(reports(same, "no-false-removal", "removes n4"));
  CHECK(same.violation_count == 1);
  CHECK(same.figures.at("view_false_removals") == 1);
  const RunResult split = run_briefly([](World& world) {
    report_removal(world, 0, 4);
    report_removal(world, 1, 3);
  });
  CHECK(reports(split, "one-view", "n1 holds view 2.2, but n0"));
}

TEST_CASE("a vote that is not on disk, a second vote and a vote against a lock are reported") {
  const RunResult once = run_briefly([](World& world) { send_vote(world, Kind::prevote, 0, 1); });
  CHECK(reports(once, "honest-votes", "before it is on its disk"));
  CHECK(once.violation_count == 1);
  const RunResult twice = run_briefly([](World& world) {
    send_vote(world, Kind::prevote, 0, 1);
    send_vote(world, Kind::prevote, 0, 2);
  });
  CHECK(reports(twice, "honest-votes", "for a second value"));
  for (const bool is_other : {false, true}) {
    const RunResult locked = run_briefly([&](World& world) {
      send_vote(world, Kind::precommit, 0, 1);
      send_vote(world, Kind::prevote, 1, is_other ? 2 : 1);
    });
    CHECK(reports(locked, "honest-votes", "against its lock of round 0") == is_other);
  }
}

TEST_CASE("views that do not catch up after healing are reported") {
  const auto drop_votes = [](World& world) {
    world.set_path([&world, frame = std::make_shared<OwnFrame>()](World::Index from, World::Index to, Bytes datagram) {
      return PathEffect{.drop = view_message_in(frame->open_message(world, from, to, datagram)).has_value()};
    });
  };
  const RunResult result =
      run_views("duration = \"20s\"\ncheck.within = \"20s\"", "[[action]]\ndo = \"crash\"\nwho = \"n4\"\n", drop_votes);
  CHECK(reports(result, "views-catch-up", "n4 is gone, but is still in view 2.1"));
  CHECK(result.figures.at("view_faulty_members") == 1);
}

TEST_CASE("every adversary of views acts, breaks no promise, and is the same again with the same seed") {
  std::string proposer;
  run_briefly([&](World& world) {
    const ViewPtr view = view_of(world, 0);
    proposer = view->find(view->voters[proposer_order(*view).front()].id)->name;
  });
  for (const Behaviour& b : behaviours()) {
    if (!b.needs_views) continue;
    CAPTURE(b.name);
    const auto run = [&] {
      const std::string who = b.insider ? "who = \"" + proposer + "\"\n" : "";
      std::string parts = "[[adversary]]\nbehaviour = \"";
      parts.append(b.name).append("\"\ndelay = \"5s\"\nshare = \"90%\"\n").append(who).append(kJoins);
      return run_views("duration = \"15s\"\ncheck.liveness = false", parts);
    };
    const RunResult result = run();
    CHECK(result.violation_count == 0);
    CHECK(result.figures.at("adversary_acts") > 0);
    CHECK(run().trace_hash == result.trace_hash);
  }
}

TEST_CASE("a fall during a vote happens only when there is one") {
  const std::string fall = "[[action]]\ndo = \"fall\"\nwho = \"n2\"\nduring = \"vote\"\nwhere = \"after\"\n";
  const auto has_fallen = [](const RunResult& result) {
    return std::ranges::any_of(result.marks, [](const Mark& mark) { return mark.what == "crash n2"; });
  };
  CHECK_FALSE(has_fallen(run_views("duration = \"10s\"\ncheck.liveness = false", fall)));
  CHECK(has_fallen(run_views("duration = \"10s\"\ncheck.liveness = false", fall + kJoins)));
}

TEST_CASE("with the flag, every seed of the swarm has views") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario scenario = swarm_scenario(seed, {.views = true});
    CHECK(scenario.cluster.views);
    CHECK(find_run_problems(scenario).empty());
    CHECK_FALSE(swarm_scenario(seed).cluster.views);
  }
}
