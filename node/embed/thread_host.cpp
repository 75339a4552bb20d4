// Node::start: a host (facade.h) with a Runtime and one thread that runs its loop.
//
// The thread shares the host with the node, so a callback may destroy the node: the thread then ends by itself.
#include "base/names.h"
#include "base/rate_limiter.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "node/api/admin_socket.h"
#include "node/api/runtime_admin.h"
#include "node/embed/cancel_scope.h"
#include "node/embed/facade.h"
#include "node/embed/invited_start.h"
#include "node/embed/mailbox.h"
#include "node/embed/node_addresses.h"
#include "node/embed/node_log.h"
#include "node/embed/node_settings.h"
#include "node/embed/queued_data.h"
#include "node/embed/test_cluster.h"
#include "node/embed/told.h"
#include "node/io/blocked_signals.h"
#include "services/access/access.h"
#include "services/access/own_pool.h"
#include "services/coordinates/coordinates.h"
#include "services/federation/foreign_pool.h"
#include "services/succession/order/root_text.h"
#include "services/succession/terms.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <ctime>
#include <future>
#include <mutex>
#include <thread>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;

namespace {

// `subject` begins the message for a wrong text.
std::optional<Digest> to_root(const std::string& text, const std::string& subject) {
  const auto fingerprint = parse_root_fingerprint(text);
  if (fingerprint || trim(text).empty()) return fingerprint;
  throw UsageError(subject + " must be " + kRootTextRule + "; " + kRootTextSource);
}

std::vector<ForeignPool> to_foreign_pools(const std::vector<AcceptedPool>& accepted) {
  if (accepted.size() > kForeignPoolsMax) {
    throw UsageError("NodeOptions::accepted_pools has more than " + std::to_string(kForeignPoolsMax) + " entries");
  }
  std::vector<ForeignPool> out;
  for (const AcceptedPool& pool : accepted) {
    const std::string entry = "NodeOptions::accepted_pools, '" + one_line(pool.name) + "': ";
    if (!is_valid_name(pool.name)) throw UsageError(entry + "the name must be 1 to 64 of a-z, 0-9, '.', '_' and '-'");
    const auto authority = array_from_hex<sizeof(PublicKey)>(pool.authority);
    if (!authority)
      throw UsageError(entry + "the authority must be 64 hex digits; `quorumor authority show` prints them");
    if (!is_valid_label(pool.label))
      throw UsageError(entry + "the label is invalid; `quorumor authority show` prints it");
    const ClusterId cluster = make_cluster_id(*authority, pool.label);
    const auto repeats = [&](const ForeignPool& other) { return other.name == pool.name || other.cluster == cluster; };
    if (std::ranges::any_of(out, repeats)) throw UsageError(entry + "this name or cluster is listed twice; remove one");
    out.push_back({pool.name, *authority, cluster, pool.liars, to_root(pool.root, entry + "the root")});
  }
  return out;
}

RuntimeOptions to_runtime_options(const NodeOptions& options) {
  RuntimeOptions out;
  out.front_end = FrontEnd::library;
  out.directory = options.directory;
  out.passphrase.file = options.passphrase_file;
  out.events = {options.quorum_events, options.refused_events};
  const auto text_of = [](const Allow& rule) { return AllowText{rule.on, rule.from, rule.signers}; };
  const auto allow = AllowRules::parse(api::list_of(options.allow, text_of));
  if (!allow) throw UsageError(allow.error().message);
  out.allow = allow.value();
  require(apply_addresses(options, out));
  out.bootstrap = options.bootstrap;
  if (options.protocol < limits::kVersionMin || options.protocol > limits::kVersion) {
    throw UsageError("NodeOptions::protocol is " + std::to_string(options.protocol) + "; set it to 1, 2 or 3");
  }
  if (options.views && options.protocol < 2) throw UsageError("NodeOptions::views needs NodeOptions::protocol 2");
  if (options.voters && (!options.views || options.protocol < 3)) {
    throw UsageError("NodeOptions::voters needs NodeOptions::views and NodeOptions::protocol 3");
  }
  out.parameters.features =
      initial_features(options.protocol) | (options.views ? kViews : 0) | (options.voters ? kVoters : 0);
  ForeignPools accepted = to_foreign_pools(options.accepted_pools);
  PoolNames names;
  for (const ForeignPool& pool : accepted) names.accepted.emplace(pool.name, pool.cluster);
  out.service_options.emplace_back(std::move(accepted));
  out.service_options.emplace_back(std::move(names));
  out.service_options.emplace_back(PinnedRoot{to_root(options.root, "NodeOptions::root")});
  out.tags = options.tags;
  switch (options.preset) {
    case NodeOptions::Preset::lan: out.config = Config::lan(); break;
    case NodeOptions::Preset::wan: out.config = Config::wan(); break;
    case NodeOptions::Preset::local: out.config = Config::local(); break;
  }
  Coordinates::kEnabled.write(out.config, options.coordinates ? 1 : 0);
  require(apply_settings(options.settings, out.config));
  return out;
}

class ThreadHost final : public Host {
 public:
  ThreadHost(const NodeOptions& options, Callbacks callbacks, std::shared_ptr<TestMember> test_member = nullptr);
  ~ThreadHost() override {
    if (thread_.joinable()) thread_.detach();  // a callback has destroyed the node
  }
  void start_thread();
  // Requires: the thread has not started.
  std::string address() const { return members_of(runtime_->core()).front().endpoints.at(0); }

 private:
  Driver& driver() override { return *runtime_; }
  bool is_in_callback() const override { return std::this_thread::get_id() == thread_id_; }
  const char* outside_callbacks() const override { return "another thread"; }
  void run(const Work& work) override;
  void wait(Duration limit, const std::function<bool()>& is_done) override;
  void wake() override;
  bool guard(const char* callback, const Work& work) override;
  void close() override;
  Fallible<void> check_rotation() const override { return success(); }
  Duration boot_time() const override;
  void check_process() const override;
  void log(const Notice& about_process) override;

  void on_event(const Report& event, WallTime at);
  void plan_review();
  void leave_by_command();
  void stop_after_leave();
  void run_loop();
  void end();

  asio::io_context loop_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{loop_.get_executor()};
  const pid_t process_ = ::getpid();
  Callbacks own_callbacks_;
  std::shared_ptr<TestMember> test_member_;  // only with NodeOptions::test_cluster
  std::optional<NodeLog> log_;               // only with Callbacks::on_log
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<RuntimeAdmin> admin_;  // only with NodeOptions::admin_socket
  bool asked_to_leave_ = false;          // by a command
  RateLimiter thrown_{RateLimiter::kNotes};
  bool is_telling_thrown_ = false;
  bool is_review_due_ = false;  // of the mailbox

  std::mutex mutex_;
  std::condition_variable changed_;
  bool ended_ = false;  // the thread touches nothing any more
  std::mutex join_mutex_;
  std::thread thread_;
  std::thread::id thread_id_;  // set before the loop runs
};

ThreadHost::ThreadHost(const NodeOptions& options, Callbacks callbacks, std::shared_ptr<TestMember> test_member)
    : own_callbacks_(std::move(callbacks)), test_member_(std::move(test_member)) {
  if (options.polled) {
    mailbox_ = std::make_shared<Mailbox>(std::move(own_callbacks_));
    own_callbacks_ = mailbox_->queueing();
  }
  callbacks_ = &own_callbacks_;
  if (own_callbacks_.on_log) {
    log_.emplace(options.directory, options.log_level,
                 [this](const LogEntry& entry) { guard("on_log", [&] { own_callbacks_.on_log(entry); }); });
  }
  hyphenates_ = options.hyphenated_notices;
  const auto sink = [this](const char* kind) {
    return [this, kind](const std::string& line) {
      if (thread_id_ != std::thread::id{}) return say(kind, line);
      asio::post(loop_, [this, kind, line] { say(kind, line); });  // callbacks run on one thread only
    };
  };
  if (const auto path = admin_socket_path(options.directory); options.admin_socket && !path) {
    require(path.error());  // before a cluster is started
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
  if (mailbox_) runtime_->post([this] { runtime_->call(WatchRights{[this] { plan_review(); }}); });
  if (!options.admin_socket) return;
  RuntimeAdmin::Program program{[this] { leave_by_command(); }, [this] { say("renewed", "by a command"); }};
  auto admin = RuntimeAdmin::start(loop_, *runtime_, options.directory, seeds, std::move(program));
  if (!admin) require(admin.error());
  admin_ = std::move(admin).value();
}

void ThreadHost::start_thread() {
  const BlockedSignals blocked;
  std::promise<void> known;
  thread_ = std::thread{[this, self = shared_from_this(), ready = known.get_future()] {
    ready.wait();
    run_loop();
  }};
  thread_id_ = thread_.get_id();
  known.set_value();
}

// Once the loop has ended, `work` runs on the caller's thread.
void ThreadHost::run(const Work& work) {
  check_process();
  if (is_in_callback()) return work();
  std::packaged_task<void()> task(work);
  auto done = task.get_future();
  {
    const std::lock_guard lock{mutex_};
    if (ended_) return work();
    asio::post(loop_, [task = std::move(task)]() mutable { task(); });
  }
  done.get();
}

void ThreadHost::wait(Duration limit, const std::function<bool()>& is_done) {
  const std::stop_token token = CancelScope::token();
  const std::stop_callback on_cancel(token, [this] { wake(); });  // outlives the lock, which `wake` takes
  std::unique_lock lock{mutex_};
  changed_.wait_for(lock, limit, [&] { return is_done() || ended_ || token.stop_requested(); });
  if (token.stop_requested() && !is_done()) throw Cancelled();
}

Duration ThreadHost::boot_time() const {
  timespec now{};
  if (::clock_gettime(CLOCK_BOOTTIME, &now) != 0) throw Error("cannot read CLOCK_BOOTTIME, which a lease needs");
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

void ThreadHost::wake() {
  const std::lock_guard lock{mutex_};
  changed_.notify_all();
}

// An application's mistake must not silence a member, which would look like its death. on_notice gets each mistake once
// in five minutes. If that call throws too, it is only counted.
bool ThreadHost::guard(const char* callback, const Work& work) {
  std::string line = std::string{callback} + " of this program has thrown: ";
  try {
    runtime_->run_as_sink(work);
    return true;
  } catch (const std::exception& e) {
    line += e.what();
  } catch (...) {
    line += "what is no std::exception";
  }
  ++callback_failures_;
  if (is_telling_thrown_ || !thrown_.admit(line, runtime_->now())) return false;
  is_telling_thrown_ = true;
  say("error", line);
  is_telling_thrown_ = false;
  return false;
}

// The child has no node thread, and may have inherited a locked mutex.
void ThreadHost::check_process() const {
  if (::getpid() != process_) throw Error("this node belongs to the parent process; start nodes after fork()");
}

void ThreadHost::log(const Notice& about_process) {
  if (!log_) return;
  const auto level = about_process.kind == "error" ? LogEntry::Level::error : LogEntry::Level::warning;
  log_->write({about_process.at, level, about_process.kind, "", about_process.reason}, runtime_->now());
}

void ThreadHost::on_event(const Report& event, WallTime at) {
  if (log_) log_->on_event(event, at, runtime_->credential(), runtime_->now());
  if (admin_) static_cast<void>(admin_->on_event(event, at));
  if (mailbox_ && event.is_delivery())
    mailbox_->set_source(QueuedData::of(event.delivery(), runtime_->core().services()));
  tell(event, at);
  if (mailbox_) mailbox_->set_source(nullptr);
  if (event->kind == Event::Kind::left && asked_to_leave_) stop_after_leave();
}

void ThreadHost::plan_review() {
  if (std::exchange(is_review_due_, true)) return;
  runtime_->post([this] {
    is_review_due_ = false;
    const std::size_t dropped = mailbox_->review(runtime_->core().services());
    if (dropped == 0) return;
    say("note", std::to_string(dropped) + " waiting callbacks are dropped, because their senders have lost the right");
  });
}

// Like an agent, the node ends once it has left, so that the operator may start another one in its directory.
void ThreadHost::leave_by_command() {
  asked_to_leave_ = true;
  if (!has_left()) return runtime_->leave();
  stop_after_leave();  // the program has left before, and kept the node
}

void ThreadHost::stop_after_leave() {
  say("stopped", "a command has asked this node to leave");
  asio::post(loop_, [this] { end(); });
}

void ThreadHost::close() {
  if (::getpid() != process_) return;  // the thread's reference to this object remains, so nothing is destroyed
  if (is_in_callback()) return end();
  const std::lock_guard lock{join_mutex_};
  if (!thread_.joinable()) return;
  asio::post(loop_, [this] { end(); });
  thread_.join();
}

void ThreadHost::end() {
  if (admin_) admin_->stop_accepting();
  runtime_->close();
  if (!admin_) return loop_.stop();
  admin_->finish([this] { loop_.stop(); });
}

void ThreadHost::run_loop() {
  try {
    loop_.run();
  } catch (const std::exception& e) {  // out of memory; handlers throw nothing else
    say("stopped", e.what());
  }
  runtime_->close();  // before the lock: it ends open messages, which wakes their senders
  const std::lock_guard lock{mutex_};
  admin_.reset();
  test_member_.reset();
  ended_ = true;
  // Callers of `run` that posted before `ended_` was set still wait. A second `close` may stop the loop again.
  do {
    loop_.restart();
  } while (loop_.poll() > 0);
  if (mailbox_) mailbox_->end();
  changed_.notify_all();
}

}  // namespace

std::unique_ptr<Node> Node::start(const NodeOptions& options, Callbacks callbacks) {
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
    auto node = make_node(host);
    host->start_thread();
    return node;
  } catch (const Error&) {
    throw;
  } catch (const std::exception& e) {  // out of memory, threads, or file descriptors
    throw Error(std::string{"cannot start the node: "} + e.what());
  }
}

}  // namespace quorumor
