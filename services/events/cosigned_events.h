// Events whose [[allow]] rule has `signers` above 1. The application gets such an event once, when that many permitted
// members have live events with the same name and payload.
//
// The count is read from the event store. A waiting event is not recorded as delivered, so a sync brings it again after
// a restart. This class holds nothing, and members that the rule does not admit cannot fill or reset the count. An
// evicted or superseded member does not count.
// A delivery enters the record of quorum events (quorum_events.h), and absorbs equal events in the same way.
//
// Cost: each event of a permitted member causes one pass over the events of the members with a role.
#pragma once

#include "services/events/quorum_events.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

class CosignedEvents {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsTable, ReadsVerdicts, UsesOutputs>;

  CosignedEvents(const Needs& needs, const EventStore& store, Deliveries& deliveries, QuorumEvents& quorum,
                 EventGate& gate)
      : s_(needs), store_(store), deliveries_(deliveries), quorum_(quorum), gate_(gate) {}

  // False if the gate can decide alone.
  bool needs_others(const Delivery& event) const noexcept;
  // Delivers the event if it completes its count. Requires: needs_others.
  void take(Delivery event);

  // Equal events that this node has not delivered yet.
  struct Waiting {
    Delivery event{};                 // one of them, without a large payload
    std::set<std::string> signers{};  // the names of the senders that count
    std::size_t needed = 0;
    WallTime ends{};  // when the last of them expires
  };
  // Oldest first. Costs one pass over the store, whose limits also bound the result.
  std::vector<Waiting> waiting() const;
  std::size_t signers_needed(std::string_view topic) const noexcept;

  // As `take`, for one event of a held pack.
  void take_packed(const EventKey& pack, Delivery event);
  void on_drop(const EventKey& key);  // the store is about to drop this record

 private:
  static constexpr std::size_t kPackedMax = 1024;  // of one signer; further ones do not count

  // The store does not open packs, so the statements in them are kept here.
  struct Packed {
    EventKey pack{};
    Digest content{};
    Delivery event{};
  };

  void count(Delivery event, const EventHeader& like);
  EventKey record_of(const EventKey& statement) const;
  // True if the event is live, undelivered, and not from a copied identity.
  bool is_unused(const EventKey& key, const EventStore::Held& held) const;
  // Adds the origin's live events with this content that the rule for `topic` admits, and that no delivery has used or
  // absorbed. False if it has none.
  bool find_statements(const NodeId& origin, const EventHeader& like, const Digest& content, std::string_view topic,
                       std::vector<EventKey>& out) const;
  void report_wait(const Delivery& event, std::size_t found, std::size_t rule) const;

  Needs s_;
  const EventStore& store_;
  Deliveries& deliveries_;
  QuorumEvents& quorum_;
  EventGate& gate_;
  std::map<EventKey, Packed> packed_;
};

}  // namespace quorumor
