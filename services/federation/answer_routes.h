// Returns the replies to a forwarded query along the ways that the query came.
//
// Each reply goes to every member that has brought the query into this pool, or to the asker in its own pool. Replies
// are kept until the query ends, so a gateway that brings it later gets them too. So a gateway that is first and then
// drops the replies, or crashes, loses nothing. A new generation at either end of a hop ends the open messages, so that
// hop gets all replies again.
//
// Bounds: kRoutesMost queries, of which the oldest gives way; kHopsMost gateways for each; kBytesMost of replies,
// of which those of the largest other query give way.
#pragma once

#include "services/messages/messages.h"

#include <set>

namespace quorumor {

class AnswerRoutes {
 public:
  static constexpr std::size_t kRoutesMost = 1024, kHopsMost = 8;
  static constexpr std::size_t kBytesMost = std::size_t{64} << 20;

  struct Route {
    struct Hop {
      NodeId member{};
      std::size_t sent = 0;  // of `replies`
    };
    Instant since{}, until{};
    std::optional<Sequence> own{};  // this node has asked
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
  // The same test for a reply that ends at this node.
  bool take(Route& route, const Digest& key);

  void on_restart(const NodeId& member);
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_ && generation_ != s_.generation ? s_.now : due_; }

 private:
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
