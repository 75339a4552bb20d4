#include "cli/render/shell_command.h"

#include "agent/handlers/child_process.h"
#include "base/typed_text.h"
#include "base/utf8.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>

namespace quorumor::render {
namespace {

constexpr std::chrono::seconds kCommandTimeMax{60};
constexpr std::chrono::seconds kKillPatience{2};  // a command that runs as another user ignores the kill
constexpr std::size_t kOutputKept = 400;          // bytes
constexpr std::size_t kPipeSize = 64 * 1024;

// Adds what waits in the pipe. False if no process can write more.
bool read_output(int pipe, std::string& output) {
  std::string buffer(kPipeSize, '\0');
  const ssize_t count = ::read(pipe, buffer.data(), buffer.size());
  if (count > 0) output.append(buffer, 0, static_cast<std::size_t>(count));
  output = std::string(utf8_end(output, kOutputKept));
  return count != 0;
}

Failure ended_badly(const std::string& how, std::string output) {
  std::ranges::replace(output, '\n', ' ');
  const std::string said(trim(output));
  return fail(said.empty() ? how : how + ": " + said);
}

}  // namespace

Fallible<void> run_shell(const std::string& command, const std::filesystem::path& file) {
  BOOST_OUTCOME_TRY(ChildProcess child,
                    ChildProcess::start({"/bin/sh", "-c", command}, {"QUORUMOR_FILE=" + file.string()}, {}));
  const auto deadline = std::chrono::steady_clock::now() + kCommandTimeMax;
  std::string output;
  bool is_open = true;
  std::optional<int> status;
  while (!status) {
    constexpr int kLookMs = 1000;
    const auto now = std::chrono::steady_clock::now();
    if (now >= deadline) child.kill_group();
    pollfd watched[] = {{child.has_ended(), POLLIN, 0}, {is_open ? child.output() : -1, POLLIN, 0}};
    ::poll(watched, 2, kLookMs);
    status = child.reap();
    is_open = is_open && read_output(child.output(), output);
    if (!status && now >= deadline + kKillPatience) return ended_badly("a timeout after 60 s; it still runs", output);
  }
  // A daemon that the command has started may hold the pipe.
  if (is_open && read_output(child.output(), output)) static_cast<void>(child.detach_output());
  const int code = *status;
  if (WIFEXITED(code) && WEXITSTATUS(code) == 0) return success();
  if (WIFEXITED(code)) return ended_badly("exit code " + std::to_string(WEXITSTATUS(code)), output);
  if (std::chrono::steady_clock::now() >= deadline) return ended_badly("a timeout after 60 s", output);
  return ended_badly("signal " + std::to_string(WTERMSIG(code)), output);
}

}  // namespace quorumor::render
