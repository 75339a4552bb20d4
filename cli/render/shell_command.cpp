#include "cli/render/shell_command.h"

#include "agent/process/child_process.h"
#include "agent/process/process_tree.h"
#include "cli/common/answer.h"
#include "node/io/blocked_signals.h"

#include <chrono>
#include <csignal>

namespace quorumor::render {
namespace {

constexpr std::chrono::seconds kCommandTimeMax{60};
constexpr std::chrono::milliseconds kSignalLook{100};

bool is_ending_signal_pending() {
  sigset_t pending;
  ::sigpending(&pending);
  for (const int number : {SIGINT, SIGTERM, SIGQUIT}) {
    struct sigaction action {};
    ::sigaction(number, nullptr, &action);
    if (sigismember(&pending, number) == 1 && action.sa_handler != SIG_IGN) return true;
  }
  return false;
}

}  // namespace

Fallible<void> run_shell(const std::string& command, const std::filesystem::path& file) {
  const BlockedSignals blocked;  // they take effect after the child's destructor
  const Launch launch{.command = {"/bin/sh", "-c", command},
                      .environment = {"QUORUMOR_FILE=" + file.string()},
                      .deadlines = time_limit(kCommandTimeMax),
                      .keeps_background_jobs = true};
  BOOST_OUTCOME_TRY(const auto child, ChildProcess::start(launch));
  const ChildState& state = child->state();
  while (!child->update(kSignalLook).has_ended && !state.is_stuck) {
    reap_children();
    if (!is_ending_signal_pending()) continue;
    warn("killing the command '" + command + "', because render ends");
    return fail("a signal");
  }
  static_cast<void>(child->detach_output());  // a daemon that the command has started may hold the pipe
  if (state.has_expired) warn("killed the command '" + command + "', because it ran for 60 s");
  if (!state.has_expired && child->exit_code() == 0) return success();
  const std::string how = !state.has_expired ? "exit code " + std::to_string(child->exit_code())
                          : state.is_stuck   ? "a timeout after 60 s; it still runs"
                                             : "a timeout after 60 s";
  const std::string said = child->output().tail();
  return fail(said.empty() ? how : how + ": " + said);
}

}  // namespace quorumor::render
