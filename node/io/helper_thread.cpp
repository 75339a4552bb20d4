#include "node/io/helper_thread.h"

#include "node/io/start_thread.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

namespace quorumor {

struct HelperThread::Shared {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::function<void()>> jobs;  // bounded by its users: one for each kind of file
  std::thread thread;
  bool stopping = false;
  bool busy = false;

  void loop();
  void run_first(std::unique_lock<std::mutex>& lock);
};

void HelperThread::Shared::loop() {
  std::unique_lock lock{mutex};
  for (;;) {
    changed.wait(lock, [this] { return stopping || !jobs.empty(); });
    if (jobs.empty() || stopping) break;  // what is left when stopping, `stop` runs itself
    run_first(lock);
  }
}

// Without the lock, because a job may take other locks whose holders call `run`.
void HelperThread::Shared::run_first(std::unique_lock<std::mutex>& lock) {
  std::function<void()> job = std::move(jobs.front());
  jobs.pop_front();
  busy = true;
  lock.unlock();
  job();
  job = nullptr;  // what it captured goes before the lock is taken again
  lock.lock();
  busy = false;
  changed.notify_all();
}

HelperThread::HelperThread() : shared_(std::make_shared<Shared>()) {}

HelperThread::~HelperThread() { stop(); }

Fallible<void> HelperThread::start() {
  const std::lock_guard lock{shared_->mutex};
  if (shared_->stopping || shared_->thread.joinable()) return success();
  BOOST_OUTCOME_TRY(shared_->thread,
                    start_thread([shared = shared_] { shared->loop(); }, BlockedSignals::Except::faults));
  return success();
}

void HelperThread::run(std::function<void()> job) {
  static_cast<void>(start());
  const std::lock_guard lock{shared_->mutex};
  if (shared_->stopping) return;
  shared_->jobs.push_back(std::move(job));
  shared_->changed.notify_all();
}

void HelperThread::stop() {
  std::unique_lock lock{shared_->mutex};
  shared_->stopping = true;
  shared_->changed.notify_all();
  shared_->changed.wait(lock, [this] { return !shared_->busy; });
  while (!shared_->jobs.empty()) shared_->run_first(lock);
  std::thread thread = std::move(shared_->thread);
  lock.unlock();
  if (thread.joinable()) thread.join();
}

}  // namespace quorumor
