#include "agent/health/health_checks.h"

#include "agent/health/check_run.h"
#include "agent/process/child_process.h"
#include "base/duration_text.h"
#include "base/text.h"
#include "base/utf8.h"

#include <boost/asio/steady_timer.hpp>

namespace quorumor {

class HealthChecks::Monitor : public std::enable_shared_from_this<Monitor> {
 public:
  Monitor(HealthChecks& owner, HealthCheck check) : owner_(owner), check_(std::move(check)), timer_(owner.loop_) {}
  Monitor(const Monitor&) = delete;
  Monitor& operator=(const Monitor&) = delete;
  ~Monitor() {
    if (run_) run_->stop();
  }

  void stop_run(const std::string& why) {
    if (!std::exchange(is_running_, false)) return;
    const std::string line = run_->has_program() ? "health check " + check_.name + ": killed, because " + why : "";
    if (std::exchange(last_kill_, line) != line && !line.empty()) owner_.on_kill_(line);
    run_->stop();
    stopped_at_ = boot_time();
  }

  bool has_same_subject(const HealthCheck& other) const {
    return check_.name == other.name && check_.target == other.target;
  }
  // A waiting check runs at once, so that a former, longer interval does not delay the new one.
  void configure(const HealthCheck& check) {
    if (std::exchange(check_, check) != check && !is_running_) start();
  }
  void start() { after(Duration{}, &Monitor::begin_run); }
  CheckStatus status() const { return {check_.name, tally_.is_passing(), reason_}; }

 private:
  // Replaces the step that waits.
  void after(Duration pause, void (Monitor::*step)()) {
    timer_.expires_after(pause);
    timer_.async_wait([weak = weak_from_this(), step, number = ++steps_](boost::system::error_code /*cancelled*/) {
      if (const auto self = weak.lock(); self && self->steps_ == number) (self.get()->*step)();
    });
  }

  void begin_run() {
    if (run_ && run_->has_program()) {
      if (boot_time() < stopped_at_ + 2 * kStopGrace) return after(50ms, &Monitor::begin_run);
      return end_run({false, "the last run was killed, but has not ended yet"});
    }
    const CheckTarget& target = check_.target;
    const auto done = [this](const CheckOutcome& outcome) {
      stop_run("its program has left background jobs");
      end_run(outcome);
    };
    if (!target.command.empty()) {
      auto started = run_check_command(owner_.loop_, target.command, owner_.environment_, done);
      if (!started) return end_run({false, started.error().message});
      run_ = std::move(started).value();
    } else {
      auto address = target.tcp.empty() ? parse_http_check(target.http) : parse_tcp_check(target.tcp);
      if (!address) return end_run({false, address.error().message});
      run_ = run_check_connection(owner_.loop_, std::move(address).value(), done);
    }
    is_running_ = true;
    after(check_.timeout, &Monitor::on_timeout);
  }

  void on_timeout() {
    const std::string reason = "timed out after " + to_text(check_.timeout);
    stop_run("it " + reason);
    end_run({false, reason});
  }

  void end_run(const CheckOutcome& outcome) {
    if (run_ && !run_->has_program()) run_.reset();
    reason_ = valid_utf8(one_line(outcome.reason));
    const bool is_news = tally_.count(check_, outcome.has_passed);
    after(tally_.pause(check_), &Monitor::begin_run);
    if (is_news) owner_.on_change_(status());
  }

  HealthChecks& owner_;
  HealthCheck check_;
  CheckTally tally_;
  std::string reason_ = "no run has ended yet";
  boost::asio::steady_timer timer_;
  std::uint64_t steps_ = 0;
  std::shared_ptr<CheckRun> run_;  // also a stopped one whose program has not ended
  bool is_running_ = false;
  BootTime stopped_at_{};
  std::string last_kill_;
};

void HealthChecks::replace(const std::vector<HealthCheck>& checks, const std::string& why) {
  const auto before = std::exchange(monitors_, {});
  for (const HealthCheck& check : checks) {
    const auto is_same = [&check](const auto& monitor) { return monitor->has_same_subject(check); };
    if (const auto kept = std::find_if(before.begin(), before.end(), is_same); kept != before.end()) {
      monitors_.emplace_back(*kept)->configure(check);
    } else {
      monitors_.emplace_back(std::make_shared<Monitor>(*this, check))->start();
    }
  }
  for (const auto& monitor : before) {
    if (std::ranges::find(monitors_, monitor) == monitors_.end()) monitor->stop_run(why);
  }
}

std::vector<CheckStatus> HealthChecks::statuses() const {
  std::vector<CheckStatus> out;
  out.reserve(monitors_.size());
  for (const auto& monitor : monitors_) out.push_back(monitor->status());
  return out;
}

}  // namespace quorumor
