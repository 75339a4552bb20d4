// A member gets each event, or is told that it has missed it, and it is never told so without a cause. The checker
// knows what the nodes tell their applications and whom they hear. It does not read the cursors.
//
// A member is *owed* an event of an honest, unrevoked sender if its rules admit the event, and it had heard the sender
// since its join. The debt ends with the delivery, or with a notice `missed` that names the sender. After the heal, no
// debt may remain for an event that has ended, or that a later one has overtaken. These debts are excused, because the
// member cannot know of the event:
//  * The member has lost its record of the sender, with its disk or because it has forgotten the sender.
//  * The sender has used the event's number again, or has lost its disk.
//  * The sender is gone in the end. That does not excuse a member that was stopped when the event was sent, and then
//    knew the sender as a member.
//
// A notice needs an event or a query of that sender which the member lacks and cannot get. It can get one that the
// sender holds while the two are in touch (in_touch.h). A notice with "perhaps" needs a time in which the two were out
// of touch, or a sender that has used a number twice.
#include "services/events/missed_events.h"
#include "services/events/sync_progress.h"
#include "services/payloads/payloads.h"
#include "sim/cast/application.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"
#include "sim/check/sent_numbers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace quorumor::sim {
namespace {

class EventsMissed final : public Checker {
 public:
  using Index = World::Index;

  explicit EventsMissed(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "events-missed"; }

  void on_phase(const Stage& /*stage*/, Phase phase) override { phase_ = phase; }

  void on_call(const Stage& stage, Index node) override {
    numbers_.on_call(stage, node);
    if (node >= machines_.size()) machines_.resize(node + 1);
    Machine& machine = machines_[node];
    const NodeParts& state = look_into(stage.world, node);
    if (machine.boot != stage.world.boot(node)) on_start(stage, node);
    if (state.joined && !machine.joined_reading) machine.joined_reading = state.now;
    if (state.joined && !machine.joined_at) machine.joined_at = stage.world.now();
    machine.next = state.next_event;
  }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    if (event.from == kFarPool || !stage.cast.is_honest(event.from)) return;
    const EventPosition position{event.generation, event.sequence};
    numbers_.add(stage, event.from, position);
    const Guard guard = guard_of(event.name);
    if (events_.size() == kEventsMax) return;
    events_[{event.from, position}] = {stage.world.now(), event.ttl, stage.world.term_of(event.from),
                                       Permits(stage, event.from, guard)};
    for (Index reader = 0; reader < machines_.size(); ++reader) {
      if (reader == event.from || !stage.cast.is_honest(reader) || !machines_[reader].joined_at) continue;
      if (!is_in_zone(stage.world, reader, event.zone) || (guard == Guard::pair && has_rules(stage, reader))) continue;
      if (in_force(may_know(stage, reader, event.from))) {
        pairs_[{reader, event.from}].debts[position] = stage.world.is_running(reader) ? Debt::running : Debt::stopped;
      }
    }
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    const auto sender = stage.world.find(r.event.id);
    if (!sender || !stage.cast.is_honest(r.node)) return;
    const Event::Kind kind = r.event.kind;
    if (kind == Event::Kind::user_event || kind == Event::Kind::query) {
      if (r.delivery.origin_pool.empty()) note_delivery(r, pairs_[{r.node, *sender}]);
    } else if (kind == kMissedNotice) {
      if (stage.cast.is_honest(*sender) && !stage.cast[*sender].is_victim) on_missed(stage, r, *sender);
    } else if (kind == Event::Kind::member_failed || kind == Event::Kind::member_unreachable) {
      pairs_[{r.node, *sender}].failed_in = r.event.generation;
    } else if (kind == Event::Kind::member_recovered || kind == Event::Kind::member_alive) {
      const auto pair = pairs_.find({r.node, *sender});
      if (pair != pairs_.end() && pair->second.failed_in == r.event.generation) pair->second.were_apart = true;
    } else if (kind == Event::Kind::member_forgotten || kind == Event::Kind::member_evicted) {
      pairs_[{r.node, *sender}].debts.clear();
    }
  }

  void on_action(const Stage& /*stage*/, const std::string& what, Index node) override {
    if (what == "restore" && node < machines_.size()) excuse_reader(node);
  }

  void on_second(const Stage& stage) override {
    if (phase_ != Phase::healed || has_given_up_) return;
    const auto debt = find_debt(stage);
    waited_ = debt && is_settled(stage) ? waited_ + 1s : Duration{};
    if (!debt || waited_ < patience(stage)) return;
    has_given_up_ = true;
    const auto& [reader, sender] = debt->first;
    const Sent& sent = events_.at({sender, debt->second});
    violated(stage,
             name_of(stage, reader) + " neither delivers event " + std::to_string(debt->second.sequence.value) +
                 " of " + name_of(stage, sender) + " nor reports `missed` (sent " + seconds_ago(stage, sent.at) +
                 " with a TTL of " + std::to_string(sent.ttl.count()) + " ms; the sender " +
                 (is_member(stage, sender) ? "runs" : "is gone") + ")",
             shared_->trace.window(stage, reader, sender));
  }

  bool is_waiting(const Stage& stage) const override { return !has_given_up_ && find_debt(stage).has_value(); }

 private:
  using Between = std::pair<Index, Index>;  // a reader and a sender
  static constexpr std::size_t kEventsMax = 8192;

  // What the reader did when the event was sent.
  enum class Debt : std::uint8_t { running, stopped, stopped_and_listed };
  struct Sent {
    Instant at{};
    std::chrono::milliseconds ttl{};
    std::uint32_t term = 0;
    Permits permits{};
  };
  struct Machine {
    std::uint64_t boot = 0;
    unsigned wipes = 0;
    std::optional<Instant> joined_at{};       // the first join of which its disk knows
    std::optional<Instant> joined_reading{};  // of the present process, on its own clock
    std::set<Index> restored{};               // the members that the present process has read from its disk
    Sequence next{};
    bool has_restarted = false;
    bool has_repeated_numbers = false;
  };
  struct Pair {
    std::map<EventPosition, Debt> debts{};
    std::set<EventPosition> delivered{};
    EventPosition newest{};  // of the delivered events with one signer
    std::optional<Instant> missed_at{};
    std::optional<Generation> failed_in{};
    bool were_apart = false;  // the sender has returned without a restart
  };

  // Recovery gives up, and the reader hears the sender or gives up on it.
  static Duration patience(const Stage& stage) {
    const auto probes = static_cast<std::int64_t>(stage.cast.size());
    return 70s + probes * stage.scenario.cluster.config.probe_interval;
  }

  static std::string seconds_ago(const Stage& stage, Instant at) {
    return std::to_string((stage.world.now() - at) / 1s) + " s ago";
  }

  static bool is_member(const Stage& stage, Index node) {
    if (!stage.cast.is_reader(node) || !stage.world.is_running(node) || stage.world.is_left_out(node)) return false;
    return look_into(stage.world, node).joined && !look_into(stage.world, node).silent;
  }

  void excuse_reader(Index reader) {
    for (auto at = pairs_.lower_bound({reader, 0}); at != pairs_.end() && at->first.first == reader; ++at) {
      at->second.debts.clear();
    }
  }

  void on_start(const Stage& stage, Index node) {
    const NodeParts& state = look_into(stage.world, node);
    Machine& machine = machines_[node];
    machine.has_restarted = std::exchange(machine.boot, stage.world.boot(node)) != 0;
    machine.joined_reading.reset();
    machine.restored.clear();
    if (!machine.has_restarted) return;
    for (const Member* const member : state.table.all()) {
      if (const auto index = stage.world.find(member->id()); index && member->core) machine.restored.insert(*index);
    }
    const bool is_wiped =
        std::exchange(machine.wipes, stage.world.disk(node).wipes()) != stage.world.disk(node).wipes();
    if (is_wiped || machine.restored.size() <= 1) machine.joined_at.reset();
    const Sequence first = state.self->core->core.next_event;
    machine.has_repeated_numbers = machine.has_repeated_numbers || first < machine.next;
    for (auto& [between, pair] : pairs_) {
      if (between.second == node) {
        std::erase_if(pair.debts, [&](const auto& debt) { return is_wiped || debt.first.sequence >= first; });
      }
      if (between.first != node) continue;
      pair.newest = {};
      if (is_wiped) pair.delivered.clear();
      if (!machine.restored.contains(between.second)) pair.debts.clear();
      const Member* const sender = state.table.find(stage.world.id(between.second));
      for (auto& [position, debt] : pair.debts) {
        if (debt == Debt::stopped) debt = sender->omitted ? Debt::running : Debt::stopped_and_listed;
      }
    }
  }

  // A stopped reader is judged at its start.
  bool may_know(const Stage& stage, Index reader, Index sender) const {
    if (!stage.world.is_running(reader)) return true;
    const Machine& machine = machines_[reader];
    const NodeParts& state = look_into(stage.world, reader);
    const Member* const member = state.table.find(stage.world.id(sender));
    if (member == nullptr || !machine.joined_reading) return member != nullptr && machine.restored.contains(sender);
    return machine.restored.contains(sender) || state.contacts[*member].last_heard > *machine.joined_reading;
  }

  static void note_delivery(const Recorded& r, Pair& pair) {
    if (r.delivery.needs_quorum || r.delivery.senders.size() > 1) return;
    const EventPosition position{r.delivery.generation, r.delivery.sequence};
    pair.debts.erase(position);
    pair.delivered.insert(position);
    if (r.event.kind == Event::Kind::user_event) pair.newest = std::max(pair.newest, position);
  }

  std::optional<std::pair<Between, EventPosition>> find_debt(const Stage& stage) const {
    for (const auto& [between, pair] : pairs_) {
      const auto [reader, sender] = between;
      if (pair.debts.empty() || !is_member(stage, reader)) continue;
      const Cast::Role& role = stage.cast[sender];
      if (role.revoked || role.is_victim || !stage.cast.is_honest(sender) || stage.world.is_left_out(sender)) continue;
      const bool is_sender_here = is_member(stage, sender);
      for (const auto& [position, debt] : pair.debts) {
        const Sent& sent = events_.at({sender, position});
        const bool is_over = position < pair.newest || stage.world.now() > sent.at + sent.ttl + 3 * EventStore::kSkew;
        const bool can_know = is_sender_here || position < pair.newest || debt == Debt::stopped_and_listed;
        const bool has_right = sent.term == stage.world.term_of(reader) && sent.permits.hold_at(stage, reader);
        if (is_over && can_know && has_right) return std::pair{between, position};
      }
    }
    return std::nullopt;
  }

  // --- notices ---

  void on_missed(const Stage& stage, const Recorded& r, Index sender) {
    Pair& pair = pairs_[{r.node, sender}];
    pair.debts.clear();
    // Such a notice may have waited for the rate limit, and its cause may be over.
    const auto before = std::exchange(pair.missed_at, stage.world.now());
    const bool is_delayed = before && stage.world.now() < *before + 2 * MissedEvents::kPause;
    if (!in_force(!is_delayed && stage.world.is_running(r.node) && sender < machines_.size())) return;
    const bool is_unsure = r.event.reason.starts_with("perhaps");
    const std::string objection =
        is_unsure ? object_to_doubt(stage, r.node, sender) : object_to_loss(stage, r.node, sender);
    if (objection.empty()) return;
    violated(stage, name_of(stage, r.node) + " reports \"" + r.event.reason + "\", but " + objection,
             shared_->trace.window(stage, r.node, sender));
  }

  bool has_been_absent(const Stage& stage, Index reader) const {
    const SyncProgress& syncs = look_into(stage.world, reader).services.get<SyncProgress>();
    return machines_[reader].has_restarted || syncs.returned_at() != Instant{} || syncs.has_lost_touch();
  }

  std::string object_to_doubt(const Stage& stage, Index reader, Index sender) const {
    const Pair& pair = pairs_.at({reader, sender});
    const bool are_apart =
        stage.world.is_running(sender) && pair.failed_in == look_into(stage.world, sender).generation;
    const bool has_cause =
        has_been_absent(stage, reader) || pair.were_apart || are_apart || machines_[sender].has_repeated_numbers;
    return has_cause ? "" : "it has never been absent, and the two have never been apart";
  }

  std::string object_to_loss(const Stage& stage, Index reader, Index sender) const {
    const Pair& pair = pairs_.at({reader, sender});
    const std::vector<Index> peers = InTouch(stage, sender).remaining(stage);
    const bool is_in_touch = std::ranges::count(peers, reader) > 0;
    std::string objection = "it has got all that was sent since its join";
    for (const auto& [position, at] : numbers_.of(sender)) {
      // A restart can lose the record of a delivery, and the event may then have ended.
      const bool is_kept =
          pair.delivered.contains(position) && !(machines_[reader].has_restarted && at < started_at(stage, reader));
      if (is_kept || is_history(stage, reader, {sender, position}, at)) continue;
      if (!is_in_touch || position < pair.newest || !is_served(stage, sender, position, at)) return {};
      objection = "it could get event " + std::to_string(position.sequence.value) + ", which was sent " +
                  seconds_ago(stage, at) + ": the sender holds it, and the two are in touch";
    }
    return objection;
  }

  static Instant started_at(const Stage& stage, Index node) { return stage.cast[node].started_at.value_or(Instant{}); }

  // True if the event had ended before the reader joined.
  bool is_history(const Stage& stage, Index reader, const std::pair<Index, EventPosition>& key, Instant at) const {
    const auto sent = events_.find(key);
    if (sent == events_.end() || has_been_absent(stage, reader)) return false;
    return at + sent->second.ttl + 3 * EventStore::kSkew < machines_[reader].joined_at;
  }

  // True if the sender holds the event and its payload, and has signed it with the right time.
  static bool is_served(const Stage& stage, Index sender, EventPosition position, Instant sent_at) {
    const auto& core = CoreAccess::impl(stage.world.peek(sender));
    const auto key = core.events.store.covering({core.state.id(), position});
    const EventStore::Held* const held = key ? core.events.store.find(*key) : nullptr;
    if (!key || held == nullptr) return false;
    const WallTime now = stage.world.wall_of(sender);
    if (held->ends < now || held->at > now - (stage.world.now() - sent_at) + 1s) return false;
    const Manifest manifest = core.events.store.delivery_of(*key).manifest;
    return manifest.size == 0 || core.state.services.get<Payloads>().find(manifest.root) != nullptr;
  }

  SharedPtr shared_;
  Phase phase_ = Phase::warm_up;
  SentNumbers numbers_;
  std::vector<Machine> machines_;
  std::map<std::pair<Index, EventPosition>, Sent> events_;  // those of the runner
  std::map<Between, Pair> pairs_;
  Duration waited_{};
  bool has_given_up_ = false;
};

}  // namespace

std::unique_ptr<Checker> events_missed_checker(SharedPtr shared) {
  return std::make_unique<EventsMissed>(std::move(shared));
}

}  // namespace quorumor::sim
