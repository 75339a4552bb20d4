// Each event is delivered exactly once, also at newcomers and restarted members. The checker knows only what nodes tell
// their applications and what the runner did; it reads neither the event store nor the record of deliveries.
//
// At most once: a node repeats an event only if its process ended within kWrittenAfter of the delivery, or if its disk
// was wiped or faulty. A quorum event may be repeated only by statements that were signed after the earlier ones ended.
//
// At least once: after the heal, when membership has settled, every honest member gets a due event within `patience`.
// An event is due while its TTL runs by every member's clock, its origin is honest and not revoked, and a holder runs.
// A holder is a process that has delivered the event, or its origin with an intact disk. A large payload is not on
// disk.
#include "sim/check/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class DeliveredOnce final : public Checker {
 public:
  explicit DeliveredOnce(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "events-once"; }

  void on_phase(const Stage&, Phase phase) override { phase_ = phase; }

  void on_event(const Stage& stage, const Recorded& r) override {
    const Event& event = r.event;
    if (event.kind != Event::Kind::user_event || !stage.cast.is_honest(r.node)) return;
    const Delivery now = delivery_at(stage, r);
    if (event.needs_quorum) {
      const auto [first, is_new] = agreed_.try_emplace({r.node, event.topic, event.payload}, now);
      if (!is_new && event.sent_at < first->second.ends) check_repeat(stage, r, first->second);
      first->second = now;
      return;
    }
    const auto origin = stage.world.find(event.id);
    if (!origin || !stage.cast.is_honest(*origin)) return;
    const Key key{*origin, event.generation, event.sequence};
    if (sent_.size() == kEventsMost && !sent_.contains(key)) return;
    Sent& sent = sent_[key];
    sent.at = event.sent_at;
    sent.is_large = event.large != nullptr;
    const auto [first, is_new] = sent.deliveries.try_emplace(r.node, now);
    if (!is_new) check_repeat(stage, r, first->second);
    first->second = now;
  }

  void on_action(const Stage& stage, const std::string&, World::Index) override { note_disks(stage); }

  void on_second(const Stage& stage) override {
    note_disks(stage);
    for (World::Index i = 0; i < nodes_.size(); ++i) {
      if (stage.cast.is_reader(i)) ++nodes_[i].seconds_run[stage.world.boot(i)];
    }
    if (phase_ != Phase::healed || has_given_up_) return;
    const auto missing = find_missing(stage);
    if (!missing || !is_settled(stage)) {
      waited_ = {};
      return;
    }
    waited_ += 1s;
    if (waited_ < patience(stage)) return;
    has_given_up_ = true;
    const auto& [reader, key] = *missing;
    violated(stage, name_of(stage, reader) + " never gets " + describe(stage, key),
             shared_->trace.window(stage, reader, std::get<0>(key)));
  }

  bool is_waiting(const Stage& stage) const override { return !has_given_up_ && find_missing(stage).has_value(); }

 private:
  static constexpr std::size_t kEventsMost = 8192;
  static constexpr unsigned kWrittenAfter = 3;  // ticks of a second, so two whole seconds

  using Key = std::tuple<World::Index, Generation, Sequence>;
  struct Delivery {
    std::uint64_t boot = 0;
    unsigned seconds_run = 0, wipes = 0;
    WallTime ends;
    Instant held_until;  // the TTL's end by this node's clock at the delivery
  };
  struct Sent {
    WallTime at;
    bool is_large = false;
    std::map<World::Index, Delivery> deliveries;  // the last at each node
  };
  struct Node {
    std::map<std::uint64_t, unsigned> seconds_run;  // by boot; not while paused
    bool has_bad_disk = false;
  };

  // The longest pause between two repairs, the time until a summary covers an event, and the probes and the sync.
  static Duration patience(const Stage& stage) {
    return EventRepair::kPauseMost + 15s + 15 * stage.scenario.cluster.config.probe_interval;
  }

  static std::string describe(const Stage& stage, const Key& key) {
    return "event " + std::to_string(std::get<2>(key).value) + " of " + name_of(stage, std::get<0>(key));
  }

  void note_disks(const Stage& stage) {
    nodes_.resize(stage.cast.size());
    for (World::Index i = 0; i < nodes_.size(); ++i) {
      if (stage.world.disk(i).fault() != Disk::Fault::none) nodes_[i].has_bad_disk = true;
    }
  }

  Delivery delivery_at(const Stage& stage, const Recorded& r) {
    nodes_.resize(stage.cast.size());
    Node& node = nodes_[r.node];
    if (!CoreAccess::impl(stage.world.peek(r.node)).writes_snapshots) node.has_bad_disk = true;
    Delivery out;
    out.boot = stage.world.boot(r.node);
    out.seconds_run = node.seconds_run[out.boot];
    out.wipes = stage.world.disk(r.node).wipes();
    out.ends = r.event.sent_at + r.event.ttl;
    out.held_until = r.at + std::clamp(out.ends - stage.world.wall_of(r.node), 0ms, r.event.ttl);
    return out;
  }

  bool is_on_disk(const Stage& stage, World::Index node, const Delivery& delivery) const {
    return !nodes_[node].has_bad_disk && stage.world.disk(node).wipes() == delivery.wipes &&
           nodes_[node].seconds_run.at(delivery.boot) >= delivery.seconds_run + kWrittenAfter;
  }

  void check_repeat(const Stage& stage, const Recorded& r, const Delivery& first) {
    if (first.boot != stage.world.boot(r.node) && !is_on_disk(stage, r.node, first)) return;
    const auto origin = stage.world.find(r.event.id).value_or(World::kNobody);
    violated(stage,
             name_of(stage, r.node) + " delivers " + describe(stage, {origin, r.event.generation, r.event.sequence}) +
                 " (" + r.event.topic + ") a second time",
             shared_->trace.window(stage, r.node, origin));
  }

  bool has_holder(const Stage& stage, World::Index origin, const Sent& sent) const {
    return std::any_of(sent.deliveries.begin(), sent.deliveries.end(), [&](const auto& entry) {
      const auto& [node, delivery] = entry;
      if (!is_member(stage, node) || delivery.held_until <= stage.world.now()) return false;
      return delivery.boot == stage.world.boot(node) ||
             (node == origin && !sent.is_large && is_on_disk(stage, node, delivery));
    });
  }

  static bool is_member(const Stage& stage, World::Index node) {
    return stage.cast.is_reader(node) && stage.world.is_running(node) && look_into(stage.world, node).joined;
  }

  std::optional<std::pair<World::Index, Key>> find_missing(const Stage& stage) const {
    std::vector<World::Index> members;
    WallTime earliest = WallTime::max(), latest = WallTime::min();
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!is_member(stage, i)) continue;
      members.push_back(i);
      earliest = std::min(earliest, stage.world.wall_of(i));
      latest = std::max(latest, stage.world.wall_of(i));
    }
    for (const auto& [key, sent] : sent_) {
      const World::Index origin = std::get<0>(key);
      const bool is_in_time = sent.at <= earliest && latest < sent.deliveries.begin()->second.ends;
      if (!is_in_time || stage.cast[origin].revoked || !has_holder(stage, origin, sent)) continue;
      for (const World::Index member : members) {
        // An origin that crashes while it sends may never tell its own application.
        if (member != origin && !sent.deliveries.contains(member)) return std::pair{member, key};
      }
    }
    return std::nullopt;
  }

  SharedPtr shared_;
  Phase phase_ = Phase::warm_up;
  std::vector<Node> nodes_;
  std::map<Key, Sent> sent_;
  std::map<std::tuple<World::Index, std::string, ByteVector>, Delivery> agreed_;
  Duration waited_{};
  bool has_given_up_ = false;
};

}  // namespace

std::unique_ptr<Checker> delivered_once_checker(SharedPtr shared) {
  return std::make_unique<DeliveredOnce>(std::move(shared));
}

}  // namespace quorumor::sim
