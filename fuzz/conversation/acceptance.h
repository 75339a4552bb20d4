// Notes in declared.h what honest members accept from the liar. The list comes from the services of a running node.
//
//  * A message is accepted if its handler runs, and reports neither `unexpected` nor `over_limit`.
//  * A rumor is accepted if its handler returns `accepted`, so it must be new and verified.
//  * The handler of a channel reports nothing. Its message is accepted if the node reacts in the same call: it sends a
//    message on one of that service's channels, or tells its application something.
#pragma once

#include "fuzz/conversation/lying_member.h"
#include "sim/cast/watcher.h"

#include <set>

namespace quorumor::fuzz {

class Acceptance final : public sim::Watcher {
 public:
  using Index = sim::World::Index;

  // Requires: the liar's peer runs.
  explicit Acceptance(sim::World& world);

  void on_delivery(const sim::Stage& stage, Index from, Index to, Bytes datagram) override;
  void on_delivered(const sim::Stage& stage, Index from, Index to, Bytes datagram) override;
  void on_stream_sent(const sim::Stage& stage, Index from, Index to, Bytes bytes) override;
  void on_stream_data(const sim::Stage& stage, Index to, Bytes bytes) override;

 private:
  void on_peer_outputs(std::span<const Output> outputs);
  void note_accepted(Topic topic) const;

  std::map<Topic, const ServiceDeclaration*> owners_;
  std::uint64_t refused_before_ = 0, rumors_before_ = 0;  // the receiver's counters before a datagram
  std::set<ByteVector> in_flight_;                        // on streams from the liar to its peer
  std::set<ChannelId> arriving_;                          // in the peer's present call
};

}  // namespace quorumor::fuzz
