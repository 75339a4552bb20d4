// How an order of the root reaches the members, and what they keep.
#include "succession_lab.h"

#include "membership/state/forget_member.h"
#include "services/succession/terms.h"
#include "services/views/chain/view_order.h"
#include "sim/world/invitations.h"

#include <map>

using namespace quorumor;
using quorumor::test::SuccessionLab;

namespace {

void check_one_chain(SuccessionLab& lab) {
  CHECK(lab.gathers(45s));
  lab.world.run_for(45s);  // longer than a keymaster waits alone
  CHECK(lab.is_together());
  CHECK(lab.world.count(Event::Kind::foreign_chain) + lab.world.count(Event::Kind::chain_adopted) == 0);
}

// Returns false if the change has fewer writes.
bool recovers_from_crash(std::size_t members, std::size_t victim, std::size_t write) {
  SuccessionLab lab({.members = members, .has_views = true});
  lab.sign();
  const std::uint64_t meddler = sim::fall_while_entering(lab.world, victim, write);
  lab.give(members - 1);
  const bool has_crashed = lab.within(3s, [&] { return !lab.world.is_running(victim); });
  lab.world.remove_meddler(victim, meddler);
  if (!has_crashed) return false;
  lab.world.start(victim);
  if (write == 0 && victim == members - 1) lab.give(victim);  // the only copy is lost
  CHECK(lab.gathers(60s));
  CHECK(lab.all_running([&](std::size_t i) { return lab.view(i) && lab.view(i)->number.era == first_era_of(2); }));
  return true;
}

}  // namespace

TEST_CASE("succession: a planned one reports no loss, delivers every accepted event once, and keeps the leader") {
  SuccessionLab lab({.members = 8, .keymasters = 2, .has_views = true});
  const std::uint64_t token = lab.view(3)->number.token();
  std::set<std::string> accepted;
  for (std::size_t step = 0; step < 200; ++step) {
    if (step == 50) lab.sign(), lab.give(5);
    const std::string name = "e" + std::to_string(step);
    if (!lab.world.broadcast(step % 8, name, "x")) accepted.insert(name);
    lab.world.run_for(50ms);
  }
  CHECK(accepted.size() > 100);
  CHECK(lab.gathers());
  lab.world.run_for(50s);
  CHECK(lab.losses() == 0);
  std::map<std::size_t, std::multiset<std::string>> delivered;
  for (const sim::Recorded& r : lab.world.events()) {
    if (r.event.kind == Event::Kind::user_event) delivered[r.node].insert(r.delivery.topic);
    if (r.event.kind == kViewNotice) CHECK(r.event.name == "n0");
  }
  for (const std::size_t i : lab.members) CHECK(std::ranges::equal(delivered[i], accepted));
  CHECK(lab.view(3)->number.token() > token);
  CHECK(lab.view(3)->members.size() == 8);
}

TEST_CASE("succession: it reaches hidden members, and may begin at one") {
  for (const std::size_t first : {0U, 5U}) {
    CAPTURE(first);
    SuccessionLab lab({.members = 6, .hidden = 3});
    lab.succeed(first);
    lab.world.run_for(45s);
    CHECK(lab.is_together());
    CHECK(lab.losses() == 0);
  }
}

TEST_CASE("succession: a member that was off for two terms enters the last one") {
  SuccessionLab lab({.members = 5, .hidden = 1, .has_views = true});
  lab.world.crash(2);
  lab.world.crash(4);
  lab.succeed();
  lab.succeed(1);
  lab.world.run_for(60s);  // no member dials them with the order any more
  lab.world.start(2);
  lab.world.start(4);
  CHECK(lab.gathers());
  CHECK(lab.term_at(2).number == 3);
  CHECK(lab.term_at(4).number == 3);
}

TEST_CASE("succession: the view does not wait for a member that was dead before the change") {
  SuccessionLab lab({.members = 5, .has_views = true});
  const sim::TermPlan plan = lab.plan();
  lab.world.crash(4);
  REQUIRE(lab.within(60s, [&] { return lab.world.all_see(MemberState::dead, 4); }));
  REQUIRE(sim::begin_term(lab.world, lab.root, plan));
  lab.give(0);
  const auto is_out = [&] {
    return lab.view(0)->number.era == first_era_of(2) && lab.view(0)->find(lab.world.id(4)) == nullptr;
  };
  CHECK(lab.within(Transitions::kTrucePeriods * lab.parts(0).config.probe_interval, is_out));
}

TEST_CASE("succession: all members restart in the new term") {
  SuccessionLab lab({.has_views = true});
  lab.succeed();
  const Commitment key = lab.world.peek(0).ring().newest_with_key()->commitment();
  lab.world.run_for(2s);
  for (const std::size_t i : lab.members) lab.world.crash(i);
  for (const std::size_t i : lab.members) lab.world.start(i);
  REQUIRE(lab.gathers());
  CHECK(lab.world.peek(3).ring().newest_with_key()->commitment() == key);
}

TEST_CASE("succession: a crash before any write of the change needs no repair") {
  // The keymaster, a member that is dialed, the member that is given the order, and a member that is alone.
  const std::pair<std::size_t, std::size_t> kCases[] = {{3, 0}, {3, 1}, {3, 2}, {1, 0}};
  for (const auto& one : kCases) {
    std::size_t write = 0;
    for (; write < 8; ++write) {
      INFO(one.first, " members, n", one.second, " crashes before write ", write);
      if (!recovers_from_crash(one.first, one.second, write)) break;
    }
    CHECK(write >= 5);  // the order, the credential, the ring, the views and the members
  }
}

TEST_CASE("succession: a member whose disk fails stays in its term until the disk works") {
  SuccessionLab lab;
  lab.world.set_disk_fault(3, sim::Disk::Fault::fail);
  lab.sign();
  lab.give(3);
  lab.world.run_for(2s);
  CHECK(lab.all_running([&](std::size_t i) { return lab.term_at(i).number == 1; }));
  lab.give(0);
  lab.world.run_for(40s);
  CHECK(lab.term_at(2).number == 2);
  CHECK(lab.term_at(3).number == 1);
  CHECK(lab.has_key(3));
  lab.world.set_disk_fault(3, sim::Disk::Fault::none);
  CHECK(lab.gathers(90s));
}

TEST_CASE("succession: a keymaster whose disk fails at the first epoch begins no second chain after a crash") {
  SuccessionLab lab;
  lab.sign();
  lab.give(0);
  REQUIRE(lab.term_at(0).number == 2);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  lab.world.run_for(10s);
  lab.world.crash(0);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  lab.world.start(0);
  check_one_chain(lab);
}

TEST_CASE("succession: a stopped node takes the order from its directory") {
  SuccessionLab lab;
  lab.world.crash(2);
  lab.sign();
  sim::place_order(lab.world, 2, lab.world.order());
  lab.world.start(2);
  CHECK(lab.term_at(2).number == 2);
  CHECK(lab.gathers());
}

TEST_CASE("succession: a member that is not listed stays behind, and says so") {
  SuccessionLab lab;
  REQUIRE(sim::begin_term(lab.world, lab.root, lab.plan(true, {3})));
  CHECK(lab.refusal_of(3, lab.world.order()).find("not on the list") != std::string::npos);
  lab.give(1);
  lab.members.pop_back();
  CHECK(lab.gathers());
  CHECK(lab.within(60s, [&] { return lab.has_told(3, kTermAlarm); }));
  CHECK(lab.term_at(3).number == 1);
  CHECK(lab.world.all_see(MemberState::unknown, 3));
}

TEST_CASE("succession: a later newcomer passes the order on") {
  SuccessionLab lab;
  lab.world.crash(3);
  lab.succeed();
  const std::size_t newcomer = lab.add(0);
  REQUIRE(lab.gathers());
  REQUIRE(lab.within(40s, [&] { return lab.parts(newcomer).services.get<Terms>().present() != nullptr; }));
  lab.world.set_reachable([newcomer](std::size_t from, std::size_t to) {
    return (from != 3 && to != 3) || from == newcomer || to == newcomer;
  });
  lab.world.set_seeds(3, {newcomer});
  lab.world.start(3);
  CHECK(lab.within(10s, [&] { return lab.term_at(3).number == 2 && lab.has_key(3); }));
}

TEST_CASE("succession: the new authority invites, renews and revokes, and an earlier invitation is void") {
  SuccessionLab lab;
  const InvitationToken earlier = sim::invite(lab.world, "earlier", {0}, 4);
  lab.succeed();
  CHECK_FALSE(sim::enrol(lab.world, 1, earlier, "late", "late").has_value());
  const auto invited = sim::enrol(lab.world, 1, sim::invite(lab.world, "later", {0}, 4), "guest", "guest");
  REQUIRE(invited.has_value());
  lab.members.push_back(sim::start_invited(lab.world, invited.value_or(sim::InvitedNode{}), 1));
  CHECK(lab.gathers());

  sim::hand_out(lab.world, 1, sim::next_credential(lab.world, 2));
  CHECK(lab.within(30s, [&] { return lab.world.credential(2).credential.serial == Serial{3}; }));
  lab.world.restart(2);
  CHECK(lab.gathers());

  REQUIRE_FALSE(sim::revoke(lab.world, 3, 0).has_value());
  CHECK(lab.within(10s, [&] { return lab.world.all_see(MemberState::evicted, 3); }));
}

TEST_CASE("succession: a keymaster that returns late begins no second chain") {
  for (const std::size_t late : {0U, 1U}) {
    CAPTURE(late);
    SuccessionLab lab({.members = 5, .keymasters = 2});
    lab.world.crash(late);
    lab.world.crash(4);
    lab.succeed(2);
    lab.world.run_for(60s);
    lab.world.set_seeds(4, {late});  // a listed member that has no key either
    lab.world.start(late);
    lab.world.start(4);
    check_one_chain(lab);
  }
}

TEST_CASE("succession: a keymaster that is paused before it has a key begins no second chain") {
  SuccessionLab lab({.members = 3, .keymasters = 2});
  lab.sign();
  lab.give(1);
  lab.world.set_pause(1, true);
  lab.give(0);
  lab.world.run_for(40s);
  REQUIRE(lab.has_key(2));
  lab.world.set_pause(1, false);
  check_one_chain(lab);
}

TEST_CASE("succession: keymasters that start with the order begin one chain") {
  SuccessionLab lab({.members = 3, .keymasters = 3});
  lab.sign();
  for (const std::size_t i : lab.members) lab.world.crash(i);
  for (const std::size_t i : lab.members) {
    sim::place_order(lab.world, i, lab.world.order());
    lab.world.start(i);
  }
  check_one_chain(lab);
}

TEST_CASE("succession: the last claim of a forgotten member stays old, and the member can return") {
  for (const bool crashes : {false, true}) {
    CAPTURE(crashes);
    SuccessionLab lab;
    sim::World& world = lab.world;
    const ByteVector claim = to_vector(lab.parts(3).self->core->record);
    world.crash(3);
    REQUIRE(lab.within(60s, [&] { return world.all_see(MemberState::dead, 3); }));
    REQUIRE_FALSE(sim::bring(world, 1, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{"n3"}); }));
    world.run_for(12s);
    lab.sign(false);
    if (crashes) sim::fall_while_entering(world, 1, 2);
    lab.give(1);
    REQUIRE(lab.within(5s, [&] { return world.term_of(1) == 2 && world.is_running(1) != crashes; }));
    if (crashes) world.start(1);
    REQUIRE(lab.gathers(60s));
    const Bytes credential = world.order().find(world.id(3), world.ledger_entry(3).identity)->record;
    test::offer(world, 1, RumorKind::credential, to_vector(credential));
    test::offer(world, 1, RumorKind::core, claim);
    CHECK(world.state_of(3, 1) == MemberState::unknown);
    world.start(3);
    CHECK(lab.gathers(60s));
  }
}

TEST_CASE("succession: a waiting event is delivered only if the order lists its origin") {
  SuccessionLab lab;
  sim::World& world = lab.world;
  // Each origin skips a sequence, so its event waits for a predecessor.
  for (const sim::World::Index origin : {2U, 3U}) ++CoreAccess::impl(world.core(origin)).state.next_event.value;
  REQUIRE_FALSE(world.broadcast(2, "listed", "x"));
  REQUIRE_FALSE(world.broadcast(3, "unlisted", "x"));
  REQUIRE(lab.within(1s, [&] { return CoreAccess::impl(world.core(1)).events.order.size() == 2; }));
  REQUIRE(sim::begin_term(world, lab.root, lab.plan(true, {3})));
  lab.give(1);
  world.run_for(10s);
  std::vector<std::string> delivered;
  for (const sim::Recorded& r : world.events()) {
    if (r.node == 1 && r.event.kind == Event::Kind::user_event) delivered.push_back(r.delivery.topic);
  }
  CHECK(delivered == std::vector<std::string>{"listed"});
}

TEST_CASE("succession: events outlive a planned order that undoes their origin's renewal") {
  SuccessionLab lab;
  sim::World& world = lab.world;
  const SuccessionPtr order = sim::sign_succession(world, lab.root, sim::next_authority(world), lab.plan());
  world.crash(2);
  REQUIRE_FALSE(world.broadcast(3, "kept", "x"));
  REQUIRE_FALSE(sim::renew(world, 3));
  world.run_for(6s);
  world.crash(3);
  world.begin_term(sim::next_authority(world), order);
  lab.give(0);
  REQUIRE(lab.gathers());
  world.start(2);
  CHECK(lab.within(30s, [&] { return lab.has_told(2, Event::Kind::user_event); }));
}

TEST_CASE("succession: an order that undoes a renewal does not bring back a member that has died or left") {
  for (const std::string how : {"dead", "left", "forgotten"}) {
    CAPTURE(how);
    const MemberState gone = how == "left" ? MemberState::left : MemberState::dead;
    SuccessionLab lab;
    sim::World& world = lab.world;
    const ByteVector claim = to_vector(lab.parts(3).self->core->record);
    const SuccessionPtr order = sim::sign_succession(world, lab.root, sim::next_authority(world), lab.plan());
    REQUIRE_FALSE(sim::renew(world, 3));
    world.run_for(6s);
    gone == MemberState::left ? world.leave(3) : world.crash(3);
    REQUIRE(lab.within(60s, [&] { return world.all_see(gone, 3); }));
    if (world.is_running(3)) world.crash(3);
    if (how == "forgotten") {
      REQUIRE_FALSE(sim::bring(world, 1, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{"n3"}); }));
    }
    world.begin_term(sim::next_authority(world), order);
    lab.give(0);
    REQUIRE(lab.gathers());
    test::offer(world, 1, RumorKind::credential,
                to_vector(order->find(world.id(3), world.ledger_entry(3).identity)->record));
    test::offer(world, 1, RumorKind::core, claim);
    CHECK(world.state_of(3, 1) == MemberState::unknown);
    world.start(3);
    CHECK(lab.gathers(60s));
  }
}
