// A simulated cluster with a root. The tests of this folder are part of the program services_revocation.
#pragma once

#include "services/succession/operations.h"
#include "services/views/chain/ownership.h"
#include "services/views/operations.h"
#include "sim/world/authority.h"
#include "sim/world/succession.h"
#include "support/labs/support.h"

#include <algorithm>
#include <set>

namespace quorumor::test {

struct TermShape {
  std::size_t members = 4;
  std::size_t keymasters = 1;
  std::size_t hidden = 0;  // the last members are behind routers
  bool has_views = false;
  bool has_root = true;
  std::uint64_t seed = 1;
};

struct SuccessionLab {
  using Index = sim::World::Index;

  const TermShape shape;
  const sim::RootKeys root = sim::root_keys();
  sim::World world{shape.seed, sim::kChainLinksShort};
  std::vector<Index> members;  // without a thief's machines

  explicit SuccessionLab(const TermShape& given = {}) : shape(given) {
    world.set_parameters({.min_interval_s = 1, .features = shape.has_views ? kViews : 0});
    for (Index i = 0; i < shape.members; ++i) {
      sim::NodeSpec added = spec("n" + std::to_string(i), i == 0 ? std::vector<Index>{} : std::vector<Index>{0});
      if (i < shape.keymasters) added.roles = {std::string(kKeymasterRole)};
      if (i + shape.hidden >= shape.members) added.router = world.add_router({});
      members.push_back(world.add(std::move(added)));
      world.start(i, i == 0);
      world.run_for(100ms);
    }
    if (shape.members > 1) world.set_seeds(0, {1});
    REQUIRE(gathers(60s));
    if (shape.has_root) {
      REQUIRE_FALSE(sim::name_root(world, 0, root).has_value());
      REQUIRE(within(60s, [this] { return all_running([this](Index i) { return term_at(i).root.has_value(); }); }));
    }
    world.run_for(12s);  // until all have written their members
    world.clear_events();
  }

  Index add(Index seed) {
    const Index added = members.emplace_back(world.add(spec("n" + std::to_string(world.size()), {seed})));
    world.start(added);
    return added;
  }

  // --- orders ---

  // The first view has the running members, and keeps the leader n0.
  sim::TermPlan plan(bool is_planned = true, const std::set<Index>& left_out = {}) const {
    sim::TermPlan out{.is_planned = is_planned};
    for (const Index i : members) {
      if (left_out.contains(i)) continue;
      out.members.push_back(i);
      if (shape.has_views && world.is_running(i)) out.view.push_back(i);
    }
    return out;
  }
  void sign(bool is_planned = true) { REQUIRE(sim::begin_term(world, root, plan(is_planned))); }
  void give(Index to) { REQUIRE(refusal_of(to, world.order()) == ""); }
  // Empty if the member takes the order.
  std::string refusal_of(Index member, const Succession& order) {
    const auto failure = sim::give_order(world, member, order);
    return failure ? failure->message : std::string();
  }
  // A planned succession that reaches all running members.
  void succeed(Index by = 0) {
    sign();
    give(by);
    REQUIRE(gathers());
  }

  // --- what members hold ---

  const NodeParts& parts(Index i) const { return CoreAccess::impl(world.peek(i)).state; }
  api::TermStatus term_at(Index i) const { return world.peek(i).read(GetTerm{}); }
  ViewPtr view(Index i) const { return world.peek(i).read(ReadViewStatus{}).view; }
  bool has_key(Index i) const { return world.peek(i).ring().newest_with_key() != nullptr; }
  bool has_told(Index i, Event::Kind kind) const {
    return std::ranges::any_of(world.events(),
                               [&](const sim::Recorded& r) { return r.node == i && r.event.kind == kind; });
  }
  // Reports that a member has failed or is gone.
  std::size_t losses() const {
    using Kind = Event::Kind;
    return world.count(Kind::member_failed) + world.count(Kind::member_unreachable) + world.count(Kind::member_dead) +
           world.count(Kind::member_left) + world.count(Kind::member_evicted) + world.count(Kind::member_forgotten);
  }

  bool all_running(const std::function<bool(Index)>& holds) const {
    return std::ranges::all_of(members, [&](Index i) { return !world.is_running(i) || holds(i); });
  }
  bool within(Duration limit, const std::function<bool()>& holds) {
    for (const Instant end = world.now() + limit; !holds(); world.run_for(50ms)) {
      if (world.now() >= end) return false;
    }
    return true;
  }
  // The reader lists the subject's present claim as alive, and both have one newest key and one view with the subject.
  bool agrees_with(Index reader, Index subject) const {
    const NodeParts &own = parts(reader), &other = parts(subject);
    const Member* const held = own.table.find(other.id());
    if (!own.joined || own.silent || !has_key(reader) || !has_key(subject) || held == nullptr) return false;
    if (held->state != MemberState::alive || held->is_failed() || held->has_former_claim()) return false;
    if (held->core->core.at.generation != other.generation) return false;
    if (own.ring.newest_with_key()->commitment() != other.ring.newest_with_key()->commitment()) return false;
    if (!shape.has_views) return true;
    return view(reader) && view(subject) && view(reader)->digest == view(subject)->digest &&
           view(reader)->find(other.id()) != nullptr;
  }
  bool is_together() const {
    return all_running([this](Index reader) {
      return world.term_of(reader) == world.term() &&
             all_running([&](Index subject) { return agrees_with(reader, subject); });
    });
  }
  bool gathers(Duration limit = 30s) {
    return within(limit, [this] { return is_together(); });
  }
};

}  // namespace quorumor::test
