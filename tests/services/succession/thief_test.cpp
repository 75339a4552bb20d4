// A thief of the authority's key, before and after the root's order.
#include "succession_lab.h"

#include "services/state/operations.h"
#include "services/views/chain/view_order.h"
#include "sim/world/authority_thief.h"

using namespace quorumor;
using quorumor::sim::Misdeed;

namespace {

// Each member has one key of state, and has sent one event.
struct TheftLab : test::SuccessionLab {
  sim::AuthorityThief thief{world};

  TheftLab(const test::TermShape& given, std::size_t thieves) : SuccessionLab(given) {
    for (const Index i : members) {
      const ChangeState change{{StateChange{"owner", make_payload(world.spec(i).name)}}};
      REQUIRE_FALSE(sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), change); }).has_value());
      REQUIRE_FALSE(world.broadcast(i, world.spec(i).name, "x", 1h).has_value());
    }
    for (std::size_t n = 0; n < thieves; ++n) world.start(thief.admit({0}));
    REQUIRE(within(20s, [this] { return thief.has_joined() && world.all_alive(); }));
    world.run_for(3s);
  }

  void harm(Index victim, Misdeed misdeed) {
    thief.harm(victim, misdeed);
    world.run_for(1s);
  }

  // An agent exits when it is stopped.
  void restart_stopped() {
    for (const Index i : members) {
      if (world.is_running(i) && parts(i).silent) world.restart(i);
    }
  }

  void recover(Index by) {
    sign(false);
    restart_stopped();
    give(by);
    thief.press();
  }

  bool has_all_states() const {
    return all_running([this](Index reader) {
      return all_running([&](Index owner) {
        const auto states = world.peek(reader).read(ReadStates{world.spec(owner).name, ""});
        if (states.size() != 1 || states.front().id != world.id(owner)) return false;
        const auto value = states.front().values.find("owner");
        return value != states.front().values.end() && *value->second == world.spec(owner).name;
      });
    });
  }

  std::size_t deliveries(Index reader, const std::string& name) const {
    return static_cast<std::size_t>(std::ranges::count_if(world.events(), [&](const sim::Recorded& r) {
      return r.node == reader && r.event.kind == Event::Kind::user_event && r.delivery.topic == name;
    }));
  }

  void check_recovered() {
    CHECK(within(30s, [this] { return has_all_states(); }));
    world.run_for(20s);
    CHECK(is_together());
    for (const Index i : members) {
      CAPTURE(i);
      CHECK(sim::find_thief_gain(world, thief.machines(), i).value_or("") == "");
      CHECK(world.peek(i).credential().name == world.spec(i).name);
      CHECK(parts(i).table.size() == members.size());
      CHECK(world.peek(i).verdicts().revocations() + world.peek(i).verdicts().force_leaves() == 0);
    }
    CHECK(thief.lists_denied() > 0);
    CHECK(thief.lists_obtained() == 0);
  }
};

}  // namespace

TEST_CASE("thief: one order brings twelve members together, and shuts the thief out") {
  TheftLab lab({.members = 12, .keymasters = 2, .hidden = 2, .has_views = true}, 6);
  lab.world.crash(9);
  lab.thief.endorse_own_key();
  REQUIRE(lab.thief.rotate());
  CHECK(lab.thief.begin_highest_era() == kErasOfTerm);
  lab.world.run_for(3s);
  lab.harm(1, Misdeed::revoke);
  lab.harm(2, Misdeed::revoke);
  lab.harm(10, Misdeed::revoke);
  lab.harm(3, Misdeed::raise_serial);
  lab.harm(4, Misdeed::replace_key);
  lab.harm(5, Misdeed::rename);
  lab.harm(7, Misdeed::force_leave);
  lab.harm(8, Misdeed::raise_generation);
  // Until the order, the thief rules.
  CHECK(lab.world.state_of(1, 0) == MemberState::evicted);
  CHECK(lab.world.state_of(7, 0) == MemberState::left);
  CHECK(lab.view(0)->number.era == kErasOfTerm);
  CHECK(lab.world.peek(0).ring().newest_with_key()->announcement.announcement.signer == lab.world.id(12));
  CHECK(sim::find_thief_gain(lab.world, lab.thief.machines(), 0).has_value());
  for (const std::size_t i : lab.members) lab.thief.harm(i, Misdeed::stop);
  lab.world.run_for(1s);
  CHECK(lab.parts(0).silent);

  lab.recover(6);
  CHECK(lab.gathers(30s));
  lab.world.start(9);
  CHECK(lab.gathers(30s));
  lab.check_recovered();
  CHECK(lab.view(9)->number.era == kErasOfTerm + 1);
}

TEST_CASE("thief: the order undoes each misdeed against a keymaster or another member") {
  for (const Misdeed misdeed : {Misdeed::revoke, Misdeed::stop, Misdeed::raise_serial, Misdeed::replace_key,
                                Misdeed::rename, Misdeed::force_leave, Misdeed::raise_generation}) {
    for (const std::size_t victim : {0U, 2U}) {
      CAPTURE(static_cast<int>(misdeed));
      CAPTURE(victim);
      TheftLab lab({}, 1);
      lab.harm(victim, misdeed);
      lab.world.run_for(5s);
      lab.recover(1);
      CHECK(lab.gathers());
      CHECK_FALSE(lab.world.broadcast(victim, "after", "x").has_value());
      lab.check_recovered();
      for (const std::size_t reader : lab.members) {
        CHECK(lab.deliveries(reader, "after") == 1);
        CHECK(lab.deliveries(reader, lab.world.spec(victim).name) == 1);
      }
    }
  }
}

TEST_CASE("thief: a stopped node asks at its start, ends if it asks in vain, and finds a later order") {
  for (const Misdeed misdeed : {Misdeed::revoke, Misdeed::stop}) {
    CAPTURE(static_cast<int>(misdeed));
    TheftLab lab({}, 1);
    lab.harm(2, misdeed);
    REQUIRE(lab.parts(2).silent);
    lab.world.clear_events();
    lab.world.restart(2);
    lab.world.run_for(25s);
    CHECK(lab.world.peek(2).asks_for_term());
    CHECK_FALSE(lab.has_told(2, Event::Kind::revoked));
    lab.world.run_for(10s);
    // The agent exits on that notice, or on the feature that it lacks.
    CHECK_FALSE(lab.world.peek(2).asks_for_term());
    CHECK(lab.parts(2).silent);
    CHECK(lab.has_told(2, Event::Kind::revoked) == (misdeed == Misdeed::revoke));

    lab.world.crash(2);
    lab.recover(1);
    REQUIRE(lab.gathers());
    lab.world.run_for(40s);  // no member dials it with the order any more
    lab.world.start(2);
    CHECK(lab.gathers(10s));
    lab.check_recovered();
  }
}

TEST_CASE("thief: without a root, it takes the last era") {
  TheftLab lab({.has_views = true, .has_root = false}, 1);
  CHECK(lab.thief.begin_highest_era() == kEraMax);
}
