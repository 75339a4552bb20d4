#include "node/handlers/handler_runner.h"

#include "base/duration_text.h"
#include "node/driver/blocked_signals.h"
#include "node/handlers/child_process.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>

namespace quorumor {
namespace {

using SteadyClock = std::chrono::steady_clock;

std::string how_it_ended(int status, SteadyClock::duration took) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(took);
  const std::string after = " after " + std::to_string(ms.count()) + "ms";
  if (WIFSIGNALED(status)) return "ended by signal " + std::to_string(WTERMSIG(status)) + after;
  return (WEXITSTATUS(status) == 0 ? "done" : "exit code " + std::to_string(WEXITSTATUS(status))) + after;
}

std::string lines_joined(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos;) text.replace(at, 1, " | ");
  return text;
}

std::string name_of(const Handler& handler) {
  const std::string& program = handler.command.front();
  return "'" + program.substr(program.rfind('/') + 1) + "'";
}

std::string what_of(const Handler& handler, const Occasion& occasion) {
  return name_of(handler) + " for " + occasion.name();
}

}  // namespace

struct HandlerRunner::Shared {
  struct Lane {
    Handler handler;
    HandlerQueue queue;
    bool is_running = false;
  };
  struct Running {
    std::shared_ptr<Lane> lane;
    Duration timeout;
    std::string what;  // "'notify' for member-failed"
    ChildProcess process;
    SteadyClock::time_point began, until;
    bool timed_out = false;
    bool is_silent = false;   // the program has closed its output
    std::string output = {};  // its end
    std::optional<Event> query = {};
    std::string answer = {};  // its beginning, if there is a query

    void read_output() {
      std::array<char, 64 * 1024> buffer;
      for (int rounds = 0; rounds < 16; ++rounds) {  // then the others' turn
        const ssize_t got = ::read(process.output(), buffer.data(), buffer.size());
        is_silent = got == 0;
        if (got <= 0) return;
        const std::string_view news(buffer.data(), static_cast<std::size_t>(got));
        if (query) answer += news.substr(0, limits::kAnswer - answer.size());
        output += news;
        if (output.size() > HandlerRunner::kOutputKept) output.erase(0, output.size() - HandlerRunner::kOutputKept);
      }
    }
  };

  explicit Shared(Tell to_tell) : tell(std::move(to_tell)), wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;
  ~Shared() { ::close(wake); }

  void start_thread();
  void loop();
  void start_what_waits();
  void start_one(const std::shared_ptr<Lane>& lane, const Handler& handler, const Occasion& occasion);
  void drop(HandlerQueue& queue, const Handler& handler, const char* why);
  void wait_for_news();
  bool look_after(Running& run);  // true: it has ended
  void notify() const noexcept { static_cast<void>(!::eventfd_write(wake, 1)); }
  bool is_idle() const {
    return std::all_of(lanes.begin(), lanes.end(), [](const auto& q) { return q->queue.empty() && !q->is_running; });
  }

  const Tell tell;
  const int wake;
  mutable std::mutex mutex;  // guards what follows; held for short steps alone, never while a program is started
  std::condition_variable idle;
  std::vector<std::shared_ptr<Lane>> lanes;
  HandlerCounters counters;
  std::thread thread;
  bool stopping = false;

  std::vector<Running> running;  // the thread's own
};

void HandlerRunner::Shared::start_thread() {
  if (thread.joinable() || stopping) return;
  const BlockedSignals blocked;
  try {
    thread = std::thread{[this] { loop(); }};
  } catch (const std::system_error&) {
    // No thread to be had: the next event tries again.
  }
}

void HandlerRunner::Shared::loop() {
  for (;;) {
    {
      const std::lock_guard lock{mutex};
      if (stopping) break;
    }
    start_what_waits();
    wait_for_news();
    std::erase_if(running, [this](Running& run) { return look_after(run); });
  }
  for (const Running& run : running) {
    tell({HandlerReport::End::failed, run.what + ": killed, because the agent ends", run.query});
  }
  running.clear();  // which kills them
}

// Events that no program will be run for: one report names them, and whoever has sent a query gets an answer.
void HandlerRunner::Shared::drop(HandlerQueue& queue, const Handler& handler, const char* why) {
  std::string names;
  std::size_t count = 0;
  for (; !queue.empty(); ++count) {
    const Occasion lost = queue.take();
    const std::string name = lost.name() + (lost.event.topic.empty() ? "" : ":" + lost.event.topic);
    if (names.size() < HandlerRunner::kOutputKept) names += (names.empty() ? "" : ", ") + name;
    if (lost.event.kind != Event::Kind::query) continue;
    tell({HandlerReport::End::failed, what_of(handler, lost) + ": not run, because " + why, lost.event});
  }
  if (count == 0) return;
  counters.dropped += count;
  tell({HandlerReport::End::failed,
        name_of(handler) + ": " + std::to_string(count) + " waiting runs are dropped, because " + why + ": " + names});
}

void HandlerRunner::Shared::start_what_waits() {
  struct Due {
    std::shared_ptr<Lane> lane;
    Handler handler;  // as it is now: `replace` may change the lane's
    Occasion occasion;
  };
  std::vector<Due> due;
  {
    const std::lock_guard lock{mutex};
    for (const auto& lane : lanes) {
      if (lane->is_running || lane->queue.empty()) continue;
      lane->is_running = true;
      due.push_back({lane, lane->handler, lane->queue.take()});
    }
  }
  for (const Due& one : due) start_one(one.lane, one.handler, one.occasion);
}

void HandlerRunner::Shared::start_one(const std::shared_ptr<Lane>& lane, const Handler& handler,
                                      const Occasion& occasion) {
  std::string what = what_of(handler, occasion);
  auto process = ChildProcess::start(handler.command, occasion.environment, occasion.input);
  const auto now = SteadyClock::now();
  const bool is_query = occasion.event.kind == Event::Kind::query;
  const std::optional<Event> query = is_query ? std::optional(occasion.event) : std::nullopt;
  if (process) {
    running.push_back({lane, handler.timeout, std::move(what), std::move(process).value(), now, now + handler.timeout});
    running.back().query = query;
  } else {
    tell({HandlerReport::End::failed, what + ": " + process.error().message, query});
  }
  const std::lock_guard lock{mutex};
  ++(process ? counters.runs : counters.failures);
  if (process) return;
  lane->is_running = false;
  if (!lane->queue.empty()) notify();
  idle.notify_all();
}

void HandlerRunner::Shared::wait_for_news() {
  std::vector<pollfd> watched{{wake, POLLIN, 0}};
  std::optional<SteadyClock::time_point> until;
  for (const Running& run : running) {
    watched.push_back({run.process.has_ended(), POLLIN, 0});
    if (!run.is_silent) watched.push_back({run.process.output(), POLLIN, 0});
    if (!run.timed_out) until = until ? std::min(*until, run.until) : run.until;
  }
  int timeout = -1;
  if (until) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(*until - SteadyClock::now()).count();
    timeout = static_cast<int>(std::clamp<std::int64_t>(left, 0, 3'600'000));
  }
  ::poll(watched.data(), watched.size(), timeout);
  eventfd_t ignored = 0;
  static_cast<void>(!::eventfd_read(wake, &ignored));
}

bool HandlerRunner::Shared::look_after(Running& run) {
  run.read_output();
  const std::optional<int> status = run.process.reap();
  if (!status) {
    if (!run.timed_out && SteadyClock::now() >= run.until) {
      run.timed_out = true;
      run.process.kill_group();
    }
    return false;
  }
  run.read_output();  // what came between
  const bool is_well = !run.timed_out && WIFEXITED(*status) && WEXITSTATUS(*status) == 0;
  const std::string output = lines_joined(std::move(run.output));
  tell({is_well         ? HandlerReport::End::done
        : run.timed_out ? HandlerReport::End::timed_out
                        : HandlerReport::End::failed,
        run.what + ": " +
            (run.timed_out ? "killed after its time limit of " + to_text(run.timeout)
                           : how_it_ended(*status, SteadyClock::now() - run.began)) +
            (output.empty() ? "" : ": " + output),
        std::move(run.query), std::move(run.answer)});
  const std::lock_guard lock{mutex};
  run.lane->is_running = false;
  if (!run.lane->queue.empty()) notify();
  counters.failures += is_well ? 0 : 1;
  counters.timeouts += run.timed_out ? 1 : 0;
  idle.notify_all();
  return true;
}

HandlerRunner::HandlerRunner(Tell tell) : shared_(std::make_unique<Shared>(std::move(tell))) {}

HandlerRunner::~HandlerRunner() { finish(Duration{}); }

// First those that are the same, then those for the same events: an edited command or time limit loses no event, and
// never runs beside the program that it replaces.
void HandlerRunner::replace(std::vector<Handler> handlers) {
  using Lane = Shared::Lane;
  std::vector<std::shared_ptr<Lane>> next(handlers.size()), gone;
  const std::lock_guard lock{shared_->mutex};
  gone = std::move(shared_->lanes);
  const auto take_over = [&](const auto& is_successor) {
    for (std::size_t i = 0; i < handlers.size(); ++i) {
      if (next[i] != nullptr) continue;
      const auto old = std::find_if(gone.begin(), gone.end(),
                                    [&](const auto& lane) { return is_successor(handlers[i], lane->handler); });
      if (old == gone.end()) continue;
      next[i] = std::move(*old);
      gone.erase(old);
    }
  };
  take_over([](const Handler& now, const Handler& before) { return now == before; });
  take_over([](const Handler& now, const Handler& before) { return now.on == before.on; });
  for (std::size_t i = 0; i < handlers.size(); ++i) {
    if (next[i] == nullptr) next[i] = std::make_shared<Lane>();
    next[i]->handler = std::move(handlers[i]);
  }
  shared_->lanes = std::move(next);
  for (const auto& lane : gone) shared_->drop(lane->queue, lane->handler, "the handler is configured no more");
}

bool HandlerRunner::is_wanted(const Event& event) const {
  const std::lock_guard lock{shared_->mutex};
  return std::any_of(shared_->lanes.begin(), shared_->lanes.end(),
                     [&event](const auto& lane) { return lane->handler.wants(event); });
}

bool HandlerRunner::offer(const Occasion& occasion) {
  const std::lock_guard lock{shared_->mutex};
  bool is_new = false, is_taken = false;
  for (const auto& lane : shared_->lanes) {
    if (!lane->handler.wants(occasion.event)) continue;
    const auto added = lane->queue.add(occasion);
    is_new = is_new || added == HandlerQueue::Added::new_run;
    is_taken = is_taken || added != HandlerQueue::Added::dropped;
    shared_->counters.dropped += added == HandlerQueue::Added::dropped ? 1 : 0;
  }
  if (is_new) {
    shared_->start_thread();
    shared_->notify();
  }
  return is_taken;
}

HandlerCounters HandlerRunner::counters() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->counters;
}

void HandlerRunner::finish(Duration patience) {
  std::unique_lock lock{shared_->mutex};
  if (shared_->thread.joinable()) shared_->idle.wait_for(lock, patience, [this] { return shared_->is_idle(); });
  shared_->stopping = true;
  std::thread thread = std::move(shared_->thread);
  lock.unlock();
  shared_->notify();
  if (thread.joinable()) thread.join();
  for (const auto& lane : shared_->lanes) shared_->drop(lane->queue, lane->handler, "the agent ends");
}

bool HandlerRunner::is_idle() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->is_idle();
}

}  // namespace quorumor
