// The links of the broadcast tree. No message sets one up: a link exists at its other end from its first use.
//
// * A node chooses kDrawn members with its secret sampler, and the live member with the next higher id. The draws keep
//   liars from surrounding it. The successors form a ring, so the first rumor reaches a member that nobody has drawn.
// * It accepts kAcceptedMax members that send to it. When all places are taken, a newcomer replaces the link that has
//   brought nothing new for longest, if that is more than kUnused.
// * A link ends when its member is gone or failed.
// * With zones, a node chooses only members of its own. A link to another zone serves only grafts. It is the first to
//   make room, after kUnusedFar.
//
// An attacker can still: hold all accepted places. Members that have chosen this node then still push to it, and it
// still grafts from them (tree.h).
#pragma once

#include "base/gcra.h"
#include "membership/spread/zones.h"
#include "services/broadcast/broadcast.h"
#include "services/broadcast/recent_rumors.h"

namespace quorumor {

struct Neighbour {
  // An id that the neighbour has announced and this node lacks.
  struct Offer {
    Instant due{};       // when to graft it next
    unsigned tries = 0;  // grafts so far
  };

  Member* member = nullptr;
  std::size_t slot = 0;   // its bit in a LinkSet
  bool is_drawn = false;  // this node has chosen it at random
  bool is_eager = true;
  bool is_doubted = false;  // it has not answered a graft, and brought nothing new since
  Instant useful_at{};      // when it last brought a new rumor, or the link began

  RecentRumors::Position next_push = 0, next_id = 0;  // the next rumors to push and to announce
  std::vector<RumorId> grafted{};                     // requested and not sent yet; at most Tree::kOffersMax
  Gcra pace{};                                        // limits the datagrams to it
  unsigned knocks = 0;                                // unanswered
  Instant knock_at{};                                 // the earliest time of the next knock
  Instant batch_until{};                              // it has brought a duplicate, so pushes to it wait until then

  std::map<RumorId, Offer> offers{};  // at most Tree::kOffersMax
  std::optional<Instant> graft_at{};  // when this node next looks for due offers
  Instant grafted_at{};               // when this node last sent it a graft
};

class Neighbours {
 public:
  static constexpr std::size_t kDrawn = Broadcast::kChosenMax - 1;
  static constexpr std::size_t kAcceptedMax = 16;
  static constexpr Duration kUnused = 60s, kUnusedFar = 2s;
  static constexpr std::size_t kBacklog = TreeMessage::kIdsMax;  // recent ids that a new link gets

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsRing, UsesTable, ReadsVerdicts, UsesSampler>;

  Neighbours(const Needs& needs, const Zones& zones, RecentRumors& recent)
      : s_(needs), zones_(zones), recent_(recent) {}

  // References are valid until a link is added or removed.
  std::vector<Neighbour>& all() noexcept { return links_; }
  const std::vector<Neighbour>& all() const noexcept { return links_; }
  Neighbour* find(const NodeId& id) noexcept;
  // The member's link, created if there is room.
  Neighbour* accept(Member& member, bool is_eager);
  bool is_chosen(const Neighbour& link) const noexcept { return link.is_drawn || link.member == successor_; }
  bool is_eligible(const Member& member) const noexcept;

  void on_member(const Member& member);
  void remove(const Member& member);
  // The link stays as an accepted one, and another member is drawn.
  void draw_again(Neighbour& link) noexcept;
  // Chooses the neighbours that are missing. Costs O(members) after a change, otherwise nothing.
  void refresh();

 private:
  Neighbour& choose(Member& member);
  Neighbour& add(Member& member);
  const Neighbour* surplus(std::size_t kept) const;

  Needs s_;
  const Zones& zones_;
  RecentRumors& recent_;
  std::vector<Neighbour> links_;
  const Member* successor_ = nullptr;
  std::uint64_t zones_version_ = 0;
  bool needs_refresh_ = true;
};

}  // namespace quorumor
