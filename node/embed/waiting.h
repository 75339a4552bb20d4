// Waits between threads that cannot deadlock, by cycle detection in a wait-for graph.
//
// A *turn* is the right to run one node's callbacks. A callback may use another node, and then waits for the thread
// that has that node's turn. If such waits form a cycle, the wait that is cheapest to give up *gives way*. The other
// threads of the cycle stay in their waits until it has acted, so it may use their nodes as their own callbacks could.
//
// A thread without a turn cannot be part of a cycle, so its waits skip the graph.
#pragma once

#include "base/function_ref.h"
#include "base/time.h"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>

namespace quorumor {

inline constexpr Duration kNoLimit = Duration::max();

// A flag that is set once. The setter must keep it alive until `set` returns.
class Latch {
 public:
  void set();
  bool is_set() const noexcept { return is_set_; }
  bool wait_for(Duration limit);  // returns is_set()

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<bool> is_set_ = false;
};

// What a wait loses by giving way, in rising order.
enum class WaitStake : std::uint8_t {
  nothing,     // the waiter can do the work itself, or later
  result,      // an operation goes on without its caller
  end,         // a callback is still running when `close` returns
  everything,  // the other thread is using the waiter's stack, so the wait never gives way
};

class Turn {
 public:
  enum class WaitEnd : std::uint8_t { done, timed_out, gave_way };

  // False if the wait for the turn gave way. Requires: this thread does not have it.
  bool take(WaitStake stake);
  void release();
  std::thread::id holder() const noexcept { return holder_; }
  bool is_mine() const noexcept { return holder() == std::this_thread::get_id(); }

  // Waits until the holder sets `latch`. If the wait gives way, `instead` runs while the holder stands still.
  WaitEnd wait(Latch& latch, Duration limit, const std::atomic<WaitStake>& stake, FunctionRef<void()> instead) const;

 private:
  // `try_for` waits for the given time at most, and returns true if the wait is over.
  WaitEnd wait_with(FunctionRef<bool(Duration)> try_for, Duration limit, const std::atomic<WaitStake>& stake,
                    FunctionRef<void()> instead) const;

  std::mutex mutex_;
  std::condition_variable released_;
  std::atomic<std::thread::id> holder_{};
};

}  // namespace quorumor
