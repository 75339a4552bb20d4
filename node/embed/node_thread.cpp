#include "node/embed/node_thread.h"

#include "node/io/start_thread.h"

#include <cstdlib>
#include <vector>

namespace quorumor {
namespace {

// A callback may be waiting for the thread that has called `exit`.
constexpr Duration kExitWaitMax = 5s;

struct ThreadList {
  std::atomic<pid_t> process = 0;  // that has last started a node
  std::mutex mutex;
  std::vector<std::shared_ptr<NodeThread>> threads;  // of nodes that exist, or have existed since the last start
  std::vector<std::shared_ptr<NodeThread::Body>> kept_at_exit;
};

ThreadList& thread_list() {
  static ThreadList& only = *new ThreadList;  // never destroyed
  return only;
}

}  // namespace

void NodeThread::start(const std::shared_ptr<NodeThread>& thread, std::shared_ptr<Body> body) {
  [[maybe_unused]] static const int registered = std::atexit(close_all);
  ThreadList& list = thread_list();
  const std::lock_guard lock{list.mutex};
  list.process = thread->process_;
  std::erase_if(list.threads, [&](const auto& other) {
    if (other->process_ != thread->process_ || !other->finished_.is_set() || !other->body_.expired()) return false;
    other->join();
    return true;
  });
  list.threads.reserve(list.threads.size() + 1);  // nothing may throw once the thread runs
  thread->body_ = body;
  auto run = [&finished = thread->finished_, held = std::move(body)]() mutable {
    held->run_loop();
    held.reset();
    finished.set();
  };
  // The program's signals go to its own threads. Faults such as SIGSEGV stay unblocked, so that a crash handler runs.
  auto started = start_thread(std::move(run), BlockedSignals::Except::faults);
  if (!started) throw std::runtime_error(started.error().message);
  thread->thread_ = std::move(started).value();
  list.threads.push_back(thread);
}

void NodeThread::join() {
  const std::lock_guard lock{mutex_};
  if (thread_.joinable()) thread_.join();
}

void NodeThread::close_all() {
  ThreadList& list = thread_list();
  if (list.process != ::getpid()) return;  // a child of fork() may have inherited a locked mutex
  std::unique_lock lock{list.mutex};
  const auto threads = list.threads;
  lock.unlock();
  for (const auto& thread : threads) {
    const std::shared_ptr<Body> body = thread->body_.lock();
    if (!body) continue;
    list.kept_at_exit.push_back(body);
    body->on_exit();
  }
  for (const auto& thread : threads) {
    if (thread->process_ != list.process) continue;
    const std::shared_ptr<Body> body = thread->body_.lock();
    if (body ? body->stop_loop(kExitWaitMax) : thread->finished_.wait_for(kExitWaitMax)) thread->join();
  }
}

}  // namespace quorumor
