// A node gives its application nothing against its [[allow]] rules (cast/guards.h), by the credentials that it holds at
// that moment. The event of a pair needs two distinct members that have sent it, and arrives if two that are permitted
// stay in touch with the node. `events-once` holds that the other permitted events arrive, and that none is repeated.
#include "services/messages/operations.h"
#include "services/state/operations.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class RulesHold final : public Checker {
 public:
  explicit RulesHold(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "rules-hold"; }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    if (guard_of(event.name) != Guard::pair) return;
    pairs_[event.name].signers.try_emplace(event.from, InTouch(stage, event.from),
                                           Permits(stage, event.from, Guard::pair));
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    const Delivery& event = r.delivery;
    const Guard guard = guard_of(event.topic);
    const bool is_data = event.kind == Event::Kind::user_event || event.kind == Event::Kind::query ||
                         event.kind == kMessageNotice || event.kind == kCallNotice;
    if (!is_data || guard == Guard::none || !has_rules(stage, r.node)) return;
    if (guard == Guard::pair) pairs_[event.topic].readers.insert(r.node);  // also under a thief's authority
    if (!stage.cast.is_honest(r.node)) return;
    const World::Index sender = stage.world.find(event.id).value_or(World::kNobody);
    in_force();
    if (is_refused(stage, r.node, sender, guard)) report(stage, r.node, "delivers " + event.topic + " of ", sender);
    if (guard != Guard::pair) return;
    const Pair& pair = pairs_[event.topic];
    const auto counts = [&](const auto& signer) { return !is_refused(stage, r.node, signer.first, guard); };
    if (std::ranges::count_if(pair.signers, counts) < 2)
      report(stage, r.node, "has no second signer for " + event.topic + " of ", sender);
  }

  void on_second(const Stage& stage) override {
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!has_rules(stage, reader) || !stage.cast.is_reader(reader) || !stage.world.is_running(reader)) continue;
      for (const StateView& view : stage.world.peek(reader).read(ReadStates{"", "role-"})) {
        const World::Index owner = stage.world.find(view.id).value_or(World::kNobody);
        if (is_refused(stage, reader, owner, Guard::role)) report(stage, reader, "shows the state of ", owner);
      }
    }
    for (auto& [name, pair] : pairs_) check_arrival(stage, name, pair);
  }

 private:
  static constexpr Duration kPairPatience = 60s;

  struct Signer {
    Signer(InTouch peers, Permits held) : in_touch(std::move(peers)), permits(std::move(held)) {}
    InTouch in_touch;
    Permits permits;
  };
  struct Pair {
    std::map<World::Index, Signer> signers;  // with their first events
    std::set<World::Index> readers;          // that have delivered it, or were reported
  };

  static bool is_refused(const Stage& stage, World::Index reader, World::Index sender, Guard guard) {
    if (sender == World::kNobody) return true;
    const Member* const member = held_by(stage.world, reader, stage.world.id(sender));
    if (member == nullptr) return !admits_unlisted(stage.world, reader, sender, guard);
    return (guard == Guard::pair && member->state == MemberState::evicted) ||
           !permit_of(stage.world, reader, sender, guard);
  }

  void check_arrival(const Stage& stage, const std::string& name, Pair& pair) {
    std::map<World::Index, std::size_t> due;
    for (const auto& [sender, signer] : pair.signers) {
      const Duration age = stage.world.now() - signer.in_touch.since();
      if (age < kPairPatience || age > 2 * kPairPatience) continue;
      for (const World::Index reader : signer.in_touch.remaining(stage)) {
        if (!has_rules(stage, reader) || !signer.permits.hold_at(stage, reader) || ++due[reader] < 2) continue;
        if (pair.readers.insert(reader).second) report(stage, reader, "does not deliver " + name + " of ", sender);
      }
    }
  }

  void report(const Stage& stage, World::Index reader, const std::string& what, World::Index sender) {
    violated(stage, name_of(stage, reader) + " " + what + name_of(stage, sender),
             shared_->trace.window(stage, reader, sender));
  }

  SharedPtr shared_;
  std::map<std::string, Pair> pairs_;
};

}  // namespace

std::unique_ptr<Checker> rules_hold_checker(SharedPtr shared) { return std::make_unique<RulesHold>(std::move(shared)); }

}  // namespace quorumor::sim
