// One run of a scenario: forms the cluster, performs the scenario's actions, tells watchers, heals, waits for liveness,
// and reports. The same scenario and seed give the same run, to the byte, on every compiler; watchers do not change it.
//
// Phases: warm-up (forming included) | measured | healed (if check.liveness): faults undone, losses gone, paused and
// blocked members go on, liars silent; crashed members stay crashed | over. In a scenario with operations, the measured
// time lasts until they have ended, and healing starts every machine that still has its disk. Time and memory: those of
// the world (world.h). Runs share nothing, so several may go on in separate threads.
#pragma once

#include "sim/measure/result.h"
#include "sim/scenario/scenario.h"
#include "sim/world/trace.h"

#include <atomic>
#include <functional>
#include <string>
#include <vector>

namespace quorumor::sim {

struct RunOptions {
  std::function<double()> cpu_seconds;         // of this thread; none: cpu figures are absent
  std::function<void(double share)> progress;  // 0 to 1, about once a virtual second
  const std::atomic<bool>* stop = nullptr;     // becomes true: end now, report what was measured
  std::function<void(World&)> visit;           // called as the measured time begins: for what no scenario can say
  TraceWriter* trace = nullptr;                // records all that happens; outlives the run
  bool figures = true;                         // false: only promises are checked
  bool time_lines = true;                      // keep seconds and heat maps of a run that passed
  std::uint32_t chain_links = kChainLinks;     // other chains draw other observers, and so give another run
};

// Requires: find_run_problems(scenario) is empty.
RunResult run_scenario(const Scenario& scenario, std::uint64_t seed, const RunOptions& options = {});
// Problems that scenario_file.h cannot find: behaviours that do not exist, liars without members.
std::vector<std::string> find_run_problems(const Scenario& scenario);

}  // namespace quorumor::sim
