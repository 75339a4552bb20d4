// How an application's events spread: from the origin's own delivery, which is the moment of its broadcast, to the
// members that were due: honest, not revoked, and running from then on to the end. A delivery that has not come is
// missed only once rumors have had the time to reach everybody: one of shortly before the end is neither. Of the
// measured time; kEventsMost are followed. Copies are counted by opening the datagrams that arrive.
#include "sim/cast/own_frames.h"
#include "sim/measure/parts.h"

#include <bit>
#include <map>

namespace quorumor::sim {
namespace {

class UserEvents final : public Measure {
 public:
  static constexpr std::size_t kEventsMost = 4096;

  void on_phase(const Stage&, Phase phase) override { phase_ = phase; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != Event::Kind::user_event || r.delivery.needs_quorum) return;
    const auto origin = stage.world.find(r.event.id);
    if (!origin || !stage.cast.is_honest(*origin) || !stage.cast.is_honest(r.node)) return;
    if (stage.cast[*origin].revoked) return;
    const Key key{*origin, r.event.generation, r.delivery.sequence};
    if (r.node == *origin) {
      if (phase_ != Phase::measured || told_.size() >= kEventsMost) return;
      Told& told = told_[key];
      told.at = r.at;
      told.arrived.assign(stage.cast.size(), Instant::max());
      told.has_record.assign(stage.cast.size(), false);
      told.has_record[r.node] = true;
      told.is_large = r.delivery.large != nullptr;
      told.due = count_readers(stage.cast) - 1;
      return;
    }
    const auto found = told_.find(key);
    if (found == told_.end() || r.node >= found->second.arrived.size()) return;
    Told& told = found->second;
    Instant& arrived = told.arrived[r.node];
    if (arrived != Instant::max()) return;
    arrived = r.at;
    told.has_record[r.node] = true;
    if (++told.count * 2 >= told.due && !told.half) told.half = r.at;
  }

  void on_delivery(const Stage& stage, World::Index from, World::Index to, Bytes datagram) override {
    if (told_.empty() || from == World::kNobody || !stage.world.is_running(from) || !stage.cast.is_honest(to)) return;
    const Message* const message = frame_.open_message(stage.world, from, to, datagram);
    if (message == nullptr) return;
    for (const Rumor& rumor : message->rumors) {
      if (rumor.kind == RumorKind::event) count_copy(stage, to, rumor);
    }
  }

  void report(const Stage& stage, RunResult& out) override {
    std::vector<double> all, half, large;
    std::uint64_t due = 0, missed = 0, readers = 0;
    const Instant told_all_before = stage.world.now() - time_to_reach_all(stage);
    for (const auto& [key, told] : told_) {
      readers += told.due;
      Instant last = told.at;
      bool complete = true;
      for (World::Index reader = 0; reader < told.arrived.size(); ++reader) {
        const Cast::Role& role = stage.cast[reader];
        const bool was_there = role.running && role.started_at.value_or(told.at) <= told.at;
        if (reader == std::get<0>(key) || role.byzantine || !was_there) continue;
        if (told.arrived[reader] != Instant::max()) {
          ++due;
          last = std::max(last, told.arrived[reader]);
          continue;
        }
        // Nobody takes the word of a revoked member, and nobody tells it anything.
        if (role.revoked || stage.cast[std::get<0>(key)].revoked) continue;
        complete = false;
        if (told.at > told_all_before) continue;
        ++due;
        ++missed;
      }
      if (complete) all.push_back(seconds_of(last - told.at));
      if (complete && told.is_large) large.push_back(all.back());
      if (told.half) half.push_back(seconds_of(*told.half - told.at));
    }
    put_samples(out, "event_delivery_s", std::move(all));
    put_samples(out, "event_first_half_s", std::move(half));
    put_samples(out, "payload_delivery_s", std::move(large));
    if (readers > 0)
      out.figures["event_extra_copies"] = static_cast<double>(extra_copies_) / static_cast<double>(readers);
    if (due > 0) out.figures["event_missed_share"] = static_cast<double>(missed) / static_cast<double>(due);
  }

 private:
  using Key = std::tuple<World::Index, Generation, Sequence>;

  // What check/liveness.h grants the spreading of a rumor.
  static Duration time_to_reach_all(const Stage& stage) {
    const auto rounds = static_cast<int>(10 * std::bit_width(stage.cast.size()));
    return rounds * stage.scenario.cluster.config.gossip_interval;
  }

  void count_copy(const Stage& stage, World::Index reader, const Rumor& rumor) {
    const auto event = decode_event(rumor.content());
    if (!event) return;
    const World::Index origin = stage.world.find(event.value().origin).value_or(World::kNobody);
    const auto found = told_.find({origin, event.value().generation, event.value().sequence});
    if (found == told_.end() || reader >= found->second.has_record.size()) return;
    if (found->second.has_record[reader]) ++extra_copies_;
    found->second.has_record[reader] = true;
  }

  struct Told {
    Instant at;
    bool is_large = false;
    std::size_t due = 0, count = 0;
    std::optional<Instant> half;
    std::vector<Instant> arrived;  // by member
    std::vector<bool> has_record;  // by member; it may still wait for an earlier event or for the payload
  };

  Phase phase_ = Phase::warm_up;
  std::map<Key, Told> told_;
  OwnFrame frame_;
  std::uint64_t extra_copies_ = 0;
};

}  // namespace

std::unique_ptr<Measure> events_measure() { return std::make_unique<UserEvents>(); }

}  // namespace quorumor::sim
