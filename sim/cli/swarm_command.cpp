// swarm: each seed draws its own cluster, network, faults and liars within the bounds; all must be safe, and live in
// the end.
#include "sim/cli/commands.h"
#include "sim/cli/progress.h"
#include "sim/cli/summary_view.h"
#include "sim/cli/trace_file.h"
#include "sim/run/swarm.h"
#include "sim/scenario/scenario_writer.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>

namespace quorumor::sim {
namespace {

struct AskedSwarm {
  std::uint64_t first = 1;
  unsigned seeds = 100;
  SwarmOptions options;
  bool first_only = false;
  bool shows = false;
  std::string trace;
  Output output;
};

std::string words_of(const SwarmOptions& options) {
  const bool is_default = options.nodes_most == SwarmOptions{}.nodes_most;
  return (is_default ? "" : " --nodes-most " + std::to_string(options.nodes_most)) + (options.views ? " --views" : "") +
         (options.operations ? " --operations" : "");
}

// What a person needs to see it again.
void print_failure(const Scenario& scenario, const RunResult& run, const SwarmOptions& options) {
  std::printf("seed %llu: NOT passed (%s)\n", static_cast<unsigned long long>(run.seed), describe(scenario).c_str());
  std::size_t shown = 0;
  for (const Violation& v : run.violations) {
    if (shown++ < 3) std::fputs(render_violation(v, run.seed).c_str(), stdout);
  }
  if (run.violation_count > 3)
    std::printf("  and %llu more\n", static_cast<unsigned long long>(run.violation_count - 3));
  if (!run.settled) std::printf("  MISSED  liveness: not everybody saw the truth in time\n");
  std::printf("  again: quorumor-sim swarm --first-seed %llu --seeds 1%s\n", static_cast<unsigned long long>(run.seed),
              words_of(options).c_str());
  std::fflush(stdout);
}

// An invariant is in force in a run if at least one of its checks is.
void print_coverage(const std::vector<RunResult>& runs) {
  std::map<std::string, std::pair<std::uint64_t, Coverage>> sums;
  for (const RunResult& run : runs) {
    for (const auto& [name, coverage] : run.coverage) {
      auto& [runs_in_force, sum] = sums[name];
      runs_in_force += coverage.in_force > 0 ? 1 : 0;
      sum.checks += coverage.checks;
      sum.in_force += coverage.in_force;
    }
  }
  const auto percent = [](std::uint64_t part, std::uint64_t all) {
    return all == 0 ? 0.0 : 100.0 * static_cast<double>(part) / static_cast<double>(all);
  };
  std::printf("%-20s %14s %16s %12s\n", "invariant", "runs in force", "checks in force", "checks");
  for (const auto& [name, sum] : sums) {
    std::printf("%-20s %12.1f %% %14.1f %% %12llu\n", name.c_str(), percent(sum.first, runs.size()),
                percent(sum.second.in_force, sum.second.checks), static_cast<unsigned long long>(sum.second.checks));
  }
}

int show_drawn(const AskedSwarm& asked) {
  if (asked.seeds != 1)
    return sim_report(misuse("--show prints one seed; add --seeds 1, and --first-seed N to choose it"));
  std::fputs(write_scenario(swarm_scenario(asked.first, asked.options)).c_str(), stdout);
  return 0;
}

int swarm(const AskedSwarm& asked) {
  if (asked.shows) return show_drawn(asked);
  if (!asked.trace.empty() && asked.seeds != 1)
    return sim_report(misuse("--trace records one seed; add --seeds 1, and --first-seed N to choose it"));
  if (const auto able = begin_output(asked.output); !able) return sim_report(able.error());
  std::vector<Scenario> scenarios;
  std::vector<Job> jobs;
  scenarios.reserve(asked.seeds);
  for (unsigned i = 0; i < asked.seeds; ++i) {
    scenarios.push_back(swarm_scenario(asked.first + i, asked.options));
    jobs.push_back({&scenarios.back(), asked.first + i, i < 16});
  }
  ResultSet results;
  results.command = "quorumor-sim swarm --first-seed " + std::to_string(asked.first) + " --seeds " +
                    std::to_string(asked.seeds) + words_of(asked.options);
  results.runs_wanted = asked.seeds;
  results.points.push_back({true, {}, {}, {}});
  Point& point = results.points.front();
  point.scenario.name = "swarm";
  const auto& stop = stop_on_interrupt();
  ProgressBar bar("swarm", asked.output.quiet);
  double virtual_seconds = 0, cpu = 0;
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  std::size_t failed = 0;
  const auto on_done = [&](std::size_t job, RunResult&& r) {
    virtual_seconds += r.virtual_seconds * static_cast<double>(r.nodes);
    cpu += r.cpu_seconds;
    hash = (hash ^ r.trace_hash) * 0x100000001b3ULL;
    const bool passed = r.passed();
    if (!passed && !r.interrupted) {
      ++failed;
      bar.clear();
      print_failure(scenarios[job], r, asked.options);
    }
    r.drawn = describe(scenarios[job]);
    point.runs.push_back(std::move(r));
    return passed || !asked.first_only;
  };
  if (asked.trace.empty()) {
    run_pool(jobs, asked.output.jobs, stop, on_done, [&](const PoolProgress& p) { bar.show(p); });
  } else {
    auto result = run_traced(scenarios.front(), header_of(asked.first, swarm_text(asked.options), {}), asked.trace);
    if (!result) return sim_report(result.error());
    on_done(0, std::move(result).value());
  }
  bar.clear();
  results.interrupted = stop;
  if (asked.seeds > 1) print_coverage(point.runs);
  std::printf("%zu of %u seeds run, %zu not passed; %.0f node-seconds, %.0f a second of processor; trace %016llx\n",
              point.runs.size(), asked.seeds, failed, virtual_seconds, virtual_seconds / std::max(cpu, 1e-9),
              static_cast<unsigned long long>(hash));
  return finish(results, asked.output);
}

}  // namespace

void add_swarm_command(CLI::App& app, Chosen& chosen) {
  auto asked = std::make_shared<AskedSwarm>();
  CLI::App* command =
      app.add_subcommand("swarm", "Draw a random scenario from each seed; each must stay safe and heal");
  command->add_option("--seeds", asked->seeds, "Number of seeds (100)")->check(CLI::Range(1, 1'000'000));
  command->add_option("--first-seed", asked->first, "The first seed (1)")
      ->check(CLI::Range(std::uint64_t{0}, kSeedMost));
  command->add_option("--nodes-most", asked->options.nodes_most, "The largest cluster drawn")
      ->check(CLI::Range(4, 200));
  CLI::Option* views =
      command->add_flag("--views", asked->options.views, "Give every seed agreed views, and attack them");
  command
      ->add_flag("--operations", asked->options.operations,
                 "Let an operator roll, replace, scale, stop and restore machines, and replace the authority")
      ->excludes(views);
  command->add_flag("--first-failure", asked->first_only, "Stop at the first seed that does not pass");
  command
      ->add_option("--trace", asked->trace,
                   "For a single seed: write what happened to this file, for `quorumor-sim replay`")
      ->type_name("FILE");
  add_output_options(command, asked->output);
  command->add_flag("--show", asked->shows, "For a single seed: print its scenario as a file, and run nothing")
      ->excludes("--trace", "--json", "--html");
  command->callback([asked, &chosen] { chosen = [asked] { return swarm(*asked); }; });
}

}  // namespace quorumor::sim
