// The operations that a program has begun on one node, from their beginning until the program has their outcomes.
//
// Outcomes have a queue of their own. In the queue of items, an outcome would wait behind messages that the program has
// no room for, or that it reads only after this outcome. Thread-safe.
#pragma once

#include "quorumor/completion.h"
#include "quorumor/quorumor.h"

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>

namespace quorumor::c {

struct FreeResult {
  void operator()(const void* result) const noexcept { quorumor_free(result); }
};
using OwnedOutcome = std::unique_ptr<const quorumor_outcome, FreeResult>;

class Operations {
 public:
  static constexpr std::size_t kOperationsMax = 65'536;  // open operations and queued outcomes together

  Operations() = default;
  ~Operations();
  Operations(const Operations&) = delete;
  Operations& operator=(const Operations&) = delete;

  std::uint64_t open();  // returns the new operation's number; throws Error at the limit, and after `close`
  void set_cancellation(std::uint64_t operation, Cancellation cancellation);  // does nothing if it has already ended
  void cancel(std::uint64_t operation);
  void end(std::uint64_t operation, OwnedOutcome queued = nullptr);
  void close();  // the node is being closed, which will end the open operations
  bool is_closed();

  int descriptor();  // as quorumor_outcome_descriptor
  quorumor_status take(std::uint64_t operation, int timeout_ms, const quorumor_outcome*& outcome);

 private:
  void update_descriptor();
  void wake_takers(std::uint64_t operation, std::unique_lock<std::mutex> lock);

  std::mutex mutex_;
  // The threads in `take`, by the operation that they wait for; 0 is any. So an outcome wakes no other thread.
  std::multimap<std::uint64_t, std::shared_ptr<std::condition_variable>> takers_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, Cancellation> open_;
  std::map<std::uint64_t, OwnedOutcome> queued_;
  int descriptor_ = -1;  // made on first use
  bool is_readable_ = false;
  bool is_closed_ = false;
};

}  // namespace quorumor::c
