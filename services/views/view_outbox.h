// Queues the datagrams of agreed views. One vote may go to more voters than a call into the core has room for.
// A message that cannot be sent is lost, as any datagram may be.
//
// While this node's link is congested (membership/load/waits.h), a member gets the same message again only after a
// pause, except for replies and requests, whose tries are counted. Votes through a relay always have such a pause.
#pragma once

#include "membership/spread/pacer.h"
#include "membership/table/per_member.h"
#include "services/views/view_limits.h"
#include "services/views/view_message.h"

#include <boost/container/deque.hpp>

#include <functional>
#include <map>
#include <utility>

namespace quorumor {

class ViewOutbox {
 public:
  static constexpr std::size_t kQueuedMax = 4 * kViewMembersMax;
  static constexpr std::size_t kBatch = 128;  // datagrams in one call
  static constexpr std::size_t kCopiesMax = 4096;
  using Filter = std::function<bool(const NodeId& to, const ViewMessage&)>;

  // `view`: the view that this node holds, which each message states. It must outlive the outbox.
  ViewOutbox(const ServiceHost& host, const ViewPtr& view)
      : s_(host), sender_(host.sender), counters_(host.own_counters), view_(view) {}

  void send(const NodeId& to, const ViewMessage::Body& body) { send({&to, 1}, body); }
  void send(std::span<const NodeId> to, const ViewMessage::Body& body);
  void send_to_voters(const ViewMessage::Body& body);
  // States that this node has no view.
  void send_without_view(const NodeId& to, const ViewMessage::Body& body) { enqueue({&to, 1}, {{}, body}); }
  // A message of the views states which claim of this node its sender holds, and shows that it has a path here.
  void on_belief(const Member& member, const Belief& belief);
  void flush();
  std::optional<Instant> next_deadline() const;

  // For the simulator's liars: sends any message, and drops those of the service that `filter` refuses.
  void send_unfiltered(const NodeId& to, const ViewMessage& message);
  void set_filter(Filter filter) { filter_ = std::move(filter); }

 private:
  struct Queued {
    NodeId to{};
    MessageKind kind{};
    std::shared_ptr<const ByteVector> bytes{};
    std::optional<SendPriority> priority{};  // empty for a liar's message, which is not paced
    bool is_limited = false;                 // its repeats may have to wait
  };
  using Copy = std::pair<NodeId, std::uint64_t>;  // a receiver, and a hash of the message
  void enqueue(std::span<const NodeId> to, const ViewMessage& message);
  void transmit(const Queued& queued);
  bool claims_to_go() const noexcept;  // this node's claim says that it leaves or retires

  Needs<ReadsClock, ReadsSelf, UsesTable, ReadsContacts, ReadsServices, UsesOutputs> s_;
  Sender& sender_;
  ViewCounters counters_;
  const ViewPtr& view_;
  Filter filter_;
  boost::container::deque<Queued> queue_;
  Instant flushed_at_;
  std::map<Copy, Instant> sent_at_;              // of messages with a pause; at most kCopiesMax
  PerMember<Coordinate> claims_held_{s_.table};  // the last such claim that the member is known to hold
};

}  // namespace quorumor
