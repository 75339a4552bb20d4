// The links on which a node takes its own rumors to the other zones. Each zone has its own tree, and only the origin
// pushes across, so a rumor crosses to each zone kCopies times, by the shortest way.
//
// * The members are drawn with the secret sampler, and again after kLifetime. So liars cannot become a fixed bridge.
// * Further copies stand in for a lost or withheld one. They leave later, when the first has spread in its zone:
//   a rumor that enters a tree in two places at once would prune a link between them.
//
// An attacker can still: hold all links to one zone by chance, for kLifetime. Ids in probes repair that (tree.h).
// Bound: kCopies links for each zone.
#pragma once

#include "services/broadcast/neighbours.h"

namespace quorumor {

class Crossings {
 public:
  static constexpr unsigned kCopies = 2;
  static constexpr Duration kLifetime = 10s;

  struct Crossing {
    Neighbour link{};
    unsigned copy = 0;  // which copy it carries, from 0 to kCopies - 1
    Instant until{};
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, ReadsContacts, UsesSampler>;

  Crossings(const Needs& needs, const Zones& zones, const Neighbours& neighbours)
      : s_(needs), zones_(zones), neighbours_(neighbours) {}

  std::vector<Crossing>& all() noexcept { return crossings_; }
  const std::vector<Crossing>& all() const noexcept { return crossings_; }
  // Replaces old and silent links, and draws the missing ones. New links begin at `next`, the next rumor's position.
  void refresh(RecentRumors::Position next);
  void remove(const Member& member);

 private:
  Member* draw(Zones::Id zone);

  Needs s_;
  const Zones& zones_;
  const Neighbours& neighbours_;
  std::vector<Crossing> crossings_;
};

}  // namespace quorumor
