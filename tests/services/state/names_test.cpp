// Several members under one name (membership/parts/names.h): lookups, state, notices, messages and queries must mean
// the same member at every node.
#include "membership/parts/names.h"
#include "membership/state/forget_member.h"
#include "node/core/explanation.h"
#include "services/events/commands.h"
#include "services/messages/operations.h"
#include "services/renewal/commands.h"
#include "services/state/operations.h"
#include "sim/world/invitations.h"
#include "state_lab.h"

#include <algorithm>
#include <string>
#include <vector>

using namespace quorumor;

namespace {

using Words = std::vector<std::string>;

// Node 0 is the keymaster. Each member called "web" publishes its own value under the key "backend".
struct NameLab : test::StateLab {
  InvitationToken token;
  std::uint16_t admissions = 0;

  NameLab() : StateLab(4), token(sim::invite(world, "names", {0}, 16)) {}

  Index publish(Index node, const std::string& value) {
    REQUIRE(within(10s, [&] { return parts(node).joined; }));
    set(node, "backend", value);
    world.run_for(10s);
    return node;
  }
  // The keymaster signs without asking whether the name is free.
  Index invited(const std::string& value) {
    const auto node = sim::forge_admission(world, 0, token, value, "web", admissions++);
    return publish(sim::start_invited(world, node, 0), value);
  }
  Index admitted(const std::string& value, Words roles = {}) {
    sim::NodeSpec spec = test::spec("web", {0});
    spec.roles = std::move(roles);
    spec.not_before = std::chrono::floor<std::chrono::seconds>(world.wall_of(0));
    const Index node = world.add(spec);
    world.start(node);
    return publish(node, value);
  }
  Index join_late() {
    const Index node = add();
    world.run_for(10s);
    return node;
  }
  void leave(Index node) {
    world.leave(node);
    REQUIRE(within(10s, [&] { return world.all_see(MemberState::left, node); }));
    if (world.is_running(node)) world.crash(node);
  }
  void crash(Index node) {
    world.crash(node);
    REQUIRE(within(60s, [&] { return world.all_see(MemberState::dead, node); }));
  }
  void forget(Index reader, Index node) {
    const std::string id = to_hex(world.id(node));
    REQUIRE_FALSE(sim::bring(world, reader, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{id}); }));
  }

  Words listed(Index reader) const {
    Words out;
    for (const StateView& view : world.peek(reader).read(ReadStates{"web", "backend"}))
      out.push_back(*view.values.at("backend"));
    std::sort(out.begin(), out.end());
    return out;
  }
  // What a handler gets under the name: each value, and "-" for a deletion.
  Words changes(Index reader) const {
    Words out;
    for (const sim::Recorded& r : world.events()) {
      if (r.node != reader || r.event.name != "web") continue;
      if (r.event.kind != kStateNotice) continue;
      for (const StateChange& change : r.delivery.details<StateChangeList>())
        out.push_back(change.value ? *change.value : "-");
    }
    return out;
  }
  // The kinds of all events about `node` that have this name, except for the arrival of its address.
  Words reported(Index reader, Index node, const std::string& name = "web") const {
    Words out;
    for (const sim::Recorded& r : world.events()) {
      const bool is_about_it = r.node == reader && r.event.id == world.id(node) && r.event.name == name;
      if (is_about_it && r.event.kind != Event::Kind::member_updated) out.emplace_back(event_name(r.event.kind));
    }
    return out;
  }
  void check_holder(Index holder, const Words& values) {
    for (Index reader = 0; reader < world.size(); ++reader) {
      if (!world.is_running(reader)) continue;
      CAPTURE(reader);
      const auto why = world.peek(reader).explain(world.now(), "web");
      CHECK((why && why->id == world.id(holder)));
      CHECK(listed(reader) == values);
      for (const Member* const m : parts(reader).table.all()) {
        const bool is_namesake = m->credential->credential.name == "web" && m->id() != world.id(holder);
        CHECK(is_superseded(parts(reader), *m) == is_namesake);
      }
    }
  }
  // The nodes that get a message and a query for the name.
  std::vector<Index> reached() {
    world.clear_events();
    REQUIRE_FALSE(sim::bring(world, 1, [&](NodeCore& core) {
      return core.call(world.now(), DirectMessage{"web", "hello"});
    }));
    Question question;
    question.name = "load";
    question.timeout = 2s;
    question.of.names = {"web"};
    REQUIRE_FALSE(sim::bring(world, 1, [&](NodeCore& core) { return core.call(world.now(), AskQuery{question}); }));
    world.run_for(3s);
    std::vector<Index> out;
    for (const sim::Recorded& r : world.events()) {
      if (r.event.kind == kMessageNotice || r.event.kind == Event::Kind::query) out.push_back(r.node);
    }
    return out;
  }
  // Node 1 asks all members, and each running one acknowledges. Returns the end of the query.
  QueryNews ask_all(std::chrono::milliseconds timeout) {
    world.set_listener([this](const sim::Recorded& r) {
      if (r.event.kind != Event::Kind::query) return;
      world.call_at(world.now(), [this, r] {
        const AnswerQuery answer{r.delivery, AnswerStatus::received, {}};
        world.act(r.node, [&](NodeCore& core) { return core.call(world.now(), answer); });
      });
    });
    QueryNews last;
    const auto meddler = world.add_meddler(1, [&](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        if (const auto* const news = result_in<QueryNews>(output)) last = *news;
      }
      return outputs;
    });
    Question question;
    question.name = "load";
    question.timeout = timeout;
    REQUIRE_FALSE(sim::bring(world, 1, [&](NodeCore& core) { return core.call(world.now(), AskQuery{question}); }));
    CHECK(world.run_until([&] { return last.is_over; }, timeout + 1s));
    world.remove_meddler(1, meddler);
    return last;
  }
};

}  // namespace

TEST_CASE("names: a query waits for a replaced machine only until that has failed") {
  NameLab lab;
  const auto former = lab.admitted("first");
  const auto heir = lab.admitted("second");
  CHECK(lab.ask_all(2s).asked == 6);
  SUBCASE("it fails during the query") {
    lab.world.crash(former);
    const Instant began = lab.world.now();
    const QueryNews end = lab.ask_all(60s);
    CHECK(end.asked == 5);
    CHECK(end.missing.empty());
    CHECK(lab.world.now() - began < 15s);
  }
  SUBCASE("it has failed, and is not dead yet") {
    lab.world.set_early_failure(true);
    lab.world.restart(1);
    lab.world.run_for(10s);
    lab.world.crash(former, sim::Ending::process);
    const Member& member = *lab.parts(1).table.find(lab.world.id(former));
    REQUIRE(lab.world.run_until([&] { return member.is_failed(); }, 30s));
    REQUIRE(member.counts());
    const Instant began = lab.world.now();
    CHECK(lab.ask_all(2s).missing.empty());
    CHECK(lab.world.now() - began < 100ms);
  }
  SUBCASE("a holder that loses its name during the query is missing") {
    lab.world.crash(heir);
    CHECK(lab.ask_all(30s).missing == Words{to_hex(lab.world.id(heir))});
  }
}

TEST_CASE("names: the heir supersedes the former holder once, at members, late joiners and restarted members") {
  NameLab lab;
  const auto former = lab.invited("first");
  SUBCASE("it left") { lab.leave(former); }
  SUBCASE("it crashed") { lab.crash(former); }
  const auto heir = lab.invited("second");
  CHECK(lab.changes(1) == Words{"first", "-", "second"});
  CHECK(lab.reported(1, heir) == Words{"alive", "state"});

  lab.world.clear_events();
  lab.world.restart(2);
  const auto late = lab.join_late();
  lab.check_holder(heir, {"second"});
  CHECK(lab.changes(late) == Words{"second"});
  CHECK(lab.changes(2) == Words{"second"});
  CHECK(lab.reached() == std::vector{heir, heir});

  lab.forget(1, former);
  CHECK(lab.reported(1, former).empty());
  CHECK(lab.reported(1, former, to_hex(lab.world.id(former))) == Words{"forgotten"});
  lab.check_holder(heir, {"second"});
}

TEST_CASE("names: a former holder that comes back stays superseded, also at late joiners and restarted members") {
  NameLab lab;
  const auto former = lab.invited("first");
  lab.crash(former);
  const auto heir = lab.invited("second");
  lab.world.start(former);
  lab.join_late();
  lab.world.restart(2);
  lab.world.run_for(10s);
  lab.check_holder(heir, {"second"});
  CHECK(lab.changes(1) == Words{"first", "-", "second"});
}

TEST_CASE("names: an earlier admission that joins late does not get the name of a member that answers") {
  NameLab lab;
  const auto early = sim::forge_admission(lab.world, 0, lab.token, "early", "web", lab.admissions++);
  lab.world.run_for(30s);
  const auto honest = lab.invited("honest");
  lab.publish(sim::start_invited(lab.world, early, 0), "early");
  lab.join_late();
  lab.check_holder(honest, {"honest"});
  CHECK(lab.changes(1) == Words{"honest"});
}

TEST_CASE("names: of two invited members that answer, the later admission holds the name at all nodes") {
  NameLab lab;
  const auto former = lab.invited("first");
  lab.world.set_pause(former, true);
  lab.world.set_pause(2, true);
  const auto heir = lab.invited("second");
  lab.world.set_pause(former, false);
  lab.world.set_pause(2, false);
  lab.world.run_for(30s);
  lab.check_holder(heir, {"second"});
  CHECK(lab.changes(2) == Words{"first", "-", "second"});
}

TEST_CASE("names: the name does not fall back to the former holder when the heir is gone") {
  NameLab lab;
  const auto former = lab.invited("first");
  lab.crash(former);
  const auto heir = lab.invited("second");
  lab.world.clear_events();
  lab.leave(heir);
  lab.check_holder(heir, {"second"});
  const auto late = lab.join_late();
  CHECK(std::ranges::count(lab.changes(late), "first") == 0);

  lab.forget(1, heir);
  CHECK(lab.changes(1) == Words{"-"});
  CHECK(lab.reported(1, former).empty());
  CHECK_FALSE(lab.world.peek(1).explain(lab.world.now(), "web").has_value());
}

TEST_CASE("names: an invited liar does not get the name of a member that the authority admitted and that answers") {
  NameLab lab;
  const auto honest = lab.admitted("honest");
  const auto liar = lab.invited("liar");
  lab.world.restart(2);
  const auto late = lab.join_late();
  REQUIRE_FALSE(lab.world.broadcast(liar, "deploy", "v1").has_value());
  lab.world.run_for(2s);
  lab.check_holder(honest, {"honest"});
  for (const NameLab::Index reader : {NameLab::Index{1}, NameLab::Index{2}, late}) {
    CHECK(std::ranges::count(lab.changes(reader), "liar") == 0);
  }
  CHECK(lab.reported(1, liar).empty());
  CHECK(lab.reported(1, liar, to_hex(lab.world.id(liar))) == Words{"alive", event_name(Event::Kind::user_event)});
  CHECK(lab.reached() == std::vector{honest, honest});
}

TEST_CASE("names: an invited liar does not get the name of a member with a role, even a dead one") {
  NameLab lab;
  const auto honest = lab.admitted("honest", {"database"});
  lab.crash(honest);
  const auto liar = lab.invited("liar");
  lab.join_late();
  lab.check_holder(honest, {"honest"});
  CHECK(lab.reported(1, liar).empty());
}

TEST_CASE("names: the authority's newest credential takes the name of a member that answers") {
  NameLab lab;
  SUBCASE("an invited member") { lab.invited("first"); }
  SUBCASE("a member with a role") { lab.admitted("first", {"database"}); }
  const auto heir = lab.admitted("second");
  lab.join_late();
  lab.check_holder(heir, {"second"});
  CHECK(lab.changes(1) == Words{"first", "-", "second"});
}

TEST_CASE("names: a credential with another name moves the member to that name") {
  NameLab lab;
  const auto former = lab.invited("first");
  const auto heir = lab.admitted("second");
  Credential renamed = lab.world.credential(heir).credential;
  renamed.name = "db";
  renamed.serial = Serial{renamed.serial.value + 1};
  const SignedCredential issued = issue_credential(lab.world.authority(), lab.world.cluster(), renamed);
  REQUIRE_FALSE(
      sim::bring(lab.world, heir, [&](NodeCore& core) { return core.call(lab.world.now(), RenewCredential{issued}); }));
  lab.world.run_for(5s);
  lab.check_holder(former, {"first"});
  for (const NameLab::Index reader : {NameLab::Index{1}, heir}) {
    CHECK(holder_of(lab.parts(reader), "db") == lab.parts(reader).table.find(lab.world.id(heir)));
  }
}

TEST_CASE("names: under a shared secret two members that answer both hold the name, until one is gone") {
  NameLab lab;
  lab.world.set_shared_secret(true);
  const auto older = lab.admitted("first");
  const auto newer = lab.admitted("second");
  CHECK(lab.listed(1) == Words{"first", "second"});
  CHECK(sim::bring(lab.world, 1, [&](NodeCore& core) {
    return core.call(lab.world.now(), DirectMessage{"web", "hello"});
  }));

  lab.world.clear_events();
  lab.crash(newer);
  lab.check_holder(older, {"first"});
  lab.forget(1, newer);
  CHECK(lab.changes(1) == Words{"first"});
  const Words last = lab.reported(1, newer);
  CHECK(std::ranges::count(last, "suspect") == std::ssize(last));
}
