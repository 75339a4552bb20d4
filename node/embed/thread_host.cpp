// Node::start: a host (host.h) with a Runtime and one thread that runs its loop.
//
// The thread shares the host with the node, so a callback may destroy the node: the thread then ends by itself.
#include "base/rate_limiter.h"
#include "node/api/admin_socket.h"
#include "node/api/runtime_admin.h"
#include "node/embed/facade.h"
#include "node/embed/invited_start.h"
#include "node/embed/node_log.h"
#include "node/embed/node_thread.h"
#include "node/embed/runtime_options.h"
#include "node/embed/start_override.h"
#include "node/embed/test_cluster.h"
#include "node/embed/told.h"
#include "services/calls/operations.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <unistd.h>

#include <ctime>
#include <mutex>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;

namespace {

// Other members' probes time out if the node's thread stands still for about this long.
constexpr Duration kCallbackTimeMax = 500ms;

// Work that another thread waits for (Host::run).
struct AwaitedWork {
  std::atomic<WaitStake> stake = WaitStake::nothing;
  bool is_withdrawn = false;  // the waiter has given way, and has done the work itself
  std::exception_ptr thrown;
  Latch done;

  void run(const Host::Work* work) {
    if (is_withdrawn) return;
    stake = WaitStake::everything;
    try {
      (*work)();
    } catch (...) {
      thrown = std::current_exception();
    }
    stake = WaitStake::nothing;
    done.set();
  }
};

class ThreadHost final : public Host, public NodeThread::Body {
 public:
  ThreadHost(const NodeOptions& options, Callbacks callbacks, std::shared_ptr<TestMember> test_member = nullptr);
  const std::shared_ptr<NodeThread>& thread() const noexcept { return thread_; }
  // This node's own address: `members_of` lists the node itself first. Requires: the thread has not started.
  std::string address() const { return members_of(runtime_->core()).front().endpoints.at(0); }

 private:
  Driver& driver() override { return *runtime_; }
  bool is_in_callback() const override { return turn_.is_mine(); }
  const char* outside_callbacks() const override { return "another thread"; }
  void run(const Work& work) override;
  void wait(Latch& latch, Duration limit) override;
  void after(Duration delay, Work work) override;
  bool guard(const char* callback, const Work& work) override;
  void close() override;
  Duration boot_time() const override;
  bool is_in_forked_child() const override { return ::getpid() != process_; }
  void log(const Notice& about_process) override;
  void run_loop() override;
  void on_exit() override { mute(); }
  bool stop_loop(Duration limit) override;

  void on_event(const Report& event, WallTime at);
  void tell_thrown(const char* callback, const std::string& what);
  void leave_by_command();
  void stop_after_leave();
  void end();

  asio::io_context loop_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{loop_.get_executor()};
  const pid_t process_ = ::getpid();
  std::shared_ptr<TestMember> test_member_;  // only with NodeOptions::test_cluster
  std::optional<NodeLog> log_;               // only with Callbacks::on_log
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<RuntimeAdmin> admin_;  // only with NodeOptions::admin_socket
  bool asked_to_leave_ = false;          // by a command
  RateLimiter thrown_{RateLimiter::kNotes};
  std::atomic<bool> is_abandoned_ = false;  // `exit` has given up on a blocked callback
  bool is_telling_thrown_ = false;
  bool are_callbacks_over_ = false;  // none may run under `mutex_`, which the wait-for graph does not know

  Turn turn_;         // the thread has it while its loop runs
  std::mutex mutex_;  // orders `run` with the end of the loop, and guards the core afterwards
  Latch ended_;       // the thread touches nothing any more
  const std::shared_ptr<NodeThread> thread_ = std::make_shared<NodeThread>();
};

ThreadHost::ThreadHost(const NodeOptions& options, Callbacks callbacks, std::shared_ptr<TestMember> test_member)
    : test_member_(std::move(test_member)) {
  if (callbacks.on_log)
    log_.emplace(options.directory, options.log_level, [this](const LogEntry& entry) { tell_log(entry); });
  adopt(options, std::move(callbacks));
  const auto sink = [this](const char* kind) {
    return [this, kind](const std::string& line) {
      if (turn_.is_mine()) return say(kind, line);
      asio::post(loop_, [this, kind, line] { say(kind, line); });  // callbacks run on one thread only
    };
  };
  if (const auto path = admin_socket_path(options.directory); options.admin_socket && !path) {
    require(path.error());  // an unusable path must fail before the node bootstraps a cluster
  }
  const auto on_change = [this](const Report& event, WallTime at) { on_event(event, at); };
  RuntimeOptions chosen = to_runtime_options(options);
  if (options.directory.empty()) {
    throw UsageError("set NodeOptions::directory, or NodeOptions::test_cluster for a throw-away node");
  }
  const std::vector<std::string> seeds = chosen.join;
  require(use_invitation(options, chosen));
  auto started = Runtime::start(loop_, std::move(chosen), on_change, sink("note"), sink("error"));
  if (!started) require(started.error());
  runtime_ = std::move(started).value();
  connect();
  if (!options.admin_socket) return;
  // The reactions to the admin socket's commands `leave` and `renew`.
  RuntimeAdmin::Program program{[this] { leave_by_command(); }, [this] { say("renewed", "by a command"); }};
  auto admin = RuntimeAdmin::start(loop_, *runtime_, options.directory, seeds, std::move(program));
  if (!admin) require(admin.error());
  admin_ = std::move(admin).value();
}

// Once the loop has ended, `work` runs on the caller's thread.
void ThreadHost::run(const Work& work) {
  check_process();
  if (is_in_callback()) return work();
  const auto awaited = std::make_shared<AwaitedWork>();
  {
    const std::lock_guard lock{mutex_};
    if (ended_.is_set()) return work();
    asio::post(loop_, [awaited, given = &work] { awaited->run(given); });
  }
  turn_.wait(awaited->done, kNoLimit, awaited->stake, [&] {
    awaited->is_withdrawn = true;
    runtime_->run_as_sink(work);
  });
  if (awaited->thrown) std::rethrow_exception(std::exchange(awaited->thrown, nullptr));
}

void ThreadHost::wait(Latch& latch, Duration limit) {
  turn_.wait(latch, limit, WaitStake::result, [] { throw CircularWait(); });
}

void ThreadHost::after(Duration delay, Work work) {
  const auto timer = std::make_shared<asio::steady_timer>(loop_, delay);
  timer->async_wait([timer, then = std::move(work)](const boost::system::error_code& /*never_cancelled*/) { then(); });
}

Duration ThreadHost::boot_time() const {
  timespec now{};
  if (::clock_gettime(CLOCK_BOOTTIME, &now) != 0) throw Error("cannot read CLOCK_BOOTTIME, which a lease needs");
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

// An application's mistake must not silence a member, which would look like its death.
bool ThreadHost::guard(const char* callback, const Work& work) {
  if (are_callbacks_over_) return false;
  const Instant began = runtime_->now();
  std::optional<std::string> thrown;
  try {
    runtime_->run_as_sink(work);
  } catch (const std::exception& e) {
    thrown = e.what();
  } catch (...) {
    thrown = "what is no std::exception";
  }
  if (const Duration took = runtime_->now() - began; took > kCallbackTimeMax && !runtime_->is_closed()) {
    note_seldom(callback,
                std::string(callback) + " of this program has stalled the node for " + std::to_string(took / 1ms) +
                    " ms, so members may suspect it; move slow work to another thread, or set NodeOptions::polled");
  }
  if (thrown) tell_thrown(callback, *thrown);
  return !thrown;
}

// on_notice gets each mistake once in five minutes. If that call throws too, it is only counted.
void ThreadHost::tell_thrown(const char* callback, const std::string& what) {
  ++callback_failures_;
  const std::string line = std::string(callback) + " of this program has thrown: " + what;
  if (is_telling_thrown_ || !thrown_.admit(line, runtime_->now())) return;
  is_telling_thrown_ = true;
  say("error", line);
  is_telling_thrown_ = false;
}

void ThreadHost::log(const Notice& about_process) {
  if (!log_) return;
  const auto level = about_process.kind == "error" ? LogEntry::Level::error : LogEntry::Level::warning;
  log_->write({about_process.at, level, about_process.kind, /*member=*/"", about_process.reason}, runtime_->now());
}

void ThreadHost::on_event(const Report& event, WallTime at) {
  if (event->kind == kCallNotice) return tell(event, at);  // calls are too frequent for the log
  if (log_) log_->on_event(event, at, runtime_->credential(), runtime_->now());
  if (admin_) static_cast<void>(admin_->on_event(event, at));
  tell(event, at);
  if (event->kind == Event::Kind::left && asked_to_leave_) stop_after_leave();
}

// Like an agent, the node ends once it has left, so that the operator may start another one in its directory.
void ThreadHost::leave_by_command() {
  asked_to_leave_ = true;
  if (!has_left()) return runtime_->leave();
  stop_after_leave();  // the program has left before, and kept the node
}

void ThreadHost::stop_after_leave() {
  flush_backlog();
  say("stopped", "a command has asked this node to leave");
  asio::post(loop_, [this] { end(); });
}

void ThreadHost::close() {
  if (!is_abandoned_ && stop_loop(kNoLimit)) thread_->join();
}

bool ThreadHost::stop_loop(Duration limit) {
  if (ended_.is_set()) return true;
  if (is_in_callback()) {
    end();
    return false;
  }
  asio::post(loop_, [this] { end(); });
  const Turn::WaitEnd wait_end = turn_.wait(ended_, limit, WaitStake::end, [] {});
  if (wait_end == Turn::WaitEnd::timed_out) is_abandoned_ = true;
  return wait_end == Turn::WaitEnd::done;
}

void ThreadHost::end() {
  if (admin_) admin_->stop_accepting();
  stop_taking();
  runtime_->close();
  if (!admin_) return loop_.stop();
  admin_->finish([this] { loop_.stop(); });
}

void ThreadHost::run_loop() {
  turn_.take(WaitStake::everything);
  try {
    loop_.run();
  } catch (const std::exception& e) {  // out of memory; handlers throw nothing else
    say("stopped", e.what());
  }
  stop_taking();
  runtime_->close();
  admin_.reset();
  test_member_.reset();
  finish();
  are_callbacks_over_ = true;
  const std::lock_guard lock{mutex_};
  // Callers of `run` that have posted their work still wait. A second `close` may stop the loop again.
  do {
    loop_.restart();
  } while (loop_.poll() > 0);
  turn_.release();
  ended_.set();
}

}  // namespace

std::unique_ptr<Node> Node::start(const NodeOptions& options, Callbacks callbacks) {
  if (const auto* const simulated = StartOverride::current()) return (*simulated)(options, std::move(callbacks));
  try {
    std::shared_ptr<ThreadHost> host;
    if (options.test_cluster.empty()) {
      host = std::make_shared<ThreadHost>(options, std::move(callbacks));
    } else {
      start_in_test_cluster(options, [&](const NodeOptions& completed, std::shared_ptr<TestMember> member) {
        host = std::make_shared<ThreadHost>(completed, std::move(callbacks), std::move(member));
        return host->address();
      });
    }
    NodeThread::start(host->thread(), host);
    return make_node(host);
  } catch (const Error&) {
    throw;
  } catch (const std::exception& e) {  // out of memory, threads, or file descriptors
    throw Error(std::string{"cannot start the node: "} + e.what());
  }
}

}  // namespace quorumor
