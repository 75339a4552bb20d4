// The bytes that honest members send inside and across zones, and what events and large payloads cost on each link. A
// link is a pair of zones, in both directions.
//
// A datagram that carries an event counts for that event. Ids, grafts, prunes and streams do not say which event they
// serve, so they count for the latest one: leave time between the events of a scenario. Frames that a relay carries
// count only as bytes.
#include "services/broadcast/tree.h"
#include "sim/cast/own_frames.h"
#include "sim/measure/parts.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace quorumor::sim {
namespace {

class ZoneTraffic final : public Measure {
 public:
  static constexpr std::size_t kEventsMost = 4096;

  void on_phase(const Stage&, Phase phase) override { phase_ = phase; }

  void on_second(const Stage& stage) override {
    if (phase_ == Phase::measured) member_seconds_ += count_readers(stage.cast);
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (phase_ != Phase::measured || r.event.kind != Event::Kind::user_event) return;
    if (r.event.id != stage.world.id(r.node) || events_.size() >= kEventsMost) return;
    if (r.delivery.large) payloads_.push_back({r.delivery.large->size(), {}});
    latest_ = &events_[{r.event.id, r.event.generation, r.delivery.sequence}];
  }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    const World::Index to = stage.world.destination(from, t.to);
    const std::optional<ZonePair> link = count_bytes(stage, from, to, t.datagram.size());
    if (!link || latest_ == nullptr) return;
    const Message* const message = frame_.open_message(stage.world, from, to, t.datagram);
    if (message == nullptr) return;
    bool has_event = false;
    for (const Rumor& rumor : message->rumors) {
      Cost* const cost = cost_of(rumor);
      if (cost == nullptr) continue;
      has_event = true;
      cost->bytes[*link] += t.datagram.size();
      cost->size = cost->size == 0 ? t.datagram.size() : std::min(cost->size, t.datagram.size());
    }
    if (has_event) return;
    const std::size_t bytes =
        message->kind == kTreeMessage ? t.datagram.size() : message->notes.find(NoteTag::tree_ids).size();
    if (bytes > 0) latest_->bytes[*link] += bytes;
  }

  void on_stream_sent(const Stage& stage, World::Index from, World::Index to, Bytes data) override {
    const std::optional<ZonePair> link = count_bytes(stage, from, to, data.size());
    if (link && !payloads_.empty()) payloads_.back().bytes[*link] += data.size();
  }

  void report(const Stage&, RunResult& out) override {
    if (member_seconds_ == 0 || inside_ + across_ == 0) return;
    out.figures["cross_zone_share"] = ratio(across_, inside_ + across_);
    out.figures["cross_zone_bytes"] = ratio(across_, member_seconds_);
    out.figures["in_zone_bytes"] = ratio(inside_, member_seconds_);
    std::vector<double> events, payloads;
    for (const auto& [key, cost] : events_) add_ratios(cost, events);
    for (const Cost& cost : payloads_) add_ratios(cost, payloads);
    put_samples(out, "event_crossings", std::move(events));
    put_samples(out, "payload_crossings", std::move(payloads));
  }

 private:
  using ZonePair = std::pair<std::uint32_t, std::uint32_t>;  // the lower zone first
  struct Cost {
    std::size_t size = 0;  // of a payload, or of the smallest datagram that took an event to another zone
    std::map<ZonePair, std::uint64_t> bytes;
  };

  static double ratio(std::uint64_t a, std::uint64_t b) { return static_cast<double>(a) / static_cast<double>(b); }

  static void add_ratios(const Cost& cost, std::vector<double>& out) {
    if (cost.size == 0) return;
    for (const auto& [link, bytes] : cost.bytes) out.push_back(ratio(bytes, cost.size));
  }

  // Returns the link if the bytes count and cross one.
  std::optional<ZonePair> count_bytes(const Stage& stage, World::Index from, World::Index to, std::size_t bytes) {
    if (phase_ != Phase::measured || from >= stage.cast.size() || to == World::kNobody) return std::nullopt;
    if (!stage.cast.is_honest(from)) return std::nullopt;
    const std::uint32_t a = stage.world.network().zone(from), b = stage.world.network().zone(to);
    (a == b ? inside_ : across_) += bytes;
    if (a == b) return std::nullopt;
    return ZonePair{std::min(a, b), std::max(a, b)};
  }

  Cost* cost_of(const Rumor& rumor) {
    if (rumor.kind != RumorKind::event) return nullptr;
    const auto event = decode_event(rumor.content());
    if (!event) return nullptr;
    const auto found = events_.find({event.value().origin, event.value().generation, event.value().sequence});
    return found == events_.end() ? nullptr : &found->second;
  }

  Phase phase_ = Phase::warm_up;
  std::uint64_t inside_ = 0, across_ = 0, member_seconds_ = 0;
  std::map<std::tuple<NodeId, Generation, Sequence>, Cost> events_;
  Cost* latest_ = nullptr;
  std::vector<Cost> payloads_;
  OwnFrame frame_;
};

}  // namespace

std::unique_ptr<Measure> zones_measure() { return std::make_unique<ZoneTraffic>(); }

}  // namespace quorumor::sim
