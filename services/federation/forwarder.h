// A gateway's decisions: which export of one pool goes into which other pool (federation.h defines the terms). It does
// no I/O, so the agent (node/io/gateway) and simulated pools run the same code.
//
// Rules:
// * A gateway sends each event into each pool at most once, so no set of rules makes a loop. It sends nothing back to
//   the origin's pool, or to the pool that a copy came from.
// * A gateway never relies on another one: it forwards even what the target pool already has.
// * Events wait while the gateway is above its event rate in the target pool. Origins take turns, and a full queue
//   drops from the origin with the most bytes. So one flooding origin does not block the others.
// * An event whose payload has no room in the target pool delays its origin's later events for kRoomPatience. Then
//   the gateway logs that, and lets smaller ones overtake it.
// * Each rule also carries site reports, revocations and the root's orders. New orders go before all events, so the new
//   term's events do not overtake them, and a flood cannot hold them back. Waiting events of earlier terms are dropped.
//
// Queues are in memory. After a start, the pools export their live events again (federation.h).
#pragma once

#include "services/federation/federation.h"
#include "services/federation/forward_rule.h"

#include <deque>
#include <optional>

namespace quorumor {

class Forwarder {
 public:
  static constexpr std::size_t kRememberedMax = 65'536;                  // events; the oldest is forgotten
  static constexpr std::size_t kQueuedBytesMax = std::size_t{64} << 20;  // for each pool
  static constexpr Duration kRoomPatience = 2s;

  struct Pool {
    std::string name{};
    // Runs the function within a call of the pool's core; does nothing if the node has ended.
    std::function<void(FunctionRef<void(Federation&)>)> call{};
  };
  using Note = std::function<void(const std::string& line)>;  // writes a line to the log

  // `wake` is called inside a core, and must plan a call of `forward`. Requires: each rule names two of the pools.
  Forwarder(std::vector<Pool> pools, const std::vector<ForwardRule>& rules, const std::function<void()>& wake,
            Note note);

  // Moves the waiting events and replies. Call it after `wake`, and about once a second.
  void forward(WallTime now);
  // Sends site reports and revocations if they are due. Call it about once a second.
  void announce(WallTime now);
  // Logs the events that still wait. Call it when the gateway stops.
  void report_unsent() const;

 private:
  struct Rule {
    std::size_t from = 0, to = 0;  // indexes into sides_
    std::vector<std::string> events{}, queries{};
  };
  struct Queue {
    std::deque<Export> items{};
    std::size_t bytes = 0;
    std::optional<WallTime> lacks_room_since{};  // of the first item
  };
  // What this gateway has last sent of one pool's revocations and orders, and when.
  struct LastSent {
    AuthorityVersion version{};
    WallTime at{};
  };
  // One of the gateway's pools, with all that waits to go into it.
  struct Side : Pool {
    PoolTag tag = 0;
    std::map<NodeId, Queue> queues{};  // into this pool, by origin; none is empty
    std::size_t bytes = 0;
    NodeId last_served{};                                               // the origin that had the last turn
    std::map<std::pair<std::size_t, PoolTag>, LastSent> revocations{};  // by source side and revoking pool
    std::map<PoolTag, AuthorityVersion> versions{};                     // of this side, at the last `forward`
  };
  // The sides that an event has come from, to which replies return, and the sides that it was queued for.
  struct Seen {
    std::set<std::size_t> sources{}, targets{};
  };

  void route(std::size_t from, const Export& item);
  std::optional<Export> copy_for(const Rule& rule, const Export& item) const;
  void enqueue(Side& to, Export item);
  void drain(Side& to, Federation& pool, WallTime now);
  static void pop(Side& side, NodeId origin, std::size_t index = 0);
  bool may_overtake(const Side& to, Queue& queue, WallTime now);
  Bulletin bulletin_for(std::size_t to);
  // True if the target pool follows the term of the item's credentials, or has been sent the orders for it.
  static bool knows_term(const Side& to, const Export& item);
  // The latest term of the pool that any side believes.
  std::uint32_t term_of(PoolTag pool) const noexcept;
  // True if the rule's source side knows orders that have not been sent to its target.
  bool owes_orders(const Rule& rule) const;
  void send_revocations(std::size_t from, Side& to, WallTime now);

  std::vector<Side> sides_;
  std::vector<Rule> rules_;
  Note note_;
  std::map<Digest, Seen> seen_;
  std::deque<Digest> seen_order_;
};

}  // namespace quorumor
