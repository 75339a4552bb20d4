// Keeps this node's datagrams within each receiver's rate limits, which would otherwise take this node for a flooder.
// Sender::send applies it to every message, so a service is paced without code of its own.
//
// A *mirror* is a token bucket at the sender that stands for one budget at one receiver
// (membership/parts/limits/budgets.h). A message is charged to the mirror of the budget that its kind declares, and to
// the mirror of all frames. A message that finds no room is *held back*: it is not sent and costs nothing, and its
// protocol sees a lost datagram.
//
//  * A mirror refills at 80 % of the budget's rate, because this node's clock may run 20 % faster than the receiver's.
//  * A mirror holds 75 % of the burst. The rest covers delayed and bunched datagrams, and what crash probes borrow.
//  * Receivers go on counting when this node restarts, so a new process begins with only that remaining 25 %.
//  * Some budgets shrink as the cluster grows, and the receiver may count more members than this node. So a mirror also
//    counts the members that have failed lately, and kMembersUnheardOf.
//  * The mirror of frames holds back only the messages of services, so their load never delays failure detection.
//  * Pings have no mirror. A ping that was held back would look like a failure of its target, and liars could use
//    hints to empty the mirror for a crashed member.
//
// Syncs, claims and events are not charged by the datagram, and have their own pacing.
//
// Memory: 8 bytes for each budget that this node has used at a member. Not thread-safe.
#pragma once

#include "membership/parts/limits/budgets.h"
#include "membership/parts/needs.h"
#include "membership/table/per_member.h"
#include "wire/message.h"

#include <cstdint>
#include <forward_list>

namespace quorumor {

// Which messages give way when a mirror runs low.
enum class SendPriority : std::uint8_t {
  probe,   // charged, but never held back, because a missing answer counts against the receiver
  normal,  // may empty the mirror
  low,     // leaves 25 % of the mirror to normal messages; for work that can wait
  bulk,    // as `low`, and uses at most half of its kind's mirror, so that the receiver has room to answer each message
  reply    // as `low` in its kind's mirror, but `normal` in that of frames, so that other services cannot hold it back
};

class Pacer {
 public:
  static constexpr std::size_t kMembersUnheardOf = 2;  // newcomers that a receiver may know before this node does

  using Needs = quorumor::Needs<ReadsClock, ReadsTable, ReadsQuotas, ReadsServices>;

  explicit Pacer(const Needs& needs) : s_(needs) {}

  // The time from which such a message may go if no other goes first; at least the present.
  Instant ready_at(const Member& to, MessageKind kind, SendPriority priority = SendPriority::normal);
  bool allows(const Member& to, MessageKind kind, SendPriority priority = SendPriority::normal) {
    return ready_at(to, kind, priority) == s_.now;
  }
  bool holds_back(const Member& to, const Message& message, SendPriority priority);
  void on_sent(const Member& to, const Message& message, SendPriority priority);
  // This node has restarted just now.
  void assume_earlier_process() noexcept;

 private:
  // The buckets of one budget at all members. They count messages and not time, as a Gcra would, so that their content
  // keeps its meaning when the budget's rate changes. All buckets share one rising total, `earned`. A bucket's
  // *debt*, which it lacks to be full, is its `spent_` minus that total. So refilling touches no bucket.
  class Mirror {
   public:
    // `is_bulk`: an extra mirror for bulk messages, with half of the rate and the burst.
    Mirror(const MemberTable& table, const Budget& budget, bool is_bulk)
        : budget_(&budget), is_bulk_(is_bulk), spent_(table) {}

    bool stands_for(const Budget& budget, bool is_bulk) const noexcept {
      return budget_ == &budget && is_bulk_ == is_bulk;
    }
    // Adopts the budget's rate and burst for this crowd: the cluster's size and event rate.
    void resize(Instant now, const Crowd& crowd, const MemberTable& table);
    void restart(Instant at) noexcept;
    Instant ready_at(Instant now, const Member& to, bool keeps_reserve) const noexcept;
    void charge(Instant now, const Member& to);

   private:
    using Credit = std::int64_t;  // in thousandths of a message
    static constexpr Credit kMessage = 1000;

    // A new process begins with a third of the mirror, which is 25 % of the budget's burst.
    Credit debt_at_restart() const noexcept { return capacity_ - capacity_ / 3; }
    void limit_debts(Instant now, const MemberTable& table);
    Credit earned(Instant now) const noexcept;

    const Budget* budget_;
    bool is_bulk_;
    Duration refill_time_{};  // of one message; zero until the first `resize`
    Credit capacity_ = 0;
    Instant counted_at_;
    Credit counted_ = 0;       // what each bucket had earned at `counted_at_`
    PerMember<Credit> spent_;  // a bucket is full once it has earned this much
  };

  const Budget* budget_of(MessageKind kind) const noexcept;
  Mirror& mirror_of(const Budget& budget, bool is_bulk = false);
  void update_crowd();

  Needs s_;
  Crowd crowd_;                  // the largest that a receiver may assume
  std::size_t gone_lately_ = 0;  // members
  Instant recount_at_ = Instant::min();
  std::optional<Instant> restarted_at_;
  std::forward_list<Mirror> mirrors_;  // made on first use; at most two for each declared budget
};

}  // namespace quorumor
