// The promises of member state.
//
// states-signed: an honest member holds only a state that its honest owner has reported to its own application, and
// within one process it never goes back to an older version, unless it has forgotten or evicted the owner in between.
//
// states-agree: after the heal, when membership has settled, honest members hold the same state of each member within
// `patience`, even if that member lies or is gone (find_split_state). They also hold the same tags and check results of
// each running member. And the last state of a member that leaves is at another member afterwards, if the leaver had
// heirs (in_touch.h).
#include "services/state/member_state.h"
#include "services/state/operations.h"
#include "services/state/state_change.h"
#include "sim/cast/application.h"
#include "sim/cast/inspect.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class StatesSigned final : public Checker {
 public:
  explicit StatesSigned(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "states-signed"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    const Event::Kind kind = r.event.kind;
    const bool is_dropped = kind == Event::Kind::member_forgotten || kind == Event::Kind::member_evicted;
    if (kind != kStateNotice && !is_dropped) return;
    const auto owner = stage.world.find(r.event.id);
    if (!owner || stage.cast[r.node].byzantine) return;
    const Holder holder{r.node, stage.world.boot(r.node), *owner};
    if (is_dropped) newest_.erase(holder);
    const HeldState held = held_state(stage.world, r.node, *owner);
    if (held.is_empty()) return;
    if (r.node == *owner) had_.emplace(*owner, held.content);
    if (in_force(!stage.cast[*owner].byzantine) && !had_.contains({*owner, held.content})) {
      report(stage, r.node, *owner, " holds a state that it never got from ");
    }
    const Version version{held.generation, held.version};
    if (version < std::exchange(newest_[holder], version) && stage.cast.is_honest(r.node))
      report(stage, r.node, *owner, " goes back to an older state of ");
  }

  // A node whose name another member holds tells its application nothing, so its state is read when it sends.
  void on_datagram(const Stage& stage, World::Index from, const Transmit&) override { on_stream_request(stage, from); }
  void on_stream_request(const Stage& stage, World::Index from) override {
    if (from >= stage.world.size() || !stage.world.is_running(from)) return;
    const NodeParts& node = look_into(stage.world, from);
    const auto* const own = node.self->superseded ? node.services.get<MemberStates>().store().find(node.id()) : nullptr;
    if (own == nullptr) return;
    StateView view{};
    for (const auto& entry : own->image.entries()) {
      if (entry->value) view.values.emplace(entry->key, entry->value);
    }
    had_.emplace(from, held_state(view).content);
  }

 private:
  using Holder = std::tuple<World::Index, std::uint64_t, World::Index>;  // a reader, its boot, and an owner
  using Version = std::pair<Generation, std::uint64_t>;

  void report(const Stage& stage, World::Index reader, World::Index owner, const char* what) {
    violated(stage, name_of(stage, reader) + what + name_of(stage, owner), shared_->trace.window(stage, reader, owner));
  }

  SharedPtr shared_;
  std::set<std::pair<World::Index, Digest>> had_;
  std::map<Holder, Version> newest_;
};

class StatesAgree final : public Checker {
 public:
  explicit StatesAgree(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "states-agree"; }

  void on_phase(const Stage&, Phase phase) override {
    if (phase == Phase::healed && !owners_.empty()) in_force();
    phase_ = phase;
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind == Event::Kind::left && owners_.contains(r.node) && shows_state_of(stage.world, r.node, r.node)) {
      bequests_.push_back(
          {r.node, r.at, held_state(stage.world, r.node, r.node).content, leaves_.heirs_of(stage, r.node)});
    }
    if (r.event.kind != kStateNotice && r.event.kind != kChecksNotice) return;
    if (const auto owner = stage.world.find(r.event.id)) owners_.insert(*owner);
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (owners_.contains(node)) leaves_.on_action(stage, what, node);
  }

  void on_second(const Stage& stage) override {
    std::erase_if(bequests_, [&](const Bequest& bequest) {
      const bool is_due = stage.world.now() >= bequest.left_at + kInFlightTime;
      if (is_due) check(stage, bequest);
      return is_due;
    });
    if (phase_ != Phase::healed || has_given_up_) return;
    const auto split = find_split(stage);
    waited_ = split && is_settled(stage) ? waited_ + 1s : Duration{};
    if (!split || waited_ < patience(stage)) return;
    has_given_up_ = true;
    violated(stage,
             name_of(stage, split->readers.first) + " and " + name_of(stage, split->readers.second) +
                 " hold different " + split->what + " of " + name_of(stage, split->owner),
             shared_->trace.window(stage, split->readers.second, split->owner));
  }

  bool is_waiting(const Stage& stage) const override {
    return !bequests_.empty() || (!has_given_up_ && find_split(stage).has_value());
  }

 private:
  struct Split {
    World::Index owner = 0;
    std::pair<World::Index, World::Index> readers{};
    const char* what = "states";
  };
  // The state that a leaver had at its end.
  struct Bequest {
    World::Index owner = 0;
    Instant left_at;
    Digest content{};
    std::vector<World::Index> heirs;
  };

  static constexpr Duration kInFlightTime = 1s;

  void check(const Stage& stage, const Bequest& bequest) {
    const World& world = stage.world;
    const auto is_there = [&](World::Index i) {
      return stage.cast.is_reader(i) && stage.cast[i].started_at <= bequest.left_at &&
             shows_state_of(world, i, bequest.owner);
    };
    const bool has_heirs = !bequest.heirs.empty() && std::ranges::all_of(bequest.heirs, is_there);
    if (!in_force(has_heirs && stage.cast[bequest.owner].started_at < bequest.left_at)) return;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (is_there(i) && held_state(world, i, bequest.owner).content == bequest.content) return;
    }
    violated(stage, name_of(stage, bequest.owner) + " has left, and no member has its last state",
             shared_->trace.window(stage, bequest.heirs.front(), bequest.owner));
  }

  static Bytes tags_at(const World& world, World::Index reader, World::Index owner) {
    const Member* const member = held_by(world, reader, world.id(owner));
    return member != nullptr && member->body ? Bytes(member->body->metadata()) : Bytes{};
  }

  static std::optional<Split> find_split_tags(const Stage& stage) {
    const World& world = stage.world;
    const auto is_member = [&](World::Index i) {
      return stage.cast.is_reader(i) && world.is_running(i) && look_into(world, i).joined;
    };
    for (World::Index owner = 0; owner < stage.cast.size(); ++owner) {
      if (!is_member(owner) || tags_at(world, owner, owner).empty()) continue;
      for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
        if (!is_member(reader) || equal(tags_at(world, reader, owner), tags_at(world, owner, owner))) continue;
        return Split{owner, {owner, reader}, "tags"};
      }
    }
    return std::nullopt;
  }

  static std::optional<Split> find_split_checks(const Stage& stage, World::Index owner) {
    const World& world = stage.world;
    if (!stage.cast.is_reader(owner) || !world.is_running(owner)) return std::nullopt;
    const ReadChecks checks{world.id(owner)};
    std::optional<World::Index> first;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (reader == owner || !stage.cast.is_reader(reader) || !world.is_running(reader)) continue;
      if (!look_into(world, reader).joined || !shows_state_of(world, reader, owner)) continue;
      if (!first) first = reader;
      if (world.peek(reader).read(checks) != world.peek(*first).read(checks))
        return Split{owner, {*first, reader}, "check results"};
    }
    return std::nullopt;
  }

  static Duration patience(const Stage& stage) { return 75s + 15 * stage.scenario.cluster.config.probe_interval; }

  std::optional<Split> find_split(const Stage& stage) const {
    for (const World::Index owner : owners_) {
      if (const auto readers = find_split_state(stage, owner)) return Split{owner, *readers};
      if (const auto split = find_split_checks(stage, owner)) return split;
    }
    return find_split_tags(stage);
  }

  SharedPtr shared_;
  Phase phase_ = Phase::warm_up;
  std::set<World::Index> owners_;
  Leaves leaves_;
  std::vector<Bequest> bequests_;
  Duration waited_{};
  bool has_given_up_ = false;
};

}  // namespace

std::unique_ptr<Checker> states_signed_checker(SharedPtr shared) {
  return std::make_unique<StatesSigned>(std::move(shared));
}

std::unique_ptr<Checker> states_agree_checker(SharedPtr shared) {
  return std::make_unique<StatesAgree>(std::move(shared));
}

}  // namespace quorumor::sim
