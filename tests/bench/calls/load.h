// The load generator of `scripts/compare --only calls`. The programs for gRPC and quorumor share it, so the same code
// measures both. A server answers each request with 100 bytes.
//
// A client reads one run from each line of its input, and prints one line for it:
//
//   REQUEST_BYTES OPEN_CALLS TRANSFER_BYTES WARM_UP_MS MEASURE_MS  ->  CALLS_A_SECOND MEDIAN_US P99_US
//
// Unless TRANSFER_BYTES is 0, a second thread keeps one call of that size open during the run. A request of
// kSlowRequestBytes goes to a handler that takes kSlowHandlerTime, and runs one call at a time.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <functional>
#include <future>
#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace quorumor::call_load {

constexpr std::size_t kAnswerBytes = 100;
constexpr std::size_t kSlowRequestBytes = 1;
constexpr std::chrono::milliseconds kSlowHandlerTime{1};
constexpr std::chrono::seconds kTimeout{30};

using Clock = std::chrono::steady_clock;
using Request = std::shared_ptr<const std::string>;
// Starts a call. `answered` may run on any thread.
using StartCall = std::function<void(const Request& request, std::function<void()> answered)>;

// A run with a failed call would not be comparable.
[[noreturn]] inline void give_up(const std::string& reason) {
  std::cerr << reason << std::endl;
  std::_Exit(1);
}

// The work of the slow handler.
inline void work_slowly() {
  std::promise<void> never;
  never.get_future().wait_for(kSlowHandlerTime);
}

// Keeps a number of calls open from one application thread. A round trip ends when that thread has seen the answer.
class Caller {
 public:
  Caller(StartCall start, std::size_t bytes, std::size_t open_max)
      : start_(std::move(start)), request_(std::make_shared<const std::string>(bytes, 'x')), open_max_(open_max) {}

  // Returns the round trips of the calls that have ended meanwhile, at least one. Other calls stay open.
  std::vector<Clock::duration> run_for(Clock::duration time) {
    std::vector<Clock::duration> round_trips;
    const auto end = Clock::now() + time;
    do {
      while (open_ < open_max_) start_one();
      for (const auto started : take_answered()) round_trips.push_back(Clock::now() - started);
    } while (Clock::now() < end);
    return round_trips;
  }

  void finish() {
    while (open_ > 0) take_answered();
  }

 private:
  struct Answered {
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<Clock::time_point> starts;
  };

  void start_one() {
    ++open_;
    start_(request_, [answered = answered_, started = Clock::now()] {
      std::unique_lock lock{answered->mutex};
      answered->starts.push_back(started);
      lock.unlock();
      answered->changed.notify_one();
    });
  }

  const std::vector<Clock::time_point>& take_answered() {
    taken_.clear();
    std::unique_lock lock{answered_->mutex};
    answered_->changed.wait(lock, [this] { return !answered_->starts.empty(); });
    taken_.swap(answered_->starts);
    open_ -= taken_.size();
    return taken_;
  }

  StartCall start_;
  Request request_;
  std::size_t open_max_, open_ = 0;
  std::shared_ptr<Answered> answered_ = std::make_shared<Answered>();
  std::vector<Clock::time_point> taken_;
};

inline void run_client(const StartCall& start) {
  std::cout << "ready" << std::endl;
  std::size_t bytes = 0, open = 0, transfer_bytes = 0;
  int warm_up_ms = 0, measure_ms = 0;
  while (std::cin >> bytes >> open >> transfer_bytes >> warm_up_ms >> measure_ms) {
    std::atomic<bool> is_transferring = transfer_bytes > 0;
    std::thread transfers([&] {
      Caller large(start, transfer_bytes, 1);
      while (is_transferring) large.run_for({});
    });
    Caller caller(start, bytes, open);
    caller.run_for(std::chrono::milliseconds(warm_up_ms));
    const auto began = Clock::now();
    auto round_trips = caller.run_for(std::chrono::milliseconds(measure_ms));
    const std::chrono::duration<double> took = Clock::now() - began;
    is_transferring = false;
    caller.finish();
    transfers.join();

    std::sort(round_trips.begin(), round_trips.end());
    const auto percentile = [&](std::size_t percent) {
      return std::chrono::duration<double, std::micro>(round_trips[round_trips.size() * percent / 100]).count();
    };
    std::cout << static_cast<double>(round_trips.size()) / took.count() << ' ' << percentile(50) << ' '
              << percentile(99) << std::endl;
  }
}

// Returns at the end of the input.
inline void run_server() {
  std::cout << "ready" << std::endl;
  std::cin.get();
}

}  // namespace quorumor::call_load
