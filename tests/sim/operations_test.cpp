// Operations in the simulator: what the operator does, and that each checker reports a broken promise.
#include "services/views/view_notices.h"
#include "sim/cast/view_watch.h"
#include "sim/run/runner.h"
#include "sim/run/swarm.h"
#include "sim/scenario/scenario_file.h"
#include "sim/world/authority.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <string>

using namespace quorumor;
using namespace quorumor::sim;

namespace {

std::string operation(const std::string& what, const std::string& keys = "") {
  return "[[action]]\ndo = \"" + what + "\"\nat = \"5s\"\n" + keys + "\n";
}

auto parse_fleet(const std::string& tables) {
  return parse_scenario("warm_up = \"2s\"\nduration = \"6s\"\ncheck.within = \"40s\"\n[cluster]\nnodes = 3\n" + tables,
                        "s.toml");
}

RunResult run_fleet(const std::string& tables, std::function<void(World&)> visit = nullptr) {
  const auto parsed = parse_fleet(tables);
  if (!parsed) FAIL(parsed.error().front());
  RunOptions options;
  options.visit = std::move(visit);
  options.chain_links = kChainLinksShort;
  return run_scenario(parsed.value(), 1, options);
}

// The marks that begin with one of the words, in order.
std::string story_of(const RunResult& result, const std::set<std::string>& words) {
  std::string out;
  for (const Mark& mark : result.marks) {
    const std::string word = mark.what.substr(0, mark.what.find(' '));
    if (mark.at > 0 && words.contains(word)) out += (out.empty() ? "" : ", ") + mark.what;
  }
  return out;
}

bool breaks(const RunResult& result, std::string_view promise, std::string_view words) {
  return std::ranges::any_of(result.violations, [&](const Violation& v) {
    return v.promise == promise && v.what.find(words) != std::string::npos;
  });
}

void report_view(World& world, World::Index reader, ViewPtr view) {
  Event event;
  event.kind = kViewNotice;
  event.detail = NewView{std::move(view)};
  const Output output = event;
  world.act(reader, [&](NodeCore&) { return std::span(&output, 1); });
}

// Acts once, a second after n1 has entered term 2.
void after_term_change(World& world, const std::function<void()>& act) {
  world.call_at(world.now() + 100ms, [&world, act] {
    world.term_of(1) == 2 ? world.call_at(world.now() + 1s, act) : after_term_change(world, act);
  });
}

}  // namespace

TEST_CASE("a replacement starts the successor first, unless it does not overlap") {
  const std::set<std::string> words{"start", "left", "discard"};
  const std::string replace = "views = true\n" + operation("replace", "who = \"n1\"");
  CHECK(story_of(run_fleet(replace), words) == "start n3, left n1, discard n1");
  CHECK(story_of(run_fleet(replace + "overlap = false"), words) == "left n1, discard n1, start n3");
}

TEST_CASE("the operator loses a voter only if a quorum remains") {
  const RunResult result =
      run_fleet("views = true\n" + operation("lose", "who = \"n1\"") + operation("lose", "who = \"n2\""));
  CHECK(story_of(result, {"discard"}) == "discard n1");
  CHECK(result.passed());
}

TEST_CASE("a leaver that is cut off keeps its disk, and returns when the run heals") {
  const std::string cut = "[[action]]\ndo = \"cut\"\nwho = \"n1\"\nat = \"4s\"\n";
  const RunResult result = run_fleet("views = true\n" + cut + operation("shrink", "who = \"n1\""));
  CHECK(story_of(result, {"start", "left", "discard"}) == "left n1, start n1");
  CHECK(result.passed());
}

TEST_CASE("a reinstalled machine returns under its name with a new id") {
  std::string name;
  bool is_same_id = true;
  const RunResult result = run_fleet(operation("reinstall", "who = \"n2\""), [&](World& world) {
    world.set_edit_options([&](World::Index, CoreOptions& options) {
      name = options.credential.credential.name;
      is_same_id = options.credential.credential.id == world.id(2);
    });
  });
  CHECK(name == "n2");
  CHECK_FALSE(is_same_id);
  CHECK(result.passed());
}

TEST_CASE("the revocation of a name covers a stolen machine and its spare") {
  auto parsed = parse_fleet("views = true\n" + operation("grow", "count = 2") + operation("replace", "who = \"n2\""));
  REQUIRE(parsed);
  parsed.value().actions.back().returns = true;
  const RunResult result = run_scenario(parsed.value(), 1, {});
  CHECK(std::ranges::count_if(result.marks, [](const Mark& mark) { return mark.what.starts_with("revoke "); }) == 2);
  CHECK(result.passed());
}

TEST_CASE("views-go-on reports voters that were discarded before they handed over") {
  // The operator believes that the cluster is calm.
  const RunResult result = run_fleet("views = true\n" + operation("shrink", "who = \"n1, n2\""), [](World& world) {
    world.call_at(world.now() + 4'990ms, [&world] { world.set_reachable([](auto, auto) { return false; }); });
  });
  CHECK(breaks(result, "views-go-on", "needs 2 of 3 voters"));
}

TEST_CASE("nobody-stranded reports an eviction, and a wait in vain") {
  const RunResult evicted = run_fleet(operation("renew-all"), [](World& world) { revoke(world, 2, 0); });
  CHECK(breaks(evicted, "nobody-stranded", "has evicted n2"));
  const RunResult stuck = run_fleet(operation("grow", "count = 1"), [](World& world) {
    world.set_reachable([](World::Index from, World::Index to) { return from < 3 && to < 3; });
  });
  CHECK(breaks(stuck, "nobody-stranded", "waited in vain for `wait` at n3"));
}

TEST_CASE("current-views reports a view that was out of date before the process started") {
  const std::string tables = "views = true\n" + operation("grow", "count = 1") + operation("roll", "who = \"n3\"");
  const auto tell_first_view = [&](World::Index reader) {
    return run_fleet(tables, [reader](World& world) {
      world.set_edit_options([&world, reader, first = view_of(world, 0)](World::Index machine, CoreOptions&) {
        if (world.boot(machine) > 0) world.call_at(world.now(), [=, &world] { report_view(world, reader, first); });
      });
    });
  };
  CHECK(breaks(tell_first_view(3), "current-views", "n3 tells its application of view 2.1"));
  CHECK_FALSE(breaks(tell_first_view(0), "current-views", ""));
}

TEST_CASE("the operator restores a named voter only while other voters run") {
  const std::string restore = operation("backup", "who = \"n0\"") + operation("restore", "who = \"n0\"");
  CHECK(story_of(run_fleet("views = true\nvoters = 1\n" + restore), {"restore"}) == "");
  CHECK(story_of(run_fleet("views = true\nvoters = 3\n" + restore), {"restore"}) == "restore n0");
}

TEST_CASE("all operations of the authority work in a later term, and a backup of the earlier one returns") {
  const RunResult result = run_fleet(
      "views = true\nhybrid_tls = true\n" + operation("invite", "count = 1") + operation("backup", "who = \"n1\"") +
      operation("enable", "feature = \"post-quantum\"") + operation("succeed") + operation("invite", "count = 1") +
      operation("renew-all") + operation("close-invitations") + operation("replace", "who = \"n0\"") +
      operation("restore", "who = \"n1\"") + operation("leak", "who = \"all\"") + operation("roll", "who = \"all\""));
  CHECK(story_of(result, {"restore", "gave"}) == "restore n1");
  CHECK(result.figures.at("succession_s.count") == 2);
  CHECK(result.figures.at("adversary_successes") == 0);
  CHECK(result.passed());
}

TEST_CASE("the operator closes the invitation of a revoked machine, and writes a new one") {
  const std::string invite = operation("invite", "count = 2");
  const RunResult result = run_fleet(invite + operation("evict", "who = \"n4\"") + invite);
  CHECK(story_of(result, {"revoke", "close-invitation"}).find(", close-invitation") != std::string::npos);
  CHECK(story_of(result, {"gave"}) == "");
  CHECK(result.passed());
}

TEST_CASE("an outdated order is refused and proposed again") {
  for (const std::string& change :
       {operation("grow", "count = 1"), operation("promote", "who = \"n1\""), operation("evict", "who = \"n1\""),
        operation("stop", "who = \"n1\""), operation("enable", "feature = \"post-quantum\"")}) {
    CAPTURE(change);
    const RunResult result =
        run_fleet("views = true\nhybrid_tls = true\n" + operation("propose") + change + operation("succeed"));
    CHECK(story_of(result, {"refuses"}).starts_with("refuses the order"));
    CHECK(result.coverage.at("nothing-undone").in_force == 1);
    CHECK(result.passed());
  }
}

TEST_CASE("a cut-off node refuses to propose, and a stopped voter keeps its vote") {
  const std::string voters = "views = true\nvoters = 3\n";
  const RunResult cut = run_fleet(voters + operation("propose", "for = \"40s\""));
  CHECK(story_of(cut, {"refuses", "proposes"}).starts_with("refuses to propose"));
  const RunResult stopped = run_fleet(voters + operation("stop", "who = \"n2\"") + operation("succeed"));
  CHECK(stopped.coverage.at("nothing-undone").in_force == 1);
  CHECK(stopped.passed());
}

TEST_CASE("an evicted member that forces the order stays out") {
  const RunResult result =
      run_fleet(operation("propose") + operation("evict", "who = \"n2\"") + operation("force-order"));
  CHECK(story_of(result, {"revoke", "forces"}) == "revoke n2, forces the order n2, revoke n2");
  CHECK(result.coverage.at("bans-hold").in_force > 0);
  CHECK(result.passed());
}

TEST_CASE("pinned members follow two changes of the root") {
  const RunResult result = run_fleet("views = true\n" + operation("succeed", "new_root = true") +
                                     operation("leak", "who = \"n1\"\nnew_root = true"));
  CHECK(story_of(result, {"pins"}) == "pins roots, pins roots");
  CHECK(result.coverage.at("pins-hold").in_force >= 2);
  CHECK(result.passed());
}

TEST_CASE("liveness reports a listed member that stays in its term") {
  const RunResult result = run_fleet(operation("name-root") + operation("succeed"), [](World& world) {
    world.add_meddler(2, [](NodeCore&, std::span<const Output> outputs) {
      const auto* const write = outputs.empty() ? nullptr : std::get_if<Persist>(&outputs.front());
      return write != nullptr && write->what == Persist::What::credential ? outputs.subspan(1) : outputs;
    });
  });
  CHECK(breaks(result, "liveness", "n2 has not entered term 2"));
}

TEST_CASE("planned-unnoticed reports a failure, and tokens-rise a view of the former term") {
  const std::string tables = "views = true\n" + operation("succeed") + operation("grow", "count = 1\nfor = \"3s\"");
  const RunResult failed = run_fleet(tables, [](World& world) {
    after_term_change(world, [&world] {
      Event event;
      event.kind = Event::Kind::member_failed;
      event.id = world.id(2);
      event.generation = world.peek(2).stats().generation;
      const Output output = event;
      world.act(1, [&](NodeCore&) { return std::span(&output, 1); });
    });
  });
  CHECK(breaks(failed, "planned-unnoticed", "n1 reports n2 as failed"));
  const RunResult fallen = run_fleet(tables, [](World& world) {
    after_term_change(world, [&world, former = view_of(world, 0)] { report_view(world, 1, former); });
  });
  CHECK(breaks(fallen, "tokens-rise", "n1 holds view 2.1 in term 2"));
}

TEST_CASE("thief-shut-out reports a thief's machine in a table") {
  const std::string tables = operation("leak", "who = \"n2\"") + operation("roll", "who = \"n0\"\nfor = \"3s\"");
  const RunResult result = run_fleet(tables, [](World& world) {
    after_term_change(world, [&world] { hand_out(world, 1, next_credential(world, 3)); });
  });
  CHECK(breaks(result, "thief-shut-out", "n1 lists thief-3"));
}

TEST_CASE("mistakes in operations are refused with one line") {
  const std::pair<std::string, std::string> kMistakes[] = {
      {operation("enable"), "`feature` is missing"},
      {operation("grow"), "`count` is missing"},
      {operation("roll", "who = \"all\"\nevery = \"1s\""), "does not repeat"},
      {operation("roll", "who = \"all\"\noverlap = false"), "`overlap` belongs to replace"},
      {operation("renew-all", "who = \"n1\""), "takes no `who`"},
      {operation("leak"), "`who` is missing"},
      {"shared_secret = true\n" + operation("succeed"), "a root needs"},
      {operation("enable", "feature = \"post-quantum\""), "set hybrid_tls"},
      {"voters = 3", "voters need views"},
      {"views = true\nvoters = 4", "more voters than nodes"}};
  for (const auto& mistake : kMistakes) {
    const auto parsed = parse_fleet(mistake.first);
    REQUIRE_FALSE(parsed);
    CHECK(parsed.error().size() == 1);
    CHECK(parsed.error().front().find(mistake.second) != std::string::npos);
  }
}

TEST_CASE("the swarm of operations draws valid scenarios with every operation") {
  std::set<Action::What> drawn;
  std::size_t nodes_most = 0, successions = 0, post_quantum = 0;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    CAPTURE(seed);
    const Scenario scenario = swarm_scenario(seed, {.operations = true});
    CHECK(find_problems(scenario) == std::vector<std::string>());
    CHECK(find_run_problems(scenario).empty());
    nodes_most = std::max(nodes_most, scenario.cluster.nodes);
    successions += scenario.has_successions() ? 1 : 0;
    post_quantum += scenario.enables(Action::Feature::post_quantum) ? 1 : 0;
    for (const Action& action : scenario.actions) {
      if (is_operation(action.what)) drawn.insert(action.what);
    }
  }
  CHECK(drawn.size() ==
        static_cast<std::size_t>(Action::What::leak) - static_cast<std::size_t>(Action::What::roll) + 1);
  CHECK(nodes_most > kDrawnVotersMin);
  CHECK((successions > 250 && successions < 350));
  CHECK(post_quantum > 50);
}
