// Accounts for the memory of large requests and answers, and assembles those that arrive.
#pragma once

#include "base/fair_share.h"
#include "services/calls/call_message.h"

#include <atomic>
#include <utility>
#include <vector>

namespace quorumor {

// A number of bytes in use, which may be part of a larger account. Handlers charge their answers on other threads.
struct CallAccount {
  CallAccount* parent = nullptr;
  std::atomic<std::size_t> used = 0;
  std::atomic<bool> has_shrunk = false;  // since its owner last cleared this
};

// Counts a payload in an account for as long as this object lives. Small payloads count as nothing, because their
// number is limited. Requires: the account outlives the charge.
class CallCharge {
 public:
  CallCharge() = default;
  CallCharge(CallAccount& account, std::size_t size) noexcept
      : account_(needs_pieces(size) ? &account : nullptr), size_(size) {
    for (CallAccount* at = account_; at != nullptr; at = at->parent) at->used += size_;
  }
  CallCharge(CallCharge&& other) noexcept : account_(std::exchange(other.account_, nullptr)), size_(other.size_) {}
  CallCharge& operator=(CallCharge&&) = delete;
  ~CallCharge() {
    for (CallAccount* at = account_; at != nullptr; at = at->parent) {
      at->used -= size_;
      at->has_shrunk = true;
    }
  }

 private:
  CallAccount* account_ = nullptr;
  std::size_t size_ = 0;
};

// A transfer *lags* if it is kCallLagMax behind the pace of one piece in each kCallPieceTime, which is 4 KiB/s.
// A device on a link of 256 kbit/s must not lag, even if it shares that link.
inline constexpr Duration kCallPieceTime = 4s, kCallLagMax = 10s;

// The members that wait for memory, first come, first served. Otherwise smaller payloads could starve a larger one.
// A lagging transfer gives way to them (base/fair_share.h). Only such transfers count as use, and a member passes the
// waiting ones that would have to give way to it.
class CallMemoryQueue {
 public:
  using Share = FairShare<NodeId>;
  static constexpr Duration kTurn = 500ms;

  // Takes the lagging transfers, once in each `interval`. Returns the member whose transfer must end.
  std::optional<NodeId> displace(Instant now, std::span<const Share::Place> lagging, Duration interval) {
    for (const Share::Place& place : lagging) use_.charge(now, place.holder, interval);
    if (waiting_.empty()) return std::nullopt;
    const auto place = use_.find_displaced(now, waiting_.front(), lagging, kTurn);
    if (!place) return std::nullopt;
    use_.charge(now, place->holder, now - place->since);
    return place->holder;
  }
  // True if the member may use the memory now, and must then call `leave`. Otherwise it waits in the queue.
  bool has_turn(Instant now, const NodeId& member, bool fits) {
    if (std::ranges::find(waiting_, member) == waiting_.end()) {
      const auto gives_way = [&](const NodeId& other) {
        return Share::outweighs(use_.past_use(now, other), use_.past_use(now, member), kTurn);
      };
      waiting_.insert(std::ranges::find_if(waiting_, gives_way), member);
    }
    return fits && waiting_.front() == member;
  }
  void leave(const NodeId& member) {
    if (std::erase(waiting_, member) > 0) last_state_ = {};
  }
  // The first member, if the queue or the free memory has changed since the last call.
  std::optional<NodeId> next_to_wake(std::size_t room) {
    const std::optional<NodeId> first = waiting_.empty() ? std::nullopt : std::optional(waiting_.front());
    const std::pair state(first, room);
    return std::exchange(last_state_, state) != state ? first : std::nullopt;
  }

 private:
  Share use_;
  std::vector<NodeId> waiting_;
  std::pair<std::optional<NodeId>, std::size_t> last_state_{};
};

// A large payload whose pieces are arriving.
class ArrivingPayload {
 public:
  enum class State : std::uint8_t { incomplete, complete, abandoned, malformed };

  ArrivingPayload(const CallMessage& first, CallAccount& account, Instant now)
      : charge_(account, first.size), size_(first.size), moved_at_(now), paced_until_(now) {
    bytes_.reserve(size_);
    bytes_.append(as_text(first.data));
  }

  // Only the last piece may be short, so that single bytes do not count as progress.
  State add(Bytes piece, Instant now) {
    if (piece.empty()) return State::abandoned;
    if (piece.size() != std::min(kCallPieceMax, size_ - bytes_.size())) return State::malformed;
    bytes_.append(as_text(piece));
    moved_at_ = now;
    paced_until_ = std::min(now, paced_until_ + kCallPieceTime);
    return bytes_.size() == size_ ? State::complete : State::incomplete;
  }
  Payload take() { return make_payload(std::move(bytes_)); }
  Instant moved_at() const noexcept { return moved_at_; }
  // The time until which the transfer has kept its pace. Empty unless it lags.
  std::optional<Instant> lags_since(Instant now) const noexcept {
    return now >= paced_until_ + kCallLagMax ? std::optional(paced_until_) : std::nullopt;
  }

 private:
  CallCharge charge_;
  std::size_t size_;
  std::string bytes_;
  Instant moved_at_, paced_until_;
};

}  // namespace quorumor
