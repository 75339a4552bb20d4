// Each run has a thread of its own, because starting a program can block, and one hung check must not stop the others.
#include "agent/handlers/child_process.h"
#include "agent/handlers/program_output.h"
#include "agent/health/check_run.h"
#include "node/io/blocked_signals.h"

#include <boost/asio/post.hpp>

#include <poll.h>
#include <sys/wait.h>

#include <array>
#include <mutex>
#include <system_error>
#include <thread>

namespace quorumor {
namespace {

class CommandRun final : public CheckRun, public std::enable_shared_from_this<CommandRun> {
 public:
  CommandRun(boost::asio::io_context& loop, Done done) : done_(std::move(done)), loop_(&loop) {}

  void start(std::vector<std::string> command, std::vector<std::string> environment) {
    const BlockedSignals blocked;
    try {
      std::thread([self = shared_from_this(), words = std::move(command), variables = std::move(environment)] {
        self->finish(self->execute(words, variables));
      }).detach();
    } catch (const std::system_error& error) {
      finish({false, std::string("cannot start a thread: ") + error.what()});
    }
  }

  void stop() override {
    done_ = nullptr;
    const std::lock_guard lock{mutex_};
    loop_ = nullptr;
    if (process_ != nullptr) process_->kill_group();
  }

  bool has_program() const override {
    const std::lock_guard lock{mutex_};
    return !is_finished_;
  }

 private:
  CheckOutcome execute(const std::vector<std::string>& command, const std::vector<std::string>& environment) {
    auto started = ChildProcess::start(command, environment, {});
    if (!started) return {false, started.error().message};
    ChildProcess& process = started.value();
    {
      const std::lock_guard lock{mutex_};
      process_ = &process;
      if (loop_ == nullptr) process.kill_group();
    }
    ProgramOutput output(false);
    for (bool has_ended = false; !has_ended;) {
      std::array<pollfd, 2> watched{{{process.has_ended(), POLLIN, 0}, {process.output(), POLLIN, 0}}};
      ::poll(watched.data(), output.is_closed() ? 1 : 2, -1);
      has_ended = watched[0].revents != 0;
      output.read_from(process.output());
    }
    {
      const std::lock_guard lock{mutex_};
      process_ = nullptr;
    }
    process.kill_group();  // before `reap`, while no other group can have this id
    const std::optional<int> status = process.reap();
    if (!status) return {false, "its exit status is lost"};
    const int code = *status;
    const std::string ending = WIFSIGNALED(code) ? "ended by signal " + std::to_string(WTERMSIG(code))
                                                 : "exit code " + std::to_string(WEXITSTATUS(code));
    const std::string tail = output.tail();
    return {WIFEXITED(code) && WEXITSTATUS(code) == 0, tail.empty() ? ending : ending + ": " + tail};
  }

  void finish(CheckOutcome outcome) {
    const std::lock_guard lock{mutex_};
    is_finished_ = true;
    if (loop_ == nullptr) return;
    boost::asio::post(*loop_, [self = shared_from_this(), result = std::move(outcome)] {
      if (const Done done = std::exchange(self->done_, nullptr)) done(result);
    });
  }

  Done done_;                              // only for the loop's thread
  mutable std::mutex mutex_;               // guards what follows
  boost::asio::io_context* loop_;          // nullptr: stopped
  const ChildProcess* process_ = nullptr;  // while it runs
  bool is_finished_ = false;
};

}  // namespace

std::shared_ptr<CheckRun> run_check_command(boost::asio::io_context& loop, std::vector<std::string> command,
                                            std::vector<std::string> environment, CheckRun::Done done) {
  auto run = std::make_shared<CommandRun>(loop, std::move(done));
  run->start(std::move(command), std::move(environment));
  return run;
}

}  // namespace quorumor
