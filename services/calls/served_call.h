// The state of a delivered call that the service shares with the application. A call may wait in the application's
// queue, and be answered on another thread, so that thread must be able to ask and count without the core:
//
//   const auto served = core.read(ReadServedCall{delivery.sequence});    // when the call is delivered
//   if (served->must_wait()) { /* keep it queued; WatchCalls says when to look again */ }
//   if (served->is_withdrawn()) { /* AnswerCall with `not_sent` */ }
//   if (!served->count_answer(size)) { /* discard the answer; AnswerCall with `may_have_run` */ }
//
// A caller's *share* is the memory that its unsent large answers may use before its further calls wait.
#pragma once

#include "services/calls/call_memory.h"

#include <functional>
#include <memory>

namespace quorumor {

// The large answers to one caller, from the moment a handler gives them until they are sent. Thread-safe.
class AnswerShare {
 public:
  // `all` is the account of all callers, and `memory_max` is payload_memory.
  AnswerShare(std::shared_ptr<CallAccount> all, std::uint64_t memory_max) noexcept
      : all_(std::move(all)), own_{all_.get()}, memory_max_(memory_max) {}

  CallCharge charge(std::size_t size) noexcept { return {own_, size}; }
  std::size_t used() const noexcept { return own_.used; }
  // A caller without unsent large answers is never full, so other callers cannot lock it out.
  bool is_full() const noexcept { return used() >= memory_max_ / 4 || (used() > 0 && all_->used >= memory_max_); }
  // Handlers that already run may exceed the share. All answers may use 3 × payload_memory, and one caller two thirds
  // of what the others leave free.
  bool is_over_bound() const noexcept { return std::uint64_t{all_->used} + used() / 2 > 3 * memory_max_; }

 private:
  std::shared_ptr<CallAccount> all_;
  CallAccount own_;
  std::uint64_t memory_max_;
};

class ServedCall {
 public:
  explicit ServedCall(std::shared_ptr<AnswerShare> share) noexcept : share_(std::move(share)) {}

  // These work on any thread.
  // The caller no longer waits: it has cancelled, its connection has closed, or the deadline has passed. The service
  // notices a deadline only at its next sweep, so check Delivery::ttl too.
  bool is_abandoned() const noexcept { return is_abandoned_; }
  // The call must not start: it is abandoned, or this node leaves.
  bool is_withdrawn() const noexcept { return is_withdrawn_; }
  // The call must not start yet. A withdrawn call never waits, so that its queue can drop it.
  bool must_wait() const noexcept { return !is_withdrawn() && share_->is_full(); }

  // Counts the answer against the caller's share. False if it must be discarded.
  // Requires: called before AnswerCall, and on one thread at a time.
  bool count_answer(std::size_t size) noexcept {
    if (charge_ || !needs_pieces(size)) return true;
    charge_.emplace(share_->charge(std::min(size, limits::kLargePayload)));
    if (share_->is_over_bound()) charge_.reset();
    return charge_.has_value();
  }
  CallCharge take_charge() noexcept {
    CallCharge out = charge_ ? std::move(*charge_) : CallCharge();
    charge_.reset();
    return out;
  }

  // For the service.
  void withdraw() noexcept { is_withdrawn_ = true; }
  void abandon() noexcept { is_abandoned_ = is_withdrawn_ = true; }

 private:
  std::shared_ptr<AnswerShare> share_;
  std::optional<CallCharge> charge_;
  std::atomic<bool> is_withdrawn_ = false, is_abandoned_ = false;
};

// Calls and queries take turns by their sender in an application's queue (base/fair_queue.h).
constexpr bool is_request(ReportHeader::Kind kind) noexcept {
  return kind == kCallNotice || kind == ReportHeader::Kind::query;
}

struct ReadServedCall {
  Sequence call{};  // Delivery::sequence

  // Never null. A call whose slot is already free is abandoned.
  std::shared_ptr<ServedCall> read(const Services& services) const;
};

// For an application that queues calls. `wake` runs inside the core, so it must only plan the work.
struct WatchCalls {
  enum class Change : std::uint8_t {
    room,      // answers have left, so calls that had to wait may start
    withdrawn  // the same, and the withdrawn calls should be dropped from the queue
  };
  std::function<void(Change)> wake;

  void apply(const Services& services) const;
};

// From now on, a slot also becomes free without AnswerCall, kAbandonedCallHold after its call was abandoned. This is
// for languages in which only the garbage collector notices that a program has ignored a call.
struct ExpireCalls {
  void apply(const Services& services) const;
};

}  // namespace quorumor
