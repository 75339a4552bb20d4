// Checks that run a program.
#include "agent/health/check_run.h"
#include "agent/process/child_process.h"

#include <boost/asio/posix/stream_descriptor.hpp>

namespace quorumor {
namespace {

class CommandRun final : public CheckRun, public std::enable_shared_from_this<CommandRun> {
 public:
  CommandRun(boost::asio::io_context& loop, std::unique_ptr<ChildProcess> child, Done done)
      : child_(std::move(child)),
        done_(std::move(done)),
        news_(loop, child_->sources()[0].fd),
        output_(loop, child_->sources()[1].fd) {}
  CommandRun(const CommandRun&) = delete;
  CommandRun& operator=(const CommandRun&) = delete;
  ~CommandRun() override { release(); }

  void start() {
    watch(news_);
    watch(output_);
  }

  void stop() override {
    done_ = nullptr;
    child_->stop();
  }

  bool has_program() const override { return !child_->state().has_ended; }

 private:
  using Source = boost::asio::posix::stream_descriptor;

  // The wait keeps this object alive, so no destructor waits for a program while the loop runs.
  void watch(Source& source) {
    source.async_wait(Source::wait_read, [self = shared_from_this(), &source](boost::system::error_code error) {
      if (!error) self->on_readable(source);
    });
  }

  void on_readable(Source& source) {
    const ChildState& state = child_->update();
    if (state.has_ended) {
      release();
    } else if (&source == &news_ || !child_->output().is_closed()) {
      watch(source);
    }
    if (!done_ || !(state.has_ended || state.has_leftovers)) return;
    const std::string tail = child_->output().tail();
    const std::string reason = child_->ending() + (tail.empty() ? "" : ": " + tail);
    std::exchange(done_, nullptr)({child_->exit_code() == 0, reason});
  }

  // Ends the waits. The descriptors belong to the child.
  void release() {
    news_.release();
    output_.release();
  }

  std::unique_ptr<ChildProcess> child_;
  Done done_;  // empty: over
  Source news_, output_;
};

}  // namespace

Fallible<std::shared_ptr<CheckRun>> run_check_command(boost::asio::io_context& loop, std::vector<std::string> command,
                                                      std::vector<std::string> environment, CheckRun::Done done) {
  BOOST_OUTCOME_TRY(auto child, ChildProcess::start({std::move(command), std::move(environment)}));
  auto run = std::make_shared<CommandRun>(loop, std::move(child), std::move(done));
  run->start();
  return std::shared_ptr<CheckRun>(run);
}

}  // namespace quorumor
