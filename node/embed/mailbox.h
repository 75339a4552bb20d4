// Holds the callbacks of a polled node (NodeOptions::polled) until the program runs them on a thread of its own.
//
// The node's thread never waits for the program, so the queue must drop calls when it is full. Each callback has its
// own limits: a member that floods this node with events cannot displace the notice of a failure. The program learns of
// a gap at the place where it is, so that it applies no older call after it has read the node's state again.
//
// Four lanes never drop, because their sources are limited: the inbox limits untaken events and messages
// (services/events/inbox.h), the service limits each member's open calls (Node::call), and the program itself begins
// the operations with results.
//
// An event or a message is taken when its callback starts. The node's thread collects their numbers in batches.
//
// Members' calls, queries and messages take turns by their sender (base/fair_queue.h). A member's call does not run
// while its caller's answers fill their share of memory, and not at all once it is withdrawn
// (services/calls/served_call.h).
//
// A call with a member's data is judged again whenever rights change or the quorum rises (queued_data.h).
//
// Thread-safe, but only the node's thread may queue calls, or use `set_source` and `review`.
#pragma once

#include "base/fair_queue.h"
#include "crypto/identity/cluster.h"
#include "node/embed/waiting.h"
#include "quorumor/node.h"

#include <array>
#include <memory>
#include <mutex>
#include <vector>

namespace quorumor {

class Services;
struct QueuedData;

class Mailbox {
 public:
  // The limits of each *lane*: the waiting calls of one kind of callback.
  static constexpr std::size_t kCallsMax = 65'536;  // four notices for each member of the largest cluster
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;  // four of the largest payloads

  // `on_taken` runs on any thread when `collect_taken` has a new batch. Throws std::system_error if the process has no
  // free descriptor.
  explicit Mailbox(Callbacks program, std::function<void()> on_taken = {});
  ~Mailbox();
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  // Callbacks that queue a call of the program's callbacks. They must not outlive this object.
  Callbacks queueing();
  void push_result(std::function<void()> done);
  // The data from which the next call is made; null if it is not a member's.
  void set_source(std::shared_ptr<QueuedData> source) noexcept { source_ = std::move(source); }
  // Drops the calls that fail QueuedData::review, and returns their sources.
  std::vector<std::shared_ptr<QueuedData>> review(const Services& services);
  void drop_withdrawn();
  std::vector<std::uint64_t> collect_taken();
  // Drops the waiting events and messages, and all later ones. The node is ending, and could not record their take.
  void drop_untaken();
  void wake();     // members' calls that had to wait may now run
  void end();      // no further call will be queued
  void discard();  // the same, and drops the waiting calls, and waits for one that runs on another thread
  void mute() noexcept { is_muted_ = true; }  // on_ready runs no more

  int descriptor() const noexcept { return descriptor_; }  // -1 with Callbacks::on_ready
  // As Node::dispatch. With `untaken`, an event or a message does not count as taken. Its number is stored there before
  // its callback runs, for a later `take`. Other callbacks store 0.
  bool dispatch(std::size_t most, std::uint64_t* untaken = nullptr);
  void take(std::uint64_t number);

 private:
  enum class Lane : std::uint8_t { notice, missed, log, event, message, query, member_call, state, view, result, gap };
  struct Call {
    Lane lane = Lane::gap;
    std::size_t bytes = 0;
    std::function<void(const QueuedData*)> run{};
    std::shared_ptr<QueuedData> source{};
    std::uint64_t dropped = 0;  // only for a gap
  };
  using Queue = FairQueue<NodeId, Call>;
  struct Load {
    std::size_t calls = 0, bytes = 0;
  };

  template <class... Arguments>
  std::function<void(Arguments...)> queueing(Lane lane, const std::function<void(Arguments...)>& callback);
  void push(Call call);
  std::optional<Call> pop(std::uint64_t* untaken);
  void note_taken(std::uint64_t number, std::unique_lock<std::mutex> lock);
  static std::uint64_t inbox_number_of(const Call& call) noexcept;
  static bool may_start(const Call& call);
  Queue::Entries skip_calls(FunctionRef<bool(const QueuedData&)> is_skipped);
  void unload(const Call& call);
  void tell_gap(std::uint64_t dropped) const;
  bool has_room(Lane lane, std::size_t bytes) const;
  void run_calls(std::size_t most, std::uint64_t* untaken);
  bool end_dispatch(bool has_thrown);
  void announce(std::unique_lock<std::mutex> lock);
  void update_descriptor();

  Callbacks program_;
  std::function<void()> on_taken_;
  int descriptor_;
  Turn dispatching_;
  std::atomic<bool> is_muted_ = false;
  std::shared_ptr<QueuedData> source_;

  std::mutex mutex_;  // guards the members below
  Queue calls_;
  std::array<Load, static_cast<std::size_t>(Lane::gap) + 1> loads_{};
  std::vector<std::uint64_t> taken_;  // since collect_taken; the inbox limits their number
  bool drops_untaken_ = false;
  bool has_ended_ = false;
  bool is_discarded_ = false;
  bool is_readable_ = false;
  bool is_announced_ = false;  // on_ready has asked for a `dispatch` that has not ended yet
};

}  // namespace quorumor
