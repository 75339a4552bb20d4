// The broadcast service: spreads other services' rumors along a tree (Plumtree).
// Start reading this folder here; docs/protocol/gossip.md has the protocol.
//
// Terms:
//   origin     the member that has signed a rumor
//   link       this node's state for one *neighbour* in the tree (the type `Neighbour`). It is not a connection.
//   eager      a link on which whole rumors are *pushed*. A *lazy* link only *announces* their ids.
//   offer      an announced id whose rumor this node lacks
//   graft      a request for offered rumors, which makes the link eager
//   prune      the answer to a duplicate, which makes the link lazy
//   knock      a short message whose answer validates a neighbour's address
//   near, far  in this node's zone, or in another
//   crossing   a link on which an origin pushes to another zone
//
// Files:
//  * tree.h implements this interface and has the rules. tree_message.h has the messages.
//  * neighbours.h chooses the links within a zone, and crossings.h those to other zones.
//  * recent_rumors.h holds the rumors, and prune_choice.h decides whose duplicates prune.
#pragma once

#include "membership/parts/service.h"

#include <boost/container/static_vector.hpp>

namespace quorumor {

inline constexpr MessageKind kTreeMessage{65};

class Broadcast : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kChosenMax = 5;

  struct Source {
    NodeId origin{};
    WallTime at{};                 // when the origin signed the rumor, by its clock
    const NodeId* from = nullptr;  // RumorOffer::sender; nullptr for this node's own rumor
    bool is_pushed = true;         // false: neighbours get only its id, because the origin tells them itself
  };

  // Passes on a rumor that this node has verified and accepted for the first time. At the other members, the service
  // that owns its kind gets it in on_rumor. Delivery is likely, not certain: the owner needs its own anti-entropy.
  virtual void spread(const Rumor& rumor, const Source& source) = 0;
  // Stops passing on an origin's rumors of one kind.
  virtual void withdraw(const NodeId& origin, RumorKind kind) = 0;
  // The live neighbours that this node has chosen in its zone. Liars cannot put themselves on this list.
  virtual boost::container::static_vector<Member*, kChosenMax> chosen() = 0;
};

}  // namespace quorumor
