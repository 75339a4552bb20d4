// Reverse-path routing: returns the replies to a forwarded query along the ways that the query came. federation.h
// defines the terms.
//
// A query's *route* lists its *hops*: every gateway that has brought the query into this pool, or the asker in its own
// pool. Each reply goes to each hop. Replies are kept until the query ends, so a gateway that brings it later gets them
// too. Nothing is lost if the first gateway drops the replies or crashes. A new generation at either end of a hop
// discards the messages in transit, so that hop gets all replies again.
//
// Bounds: kRoutesMax queries, of which the oldest is dropped; kHopsMax gateways for each; kBytesMax of replies. At that
// limit, the query with the most bytes is dropped to make room for a smaller one.
#pragma once

#include "services/messages/messages.h"

#include <set>

namespace quorumor {

class AnswerRoutes {
 public:
  static constexpr std::size_t kRoutesMax = 1024, kHopsMax = 8;
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;

  struct Route {
    struct Hop {
      NodeId member{};
      std::size_t sent = 0;  // how many of `replies` it has been sent
    };
    Instant since{}, until{};
    std::optional<Sequence> own{};  // the query's sequence number, if this node has asked
    bool ends_here = false;         // this node has asked, or has brought the query from another pool
    std::vector<Hop> hops{};        // other members
    std::vector<Payload> replies{};
    std::set<Digest> passed{}, taken{};  // the replies that `pass` and `take` have seen
    std::size_t bytes = 0;
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsGeneration>;

  AnswerRoutes(const Needs& needs, Messages& messages) : s_(needs), messages_(messages) {}

  // `from` has asked or brought the query. The reference is valid until the next `open` or `on_timer`.
  Route& open(const Digest& query, Instant until, const NodeId& from);
  Route* find(const Digest& query) noexcept;
  // Sends a reply to the route's other members. False if its `key` is known, or there is no room.
  bool pass(Route& route, const Digest& key, const Payload& reply);
  // Records a reply that ends at this node. False if its `key` is known, or there is no room.
  bool take(Route& route, const Digest& key);

  void on_restart(const NodeId& member);
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_ && generation_ != s_.generation ? s_.now : due_; }

 private:
  // Counts the bytes against kBytesMax, and drops larger routes to make room. False if that is not enough.
  bool charge(Route& route, std::size_t bytes) noexcept;
  void flush(Route& route);

  Needs s_;
  Messages& messages_;
  std::map<Digest, Route> routes_;
  std::size_t bytes_ = 0;
  std::optional<Instant> due_;
  Generation generation_ = s_.generation;  // of this node at the last `on_timer`
};

}  // namespace quorumor
