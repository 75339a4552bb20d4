// Connects a subcommand with the function that runs it.
#pragma once

#include "cli/common/cli11.h"
#include "cli/common/commands.h"

#include <memory>

namespace quorumor {

// When the user selects `command`, `chosen` calls `run(*o)` and reports its failure. Adds --json if the options have
// it.
template <class Options, class Run>
void run_with(CLI::App* command, const std::shared_ptr<Options>& o, Chosen& chosen, Run run) {
  if constexpr (requires { o->json; }) command->add_flag("--json", o->json, "Print JSON");
  command->callback([o, &chosen, run] {
    chosen = [o, run] {
      const Fallible<int> done = run(*o);
      return done ? done.value() : report(done.error());
    };
  });
}

}  // namespace quorumor
