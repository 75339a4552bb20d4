#include "bindings/c/operations.h"

#include "bindings/c/errors.h"

#include <boost/container/small_vector.hpp>

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

namespace quorumor::c {

Operations::~Operations() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

std::uint64_t Operations::open() {
  const std::lock_guard lock{mutex_};
  if (is_closed_) throw Error(ErrorCode::closed, "this node is closed");
  if (open_.size() + queued_.size() >= kOperationsMax) {
    throw Error(ErrorCode::busy,
                "this node has " + std::to_string(kOperationsMax) + " operations; wait for some of their outcomes");
  }
  open_.try_emplace(++last_number_);
  return last_number_;
}

void Operations::set_cancellation(std::uint64_t operation, Cancellation cancellation) {
  const std::lock_guard lock{mutex_};
  if (const auto found = open_.find(operation); found != open_.end()) found->second = std::move(cancellation);
}

void Operations::cancel(std::uint64_t operation) {
  std::unique_lock lock{mutex_};
  const auto found = open_.find(operation);
  if (found == open_.end()) return;
  const Cancellation cancellation = found->second;
  lock.unlock();
  cancellation.cancel();
}

void Operations::end(std::uint64_t operation, OwnedOutcome queued) {
  std::unique_lock lock{mutex_};
  open_.erase(operation);
  if (queued) queued_.emplace(operation, std::move(queued));
  update_descriptor();
  wake_takers(operation, std::move(lock));
}

// Wakes the threads that wait for this operation or for any. They need the mutex, so it is released first.
void Operations::wake_takers(std::uint64_t operation, std::unique_lock<std::mutex> lock) {
  boost::container::small_vector<std::shared_ptr<std::condition_variable>, 2> woken;
  for (const std::uint64_t awaited : {operation, std::uint64_t{0}}) {
    const auto [first, last] = takers_.equal_range(awaited);
    for (auto taker = first; taker != last; ++taker) woken.push_back(taker->second);
  }
  lock.unlock();
  for (const auto& taker : woken) taker->notify_one();
}

void Operations::close() {
  const std::lock_guard lock{mutex_};
  is_closed_ = true;
  for (const auto& [operation, taker] : takers_) taker->notify_one();
}

bool Operations::is_closed() {
  const std::lock_guard lock{mutex_};
  return is_closed_;
}

int Operations::descriptor() {
  const std::lock_guard lock{mutex_};
  if (descriptor_ < 0) descriptor_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "eventfd");
  update_descriptor();
  return descriptor_;
}

quorumor_status Operations::take(std::uint64_t operation, int timeout_ms, const quorumor_outcome*& outcome) {
  const bool takes_any = operation == 0;
  const auto is_decided = [&] {
    return takes_any ? !queued_.empty() || (is_closed_ && open_.empty()) : !open_.contains(operation);
  };
  std::unique_lock lock{mutex_};
  if (timeout_ms != 0 && !is_decided()) {
    const auto taker = takers_.emplace(operation, std::make_shared<std::condition_variable>());
    if (timeout_ms < 0) taker->second->wait(lock, is_decided);
    if (timeout_ms > 0) taker->second->wait_for(lock, std::chrono::milliseconds(timeout_ms), is_decided);
    takers_.erase(taker);
  }
  if (!is_decided()) return report(QUORUMOR_TIMEOUT, "no outcome has arrived");
  const auto found = takes_any ? queued_.begin() : queued_.find(operation);
  if (found == queued_.end()) {
    return takes_any ? report(QUORUMOR_CLOSED, "this node is closed")
                     : report(QUORUMOR_INVALID, "this operation is unknown, or its outcome was already delivered");
  }
  outcome = found->second.release();
  queued_.erase(found);
  update_descriptor();
  return QUORUMOR_OK;
}

// Requires: `mutex_` is held. The counter is only ever 0 or 1, so neither call can fail.
void Operations::update_descriptor() {
  const bool is_due = !queued_.empty();
  if (descriptor_ < 0 || std::exchange(is_readable_, is_due) == is_due) return;
  eventfd_t count = 0;
  static_cast<void>(is_due ? ::eventfd_write(descriptor_, 1) : ::eventfd_read(descriptor_, &count));
}

}  // namespace quorumor::c
