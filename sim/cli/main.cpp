// quorumor-sim's entry: parses, names mistakes, runs the one command that was chosen.
#include "cli/common/answer.h"
#include "cli/common/mistakes.h"
#include "cli/common/value_options.h"
#include "cli/manual/manual_commands.h"
#include "crypto/primitives/secret.h"
#include "quorumor/version.h"
#include "sim/cli/commands.h"

#include <CLI/CLI.hpp>

#include <csignal>
#include <cstdio>

namespace {

constexpr const char* kExamples =
    "Begin with:\n"
    "  quorumor-sim list                                  the built-in scenarios\n"
    "  quorumor-sim run crash --html crash.html           run one, and look at it\n"
    "  quorumor-sim sweep crash --over cluster.nodes=10,100,1000\n"
    "  quorumor-sim swarm --seeds 200                     a random scenario for each seed\n"
    "Exit codes: 0 all passed, 1 something did not pass, 2 wrong command or scenario.";

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  quorumor::exit_when_out_of_memory();
  quorumor::crypto_init();
  CLI::App app{"quorumor-sim: run real nodes in virtual time, with simulated networks, faults and attacks"};
  quorumor::Chosen chosen;
  app.name("quorumor-sim");
  app.set_version_flag("--version", std::string("quorumor-sim ") + quorumor::kVersionText);
  app.require_subcommand(0, 1);
  quorumor::sim::add_run_command(app, chosen);
  quorumor::sim::add_sweep_command(app, chosen);
  quorumor::sim::add_swarm_command(app, chosen);
  quorumor::sim::add_replay_command(app, chosen);
  quorumor::sim::add_rounds_command(app, chosen);
  quorumor::sim::add_sampling_command(app, chosen);
  quorumor::sim::add_list_commands(app, chosen);
  quorumor::add_manual_commands(app, chosen);
  quorumor::read_values_as_typed(app);
  app.footer(kExamples);  // last, so that the commands do not inherit it
  if (const auto mistake = quorumor::find_mistake(app, argc, argv)) return quorumor::sim::sim_report(*mistake);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& success) {
    return app.exit(success);
  } catch (const CLI::ParseError& error) {
    return quorumor::sim::sim_report(quorumor::usage_failure(app, error));
  }
  if (!chosen) {
    std::fprintf(stderr, "%s", app.help().c_str());
    return 2;
  }
  try {
    return chosen();
  } catch (const std::exception& error) {  // no thread
    return quorumor::sim::sim_report(quorumor::fail(error.what()));
  }
}
