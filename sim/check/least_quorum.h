// The weakest quorum by which an honest node may decide, derived without asking its policy. A checker that takes the
// node's own threshold cannot see a node that computes it for too few members.
//
// The node's n is at least the greatest of:
// * the members that it holds live now, counting only those whose datagrams this process has opened;
// * the peak of that count within kPeakFor;
// * a quarter of the census, because a node decides nothing before it has heard that many.
// Signed leaves lower n after two minutes. So each member whose leave was reported kLeftFor ago is subtracted from the
// last two. The quorum is the weakest for any n from there up, under the parameters of any epoch that the node has
// held.
#pragma once

#include "defense/quorum/committee.h"
#include "sim/cast/inspect.h"
#include "sim/cast/watcher.h"

#include <map>

namespace quorumor::sim {

class LeastQuorum {
 public:
  void on_second(const Stage& stage);
  void on_event(const Stage& stage, const Recorded& r);
  void on_delivery(const Stage& stage, World::Index from, World::Index to);
  void on_delivered(const Stage& stage, World::Index from, World::Index to);

  // For a decision that the node is telling now. Call on_event first.
  std::size_t members(const Stage& stage, World::Index node);
  Committee quorum(const Stage& stage, World::Index node);

 private:
  static constexpr Duration kPeakFor = 55min;
  static constexpr Duration kLeftFor = 100s;

  enum class Peer : std::uint8_t { unheard, gone, live };
  struct Process {
    std::uint64_t boot = 0;
    std::uint32_t term = 1;  // a new term drops the peak
    std::vector<Peer> peers;
    std::size_t live = 1, peak = 1;  // the node itself included
    Instant peak_at;
    std::size_t census = 0;  // the newest, when last seen
    Instant census_at;       // when it last changed
  };

  Process& process_of(const Stage& stage, World::Index node);
  static void set(Process& process, World::Index peer, Peer state, Instant now);
  void note_ring(const Stage& stage, World::Index node);

  std::vector<Process> processes_;
  std::optional<std::uint64_t> accepted_;  // messages, before a datagram of an unheard member
  std::map<NodeId, Instant> left_at_;
  std::optional<std::size_t> least_census_;  // of those that protect, at any node
  std::map<std::tuple<std::uint32_t, unsigned, DrawnBy>, CommitteeTable> tables_;
};

}  // namespace quorumor::sim
