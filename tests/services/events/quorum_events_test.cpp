// Events that need several members' signatures: how many are enough, what does not add up, and who hears that it
// failed.
#include "services/access/signatory.h"
#include "services/events/commands.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;
using quorumor::sim::World;

namespace {

struct QuorumLab {
  World world{1};
  explicit QuorumLab(std::size_t n = 12) { form_cluster(world, n); }

  std::optional<BroadcastError> sign(std::size_t by, std::string_view name, std::string_view payload = "v2",
                                     std::chrono::milliseconds ttl = 60s) {
    std::optional<BroadcastError> out;
    world.act(by, [&](NodeCore& core) -> std::span<const Output> {
      const auto sent =
          core.call(world.now(), BroadcastEvent{name, make_payload(as_bytes(payload)), ttl, EventPolicy::corroborated});
      if (sent) return sent.value();
      out = sent.error();
      return {};
    });
    return out;
  }
  std::size_t told(std::string_view name) const {
    return static_cast<std::size_t>(std::count_if(world.events().begin(), world.events().end(), [&](const auto& r) {
      return r.event.kind == Event::Kind::user_event && r.delivery.topic == name;
    }));
  }
  std::size_t needed() { return world.peek(0).stats().quorum.threshold; }
  void shrink_to(std::size_t remaining) {
    for (std::size_t i = remaining; i < world.size(); ++i) world.leave(i);
    world.run_for(5s);
    for (std::size_t i = remaining; i < world.size(); ++i) world.crash(i);
  }
};

}  // namespace

TEST_CASE("quorum event: everybody gets it once, when enough members have signed the same") {
  QuorumLab lab;
  REQUIRE(lab.needed() == 2);
  std::size_t signers = 0;
  while (lab.told("deploy") == 0 && signers < 12) {
    REQUIRE_FALSE(lab.sign(signers++, "deploy"));
    lab.world.run_for(2s);
  }
  CHECK(signers >= 2);
  CHECK(signers < 12);
  while (signers < 12) REQUIRE_FALSE(lab.sign(signers++, "deploy"));
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == 12);
  for (const auto& r : lab.world.events()) {
    if (r.event.kind != Event::Kind::user_event) continue;
    CHECK(r.delivery.signers.size() >= 2);
    CHECK(std::is_sorted(r.delivery.signers.begin(), r.delivery.signers.end()));
    CHECK(as_text(r.delivery.payload) == "v2");
  }
  lab.world.run_for(70s);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 0);
}

TEST_CASE("quorum event: statements from both sides of a step back of the clock deliver it once") {
  QuorumLab lab;
  for (std::size_t i = 0; i < 12; i += 2) lab.world.set_wall_offset_now(i, -10min);
  lab.world.run_for(1s);
  for (std::size_t i = 0; i < 12; i += 2) REQUIRE_FALSE(lab.sign(i, "deploy"));
  // The step makes each signer take a new generation and catch up. Its events wait for both (event_sequencer.h).
  // The other half must sign within 5 s of the step, or its statements are too far ahead to count.
  REQUIRE(lab.world.run_until([&] { return lab.told("deploy") > 0; }, 3900ms));
  for (std::size_t i = 1; i < 12; i += 2) REQUIRE_FALSE(lab.sign(i, "deploy"));
  lab.world.run_for(10s);
  CHECK(lab.told("deploy") == 12);
}

TEST_CASE("quorum event: one member cannot cause it, however often it signs; it hears that nobody agreed") {
  QuorumLab lab;
  for (int i = 0; i < 10; ++i) REQUIRE_FALSE(lab.sign(3, "deploy", "v2", 10s));
  lab.world.run_for(9s);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 0);
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == 0);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 1);
  for (const auto& r : lab.world.events()) {
    if (r.event.kind != Event::Kind::undeliverable) continue;
    CHECK(r.node == 3);
    CHECK(r.event.reason ==
          "event deploy: of the members drawn for such events too few have signed it in time; 2 must");
  }
}

TEST_CASE("quorum event: a signer that restarts still hears that nobody agreed") {
  QuorumLab lab;
  REQUIRE_FALSE(lab.sign(3, "deploy", "v2", 20s));
  lab.world.run_for(3s);
  lab.world.restart(3);
  lab.world.run_for(25s);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 1);
}

TEST_CASE("quorum event: what differs in name or payload does not add up") {
  QuorumLab lab;
  for (std::size_t i = 0; i < 12; ++i) REQUIRE_FALSE(lab.sign(i, "deploy", "v" + std::to_string(i), 10s));
  lab.world.run_for(15s);
  CHECK(lab.told("deploy") == 0);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 12);
}

TEST_CASE("quorum event: signatures whose time is over do not count") {
  QuorumLab lab;
  for (std::size_t i = 0; i < 12; ++i) {
    REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 1s));
    lab.world.run_for(2s);
  }
  CHECK(lab.told("deploy") == 0);
}

TEST_CASE("quorum event: who restarts in between still gets it") {
  QuorumLab lab;
  REQUIRE_FALSE(lab.sign(0, "deploy"));
  lab.world.run_for(15s);  // its snapshot has the first signature
  lab.world.restart(5);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive() && lab.world.peek(5).stats().joined; }, 10s));
  lab.world.clear_events();
  for (std::size_t i = 1; i < 12; ++i) REQUIRE_FALSE(lab.sign(i, "deploy"));
  lab.world.run_for(10s);
  CHECK(lab.told("deploy") == 12);
}

TEST_CASE("quorum event: a second signature with a shorter time does not take back the first") {
  QuorumLab lab;
  for (std::size_t i = 0; i < 6; ++i) {
    REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 60s));
    REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 1s));
    if (lab.told("deploy") > 0) break;
    lab.world.run_for(3s);
  }
  for (std::size_t i = 6; i < 12; ++i) REQUIRE_FALSE(lab.sign(i, "deploy"));
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == 12);
}

TEST_CASE("quorum event: what was delivered is not again, whoever signs more of it and whatever floods beside it") {
  QuorumLab lab;
  for (std::size_t i = 0; i < 6; ++i) REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 10min));
  for (std::size_t i = 6; i < 9; ++i) REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 10min));
  lab.world.run_for(5s);
  REQUIRE(lab.told("deploy") == 12);
  for (std::size_t i = 0; i < 4; ++i) {
    for (int junk = 0; junk < 45; ++junk)
      REQUIRE_FALSE(lab.sign(i, "junk", std::to_string(junk * 4 + static_cast<int>(i))));
  }
  lab.world.run_for(20s);
  for (std::size_t i = 4; i < 12; ++i) REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 10min));
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == 12);
}

TEST_CASE("quorum event: in a large cluster those count that are drawn, however many others sign before them") {
  QuorumLab lab(40);
  REQUIRE(lab.needed() > 2);
  for (std::size_t i = 0; i < 40; ++i) REQUIRE_FALSE(lab.sign(i, "deploy"));
  lab.world.run_for(10s);
  CHECK(lab.told("deploy") == 40);
  for (const auto& r : lab.world.events()) {
    if (r.event.kind != Event::Kind::user_event) continue;
    CHECK(r.delivery.signers.size() < 32);
    CHECK(signatures_of(r.delivery)->needed <= lab.needed());  // a queued run does not depend on the other signers
  }
}

TEST_CASE("quorum event: one signature for a moment does not have late signers deliver it twice") {
  QuorumLab lab(4);  // all are drawn
  REQUIRE_FALSE(lab.sign(0, "flush", "all", 2s));
  for (std::size_t i = 1; i < 4; ++i) {
    REQUIRE_FALSE(lab.sign(i, "flush", "all"));
    lab.world.run_for(5s);
    CHECK(lab.told("flush") == 4);
  }
}

TEST_CASE("quorum event: whoever signed in vain hears so when that signature ends, whatever others have signed") {
  QuorumLab lab;
  std::size_t drawn = 0;  // its word alone is not enough
  REQUIRE_FALSE(lab.sign(drawn, "deploy", "v9", 1h));
  REQUIRE_FALSE(lab.sign(drawn, "deploy", "v8", 10s));
  lab.world.run_for(15s);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 1);
}

TEST_CASE("quorum event: a newcomer counts the statements of its first sync") {
  QuorumLab lab(5);
  REQUIRE_FALSE(lab.sign(1, "deploy", "v2", 10min));
  lab.world.run_for(70s);
  lab.world.start(lab.world.add(spec("late", {0})));
  lab.world.run_for(10s);
  REQUIRE_FALSE(lab.sign(2, "deploy", "v2", 10min));
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == 6);
  lab.world.start(lab.world.add(spec("later", {0})));  // all statements come before it may judge
  lab.world.run_for(10s);
  CHECK(lab.told("deploy") == 7);
}

TEST_CASE("quorum event: an eclipsed newcomer waits until it has heard enough members, and says why") {
  QuorumLab lab(1);
  const auto late = lab.world.add(spec("late", {0}));
  lab.world.start(late);
  lab.world.act(late, [&](NodeCore& core) { return core.tell_members(lab.world.now(), 16, lab.world.wall_of(late)); });
  lab.world.run_for(5s);
  REQUIRE(lab.world.peek(late).stats().quorum.threshold == 1);
  REQUIRE_FALSE(lab.sign(0, "evil", "", 10min));
  REQUIRE_FALSE(lab.sign(0, "deploy", "", 10min));
  REQUIRE_FALSE(lab.sign(late, "deploy", "", 10min));
  REQUIRE_FALSE(lab.sign(late, "brief", "", 2s));
  lab.world.run_for(10s);
  const auto at_late = [&](Event::Kind kind) {
    std::string out;
    for (const auto& r : lab.world.events()) {
      if (r.node == late && r.event.kind == kind) out += r.delivery.topic + r.event.reason;
    }
    return out;
  };
  CHECK(at_late(Event::Kind::user_event).empty());
  CHECK(at_late(Event::Kind::undeliverable).find("cannot act on a quorum") != std::string::npos);
  for (int i = 0; i < 3; ++i) lab.world.start(lab.world.add(spec("more" + std::to_string(i), {0})));
  lab.world.run_for(20s);
  CHECK(at_late(Event::Kind::user_event) == "deploy");
}

TEST_CASE("quorum event: a member that signs it first and then hundreds of others does not prevent it") {
  QuorumLab lab(7);  // all are drawn
  REQUIRE(lab.needed() == 2);
  REQUIRE_FALSE(lab.sign(1, "deploy", "v2", 10min));
  lab.world.run_for(1s);
  for (int junk = 0; junk < 300; ++junk) {
    REQUIRE_FALSE(lab.sign(1, "junk", std::to_string(junk), 10min));
    lab.world.run_for(200ms);
  }
  REQUIRE_FALSE(lab.sign(2, "deploy", "v2", 10min));
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == 7);
  lab.world.run_for(11min);
  CHECK(CoreAccess::impl(lab.world.peek(3)).quorum_events.statements() == 0);
}

TEST_CASE("quorum event: a statement counts after its signer's restart, and a restart does not repeat the event") {
  QuorumLab lab(5);
  REQUIRE_FALSE(lab.sign(1, "deploy", "v2", 10min));
  lab.world.run_for(3s);
  lab.world.restart(1);
  lab.world.run_for(10s);
  REQUIRE_FALSE(lab.sign(2, "deploy", "v2", 10min));
  lab.world.run_for(3s);
  CHECK(lab.told("deploy") == 5);
  lab.world.crash(0);
  for (const std::size_t late : {3U, 4U}) REQUIRE_FALSE(lab.sign(late, "deploy", "v2", 10min));
  lab.world.start(0);
  lab.world.run_for(20s);
  CHECK(lab.told("deploy") == 5);
}

TEST_CASE("quorum event: a restart with a clock that is far ahead does not repeat the event") {
  QuorumLab lab(5);
  for (const std::size_t i : {1U, 2U}) REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 10min));
  lab.world.run_for(3s);
  REQUIRE(lab.told("deploy") == 5);
  lab.world.crash(0);
  lab.world.set_wall_offset(0, 5h);
  lab.world.start(0);
  lab.world.set_wall_offset_now(0, 0s);
  lab.world.run_for(10s);
  for (const std::size_t late : {3U, 4U}) REQUIRE_FALSE(lab.sign(late, "deploy", "v2", 10min));
  lab.world.run_for(20s);
  CHECK(lab.told("deploy") == 5);
}

TEST_CASE("quorum event: leaves that lower the quorum do not deliver what too few have signed") {
  struct Shrink {
    std::size_t members, signers, remaining;
  };
  for (const Shrink& shrink : {Shrink{5, 1, 3}, Shrink{17, 3, 4}}) {
    const std::size_t members = shrink.members, signers = shrink.signers;
    CAPTURE(members);
    QuorumLab lab(members);
    REQUIRE(lab.needed() == signers + 1);
    for (std::size_t i = 0; i < signers; ++i) REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 10min));
    lab.world.run_for(5s);
    lab.shrink_to(shrink.remaining);
    REQUIRE(lab.world.run_until([&] { return lab.needed() <= signers; }, 3min));
    lab.world.run_for(15s);
    CHECK(lab.told("deploy") == 0);

    lab.world.clear_events();
    for (const std::size_t i : {0U, 1U}) {  // a restart forgets the former quorum
      lab.world.restart(i);
      lab.world.run_for(20s);
    }
    CHECK(lab.told("deploy") == 0);

    lab.world.clear_events();
    for (std::size_t i = 0; i < std::max<std::size_t>(lab.needed(), 2); ++i) REQUIRE_FALSE(lab.sign(i, "deploy"));
    lab.world.run_for(5s);
    CHECK(lab.told("deploy") == shrink.remaining);  // new statements need only the new quorum
  }
}

TEST_CASE("quorum event: a newcomer does not act on one signature from a time when the cluster was larger") {
  QuorumLab lab(5);
  REQUIRE_FALSE(lab.sign(0, "deploy", "v2", 10min));
  lab.world.run_for(5s);
  lab.shrink_to(2);
  REQUIRE(lab.world.run_until([&] { return lab.needed() == 1; }, 3min));
  lab.world.run_for(15s);
  lab.world.clear_events();
  const auto late = lab.world.add(spec("late", {0}));
  lab.world.start(late);
  lab.world.run_for(20s);
  for (const std::size_t i : {0U, 1U}) REQUIRE_FALSE(lab.sign(i, "fresh"));  // the newcomer can act on a quorum
  lab.world.run_for(5s);
  REQUIRE(lab.told("fresh") == 3);
  CHECK(CoreAccess::impl(lab.world.peek(late)).quorum_events.statements() == 1);
  lab.world.restart(late);
  lab.world.run_for(20s);
  CHECK(lab.told("deploy") == 0);
}

TEST_CASE("quorum event: in a small cluster two signatures are needed, and reach a member that was down") {
  for (const std::size_t members : {2U, 3U}) {
    CAPTURE(members);
    QuorumLab lab(members);
    lab.world.run_for(15s);
    for (std::size_t i = 0; i < members; ++i) REQUIRE_FALSE(lab.sign(i, "alone", std::to_string(i), 10s));
    if (members == 3) lab.world.crash(2);
    for (const std::size_t i : {0U, 1U}) REQUIRE_FALSE(lab.sign(i, "deploy", "v2", 10min));
    lab.world.run_for(30s);
    if (members == 3) lab.world.start(2);
    lab.world.run_for(20s);
    CHECK(lab.told("alone") == 0);
    CHECK(lab.told("deploy") == members);
  }
}

TEST_CASE("quorum event: one signature is enough once the others have left, but not while they are dead") {
  QuorumLab lab(2);
  lab.world.run_for(15s);
  bool has_left = false;
  SUBCASE("dead") { lab.world.crash(1); }
  SUBCASE("left") {
    REQUIRE_FALSE(lab.sign(1, "parting", "v2", 10min));
    lab.world.run_for(2s);
    lab.shrink_to(1);
    has_left = true;
  }
  lab.world.run_for(3min);
  REQUIRE_FALSE(lab.sign(0, "deploy"));
  lab.world.run_for(5s);
  CHECK(lab.told("deploy") == (has_left ? 1 : 0));
  CHECK(lab.told("parting") == 0);
}
