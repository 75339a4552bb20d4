// The notice `missed`: events of one sender can no longer be delivered here, so the application should catch up by
// other means. event_cursors.h, absence_check.h, the sequencer and the inbox find the losses. This class reports them.
//
// Rules:
// * A loss is reported only if the sender has its rights, and the rules admit some event of it. In the agent, a sender
//   that no rule covers must be trusted. Otherwise any member could run the `missed` handler. The exception is a
//   quorum event with too few signers for a risen k: the rules have admitted it, and no member causes it alone.
// * The rate is limited for each sender and for all together. A notice above the rate is delayed and not dropped, and
//   it then stands for all losses of that sender meanwhile.
//
// An attacker can still: cause notices about itself, if the rules admit it.
#pragma once

#include "services/events/counters.h"
#include "services/events/event_gate.h"
#include "services/events/event_store.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace quorumor {

struct NoticeType;

inline constexpr Event::Kind kMissedNotice{49};
NoticeType missed_notice_type();

// Why events are missed. The first is the only one that the node is not sure of.
enum class Loss : std::uint8_t { unknown, not_received, no_payload, no_room, overtaken, below_quorum };

class MissedEvents {
 public:
  static constexpr Duration kPause = 10s;  // between two notices about one sender
  static constexpr Rate kNotices{1, 1s, 16};
  static constexpr std::size_t kSendersMax = EventStore::kOriginsMost;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, UsesOutputs>;

  MissedEvents(const Needs& needs, EventCounters counters, const EventStore& store, const EventGate& gate);
  MissedEvents(const MissedEvents&) = delete;  // the inbox refers to this object
  MissedEvents& operator=(const MissedEvents&) = delete;

  // True if the application could get some event of this sender.
  bool concerns(const NodeId& sender) const;
  // True if the application would get this event.
  bool concerns(const Delivery& event) const;

  // Does nothing unless the sender concerns the application.
  void report(const NodeId& sender, Loss loss);
  // Requires: the lost event concerns the application.
  void report(const NodeId& sender, std::string name, Loss loss);
  bool is_delayed(const NodeId& sender) const;  // a notice waits for the rate limit

  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  struct Sender {
    std::string name{};
    std::optional<Loss> delayed{};
    Instant paused_until{};
  };

  std::optional<Signatory> find_signatory(const NodeId& sender) const;
  void send(const NodeId& id, Sender& sender);

  Needs s_;
  EventCounters counters_;
  const EventStore& store_;
  const EventGate& gate_;
  std::map<NodeId, Sender> senders_;  // with a delayed notice, or a recent one
  std::deque<NodeId> paused_;         // by `paused_until`
  std::deque<NodeId> ready_;          // they wait only for kNotices
  Gcra notices_;
};

}  // namespace quorumor
