// One process delivers the events of one honest origin in the order in which they were sent, whatever their size.
// An event with several signers takes the place of the one that completes its count.
//
// The manual has two exceptions. An event that is several seconds late may be overtaken; its delay counts from its
// sending or from the reader's start, whichever is later. And an event that a starting node hears by gossip may
// overtake the older events that its first sync brings.
#include "membership/parts/cluster_features.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class EventsInOrder final : public Checker {
 public:
  explicit EventsInOrder(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "events-in-order"; }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    sent_at_[{event.from, {event.generation, event.sequence}}] = stage.world.now();
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind == Event::Kind::joined) joined_at_[r.node] = r.at;
    if (r.event.kind != Event::Kind::user_event || r.delivery.needs_quorum || !stage.cast.is_honest(r.node)) return;
    const auto origin = stage.world.find(r.event.id);
    if (!origin || !stage.cast.is_honest(*origin)) return;
    const Position position{r.event.generation, r.delivery.sequence};
    const auto sent = sent_at_.find({*origin, position});
    if (sent == sent_at_.end()) return;
    const Delivered now{position, sent->second};
    Delivered& newest = newest_.try_emplace({r.node, stage.world.boot(r.node), *origin}, now).first->second;
    const bool applies = in_force(!is_excused(stage, r.node, now, newest));
    if (newest.position <= position) {
      newest = now;
    } else if (applies) {
      violated(stage,
               name_of(stage, r.node) + " delivers event " + std::to_string(position.second.value) + " of " +
                   name_of(stage, *origin) + " (" + r.delivery.topic + ") after event " +
                   std::to_string(newest.position.second.value) +
                   (newest.position.first == position.first ? "" : " of a later process"),
               shared_->trace.window(stage, r.node, *origin));
    }
  }

 private:
  static constexpr Duration kLateAfter = 2s;
  static constexpr Duration kGossipTime = 5s, kGossipTimeWithoutTree = 60s;

  using Position = std::pair<Generation, Sequence>;
  struct Delivered {
    Position position;
    Instant sent_at;
  };

  bool is_excused(const Stage& stage, World::Index reader, const Delivered& earlier, const Delivered& later) const {
    const Instant started_at = stage.cast[reader].started_at.value_or(Instant{});
    if (stage.world.now() >= std::max(earlier.sent_at, started_at) + kLateAfter) return true;
    const NodeParts& state = look_into(stage.world, reader);
    const auto joined_at = joined_at_.find(reader);
    const bool is_in_first_sync =
        !state.joined || (joined_at != joined_at_.end() && earlier.sent_at <= joined_at->second);
    const Duration gossip_time = has_all(cluster_features(state), kProtocol2) ? kGossipTime : kGossipTimeWithoutTree;
    return is_in_first_sync && later.sent_at + gossip_time > started_at;
  }

  SharedPtr shared_;
  std::map<std::pair<World::Index, Position>, Instant> sent_at_;
  std::map<World::Index, Instant> joined_at_;
  std::map<std::tuple<World::Index, std::uint64_t, World::Index>, Delivered>
      newest_;  // by reader, its boot, and origin
};

}  // namespace

std::unique_ptr<Checker> events_in_order_checker(SharedPtr shared) {
  return std::make_unique<EventsInOrder>(std::move(shared));
}

}  // namespace quorumor::sim
