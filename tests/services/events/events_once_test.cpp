// A member that is reachable during an event's TTL gets it exactly once, whatever happens to the origin or the member.
#include "membership/parts/limits/budgets.h"
#include "membership/state/forget_member.h"
#include "services/events/events.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"
#include "support/labs/support.h"

#include <map>

using namespace quorumor;
using namespace quorumor::test;
using quorumor::sim::World;

namespace {

struct OnceLab {
  World world{7};
  std::map<std::size_t, std::vector<std::string>> got;  // payloads, by node
  std::vector<std::string> sent;
  std::optional<std::size_t> cut_off;

  explicit OnceLab(std::size_t n = 4) {
    form_cluster(world, n);
    world.run_for(12s);
    world.set_recording(false);
    world.set_listener([this](const sim::Recorded& r) {
      if (r.event.kind == Event::Kind::user_event) got[r.node].emplace_back(as_text(r.delivery.payload));
    });
    world.set_reachable([this](std::size_t a, std::size_t b) { return a == b || (a != cut_off && b != cut_off); });
  }
  // As fast as the origin's own rate limit allows.
  void send(std::size_t origin, std::size_t count, std::chrono::milliseconds ttl = 1h) {
    while (count > 0) {
      const std::string payload = std::to_string(sent.size());
      const auto error = world.broadcast(origin, "e", payload, ttl);
      if (error) {
        REQUIRE(error == BroadcastError::too_fast);
        world.run_for(125ms);
      } else {
        sent.push_back(payload);
        --count;
      }
    }
  }
  void restart(std::size_t node) {
    world.restart(node);
    REQUIRE(world.run_until([&] { return world.peek(node).stats().joined; }, 20s));
    world.run_for(3s);
  }
  std::size_t add_newcomer() {
    const auto node = world.add(spec("new" + std::to_string(world.size()), {0}));
    world.start(node);
    return node;
  }
  void forget(std::size_t at, std::size_t whom) {
    world.act(at, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{world.spec(whom).name}).value(); });
  }
  void leave(std::size_t node) {
    world.leave(node);
    world.run_for(2s);
    world.crash(node);
  }
  // In any order.
  bool has_all_once(std::size_t node) { return std::ranges::is_permutation(got[node], sent); }
  bool gets_all_within(std::size_t node, Duration limit) {
    return world.run_until([&] { return got[node].size() >= sent.size(); }, limit) && has_all_once(node);
  }
  const CoreAccess::Impl& impl(std::size_t node) const { return CoreAccess::impl(world.peek(node)); }
  std::uint64_t syncs(std::size_t node) const { return world.peek(node).stats().counters.syncs; }
};

}  // namespace

TEST_CASE("events once: a full share reaches a restarted member and a newcomer in seconds, and no more is accepted") {
  OnceLab lab(3);
  lab.world.crash(2);
  lab.send(1, EventStore::kShare, 11min);
  lab.world.run_for(70s);
  CHECK(lab.world.broadcast(1, "e", "") == BroadcastError::store_full);
  CHECK_FALSE(lab.world.peek(1).services().get<Events>().check("q", 0, 1s, EventPolicy::question));
  CHECK_FALSE(lab.world.peek(0).services().get<Events>().check("e", 0, 1s, EventPolicy::origin_signed));
  lab.world.start(2);
  const std::size_t newcomer = lab.add_newcomer();
  lab.world.run_for(3s);
  for (const std::size_t node : {std::size_t{0}, std::size_t{2}, newcomer}) CHECK(lab.got[node] == lab.sent);
  lab.restart(1);
  CHECK(lab.world.broadcast(1, "e", "") == BroadcastError::store_full);
  CHECK(lab.got[1] == lab.sent);
  CHECK(lab.world.run_until([&] { return !lab.world.peek(1).services().get<Events>().check("e", 0, 1s, {}); }, 2min));
}

TEST_CASE("events once: a backlog arrives after a partition, and its origin is not taken for a flooder") {
  OnceLab lab;
  lab.cut_off = 3;
  lab.send(1, 600);
  lab.cut_off.reset();
  for (int second = 0; second < 40; ++second) {
    lab.send(1, 8);
    const NodeParts& state = lab.impl(3).state;
    CHECK_FALSE(state.quotas.floods(lab.world.now(), *state.table.find(lab.world.id(1))));
  }
  CHECK(lab.gets_all_within(3, 10s));
}

TEST_CASE("events once: live events outlast every change of their origin") {
  const std::map<std::string, std::function<void(OnceLab&)>> changes{
      {"restarts", [](OnceLab& lab) { lab.restart(1); }},
      {"steps its clock",
       [](OnceLab& lab) {
         lab.world.set_wall_offset_now(1, 3s);
         lab.world.act(1, [&](NodeCore& core) { return core.resume(lab.world.now(), lab.world.wall_of(1), {}); });
       }},
      {"changes a tag", [](OnceLab& lab) { lab.world.core(1).set_metadata(lab.world.now(), as_bytes("tag")); }},
      {"crashes", [](OnceLab& lab) { lab.world.crash(1); }},
      {"leaves", [](OnceLab& lab) { lab.leave(1); }},
      {"is forgotten", [](OnceLab& lab) {
         lab.leave(1);
         for (const std::size_t node : {0U, 2U, 4U}) lab.forget(node, 1);
       }}};
  for (const auto& change : changes) {
    CAPTURE(change.first);
    OnceLab lab(5);
    lab.world.crash(3);
    lab.send(1, 20);
    lab.world.run_for(5s);
    change.second(lab);
    lab.world.run_for(70s);
    lab.world.start(3);
    CHECK(lab.gets_all_within(3, 5s));
    CHECK(lab.gets_all_within(lab.add_newcomer(), 5s));
    lab.world.run_for(60s);
    for (std::size_t node = 0; node < lab.world.size(); ++node) CHECK(lab.has_all_once(node));
  }
}

TEST_CASE("events once: a member that missed the gossip gets an event although nothing else differs") {
  for (const bool forgets : {false, true}) {
    CAPTURE(forgets);
    OnceLab lab(6);
    lab.leave(1);
    lab.world.run_for(10s);
    // The last event of a process that has ended. Only node 0 gets it, and does not gossip it.
    lab.world.start(1);
    lab.world.run_for(10s);
    lab.world.set_loss(World::kAll);
    lab.send(1, 1);
    const Rumor event = lab.impl(1).events.find(lab.world.id(1), Sequence{1});
    const ByteVector record = to_vector(event.record), payload = to_vector(event.payload);
    lab.world.crash(1);
    lab.world.set_loss(0);
    lab.world.run_for(120s);
    if (forgets) lab.forget(3, 1);
    REQUIRE(lab.got[3].empty());
    lab.world.act(0, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(lab.world.now());
      REQUIRE(impl.intake.take({RumorKind::event, record, payload}) == IntakeResult::accepted);
      impl.state.queue.erase_about(lab.world.id(1));
      return impl.end();
    });
    CHECK(lab.gets_all_within(3, 15s));
  }
}

TEST_CASE("events once: the origin's disk keeps an event that nobody else has") {
  OnceLab lab(2);
  lab.world.crash(0);
  lab.send(1, 3);
  lab.world.run_for(2s);
  lab.world.restart(1);
  lab.world.run_for(20s);
  lab.world.restart(1);
  lab.world.start(0);
  CHECK(lab.gets_all_within(0, 20s));
  CHECK(lab.has_all_once(1));
}

TEST_CASE("events once: a rolling restart of all holders neither loses nor repeats the events of a dead origin") {
  OnceLab lab(5);
  lab.send(1, 5);
  lab.world.run_for(2500ms);
  lab.world.crash(1);
  for (const std::size_t node : {0U, 2U, 3U, 4U}) lab.restart(node);
  CHECK(lab.gets_all_within(lab.add_newcomer(), 5s));
  for (std::size_t node = 0; node < 5; ++node) CHECK(lab.has_all_once(node));
}

TEST_CASE("events once: nothing is repeated after forget, also across a restart and the origin's return") {
  OnceLab lab;
  lab.send(1, 5);
  lab.world.run_for(3s);
  lab.cut_off = 1;
  REQUIRE(lab.world.run_until([&] { return lab.world.state_of(1, 2) == MemberState::dead; }, 120s));
  lab.forget(2, 1);
  lab.world.run_for(12s);
  lab.restart(2);
  lab.cut_off.reset();
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 120s));
  lab.send(1, 1);
  lab.world.run_for(30s);
  CHECK(lab.has_all_once(2));
}

TEST_CASE("events once: an evicted origin's events are dropped everywhere, and cause no syncs") {
  OnceLab lab(5);
  lab.send(1, 5);
  lab.world.run_for(3s);
  const ByteVector record = sim::sign_revocation(lab.world, 1);
  lab.world.act(0, [&](NodeCore& core) {
    return core.call(lab.world.now(), PublishOrder{RumorKind::revocation, record}).value();
  });
  lab.world.run_for(10s);
  const std::size_t newcomer = lab.add_newcomer();
  lab.world.run_for(30s);
  CHECK(lab.got[newcomer].empty());
  CHECK(lab.impl(2).event_store.size() == 0);
  const std::uint64_t syncs = lab.syncs(2);
  lab.world.run_for(60s);
  CHECK(lab.syncs(2) == syncs);
}

TEST_CASE("events once: an event that waits is dropped when its origin is evicted") {
  OnceLab lab(5);
  lab.send(1, 5);
  lab.world.run_for(3s);
  const std::size_t newcomer = lab.add_newcomer();
  REQUIRE(lab.world.run_until([&] { return lab.impl(newcomer).events.order.size() == 5; }, 1s));
  const ByteVector record = sim::sign_revocation(lab.world, 1);
  lab.world.act(newcomer, [&](NodeCore& core) {
    return core.call(lab.world.now(), PublishOrder{RumorKind::revocation, record}).value();
  });
  lab.world.run_for(10s);
  CHECK(lab.got[newcomer].empty());
}

TEST_CASE("events once: a steady flow of events causes no syncs, although clocks differ") {
  OnceLab lab(6);
  lab.world.set_wall_offset_now(2, 2s);
  lab.world.set_wall_offset_now(3, -2s);
  const std::uint64_t syncs = lab.syncs(2) + lab.syncs(3);
  for (std::size_t i = 0; i < 300; ++i) {
    lab.send(i % 6, 1, 30s);
    lab.world.run_for(300ms);
  }
  lab.world.run_for(40s);
  CHECK(lab.syncs(2) + lab.syncs(3) == syncs);
  CHECK(lab.has_all_once(2));
  CHECK(lab.impl(2).event_store.size() == 0);
}

TEST_CASE("events once: a difference that no sync can end causes few syncs") {
  OnceLab lab(6);
  lab.world.set_wall_offset_now(2, -2h);
  lab.world.run_for(Events::kStepGrace);
  lab.send(1, 1);
  lab.world.run_for(90s);
  const std::uint64_t syncs = lab.syncs(2);
  lab.world.run_for(320s);
  CHECK(lab.got[2].empty());
  CHECK(lab.syncs(2) - syncs <= 40);  // ten of its own, and those of members that probe it twice in a row
  lab.world.set_wall_offset_now(2, 0s);
  CHECK(lab.gets_all_within(2, EventRepair::kPauseMax + 5s));
}
