// simulation::simulate: chooses the seeds, runs a test for each, and says how to repeat a failure.
#include "base/text.h"
#include "base/typed_text.h"
#include "node/embed/start_override.h"
#include "quorumor/simulation.h"
#include "sim/embed/simulated_cluster.h"
#include "sim/memo/memo.h"

#include <cstdio>
#include <cstdlib>

namespace quorumor::simulation {
namespace {

// Empty if the variable is unset or empty.
template <class Parse>
auto read_variable(const char* name, const char* form, Parse parse) -> decltype(parse("")) {
  const char* const text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the library never sets a variable
  if (text == nullptr || *text == '\0') return std::nullopt;
  const auto value = parse(text);
  if (!value) throw UsageError(std::string(name) + " is '" + one_line(text) + "'; set it to " + form);
  return value;
}

void apply_environment(Options& options) {
  if (const auto seed = read_variable("QUORUMOR_SIM_SEED", "a whole number", parse_whole_number)) {
    options.seed = *seed;
    options.seeds = 1;
  }
  options.seeds = read_variable("QUORUMOR_SIM_SEEDS", "a whole number", parse_whole_number).value_or(options.seeds);
  options.twice = read_variable("QUORUMOR_SIM_TWICE", "1 or 0", parse_switch).value_or(options.twice);
  options.log = read_variable("QUORUMOR_SIM_LOG", "1 or 0", parse_switch).value_or(options.log);
}

sim::Journal run_seed(const std::function<void(Cluster&)>& test, const Options& options, std::uint64_t seed) {
  // Each simulated process has its own override. Elsewhere, a node would use the real disk and network.
  const StartOverride::Start refuse = [](const NodeOptions&, const Callbacks&) -> std::unique_ptr<Node> {
    throw UsageError("Node::start was called outside a simulated process; call it in Cluster::start or Process::post");
  };
  const StartOverride outside_processes(refuse);
  sim::Journal journal(options);
  {
    sim::SimulatedCluster cluster(seed, options.time_limit, journal);
    try {
      test(cluster);
      cluster.rethrow_failure();
    } catch (const std::exception& error) {
      const std::string& process = cluster.failed_process();
      throw Error("at " + sim::Journal::time_text(cluster.elapsed()) + (process.empty() ? "" : " in " + process) +
                  ": " + error.what() + "; repeat with QUORUMOR_SIM_SEED=" + std::to_string(seed) +
                  (options.twice ? " QUORUMOR_SIM_TWICE=1" : ""));
    }
  }
  return journal;
}

}  // namespace

void simulate(const std::function<void(Cluster&)>& test, Options options) {
  apply_environment(options);
  if (options.seeds == 0) throw UsageError("the number of seeds is 0, so nothing would be tested; set it to 1 or more");
  if (options.time_limit <= Time{} || options.time_limit > sim::Scheduler::kTimeMax) {
    throw UsageError("Options::time_limit must be above 0 and at most 100 days");
  }
  crypto_init();
  sim::set_fast_crypto(true);
  for (std::uint64_t done = 0; done < options.seeds; ++done) {
    const std::uint64_t seed = options.seed + done;
    // A program may abort, and a test framework may report a failure without an exception.
    static_cast<void>(std::fprintf(stderr, "quorumor: simulating seed %s\n", std::to_string(seed).c_str()));
    const sim::Journal first = run_seed(test, options, seed);
    if (!options.twice) continue;
    if (const auto at = first.first_difference(run_seed(test, options, seed))) {
      throw Error("two runs of seed " + std::to_string(seed) + " differ at " + sim::Journal::time_text(*at) +
                  "; look for real clocks, threads, random numbers or global variables in the program");
    }
  }
}

}  // namespace quorumor::simulation
