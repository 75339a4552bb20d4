// [[allow]] rules in a simulated cluster.
#include "services/access/access.h"

#include "node/core/impl.h"
#include "services/renewal/commands.h"
#include "services/state/operations.h"
#include "sim/world/authority.h"
#include "sim/world/succession.h"
#include "support/labs/support.h"

#include <map>
#include <random>
#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct AccessLab {
  using Index = sim::World::Index;
  using Names = std::vector<std::string>;
  static constexpr Index kKeymaster = 0, kRuled = 1, kRunner = 2, kOps1 = 3, kOps2 = 4, kOps3 = 5, kSize = 6;

  explicit AccessLab(const std::vector<AllowText>& texts, std::uint64_t seed = 72)
      : world(seed), rules(AllowRules::parse(texts).value()) {
    world.set_edit_options([this](Index node, CoreOptions& options) {
      if (node == kRuled) options.allow_rules = rules;
    });
    world.add(spec("k1"));
    for (const char* const name : {"ruled", "runner-1", "ops-1", "ops-2", "ops-3"}) {
      sim::NodeSpec one = spec(name, {kKeymaster});
      if (one.name.starts_with("ops")) one.roles = {"ops"};
      world.add(one);
    }
    world.start(kKeymaster, true);
    world.run_for(100ms);
    for (Index i = 1; i < kSize; ++i) world.start(i);
    REQUIRE(world.run_until([this] { return world.all_alive(); }, 30s));
    world.run_for(30s);
  }

  void change_rules(const std::vector<AllowText>& texts) {
    rules = AllowRules::parse(texts).value();
    world.act(kRuled, [&](NodeCore& core) { return core.call(world.now(), SetAllowRules{rules}); });
  }
  void send(Index from, const std::string& name, const std::string& payload = "v1", bool needs_quorum = false) {
    REQUIRE(!world.broadcast(from, name, payload, 5min, needs_quorum));
    world.run_for(4s);
  }
  void restart() {
    world.run_for(60s);  // the record of deliveries reaches the disk
    world.restart(kRuled);
    world.run_for(20s);
  }
  // Only the ruled node needs to hear of it: a thief would ignore it.
  void take_roles(Index node) { renew(node, {}, kRuled); }
  void renew(Index node, const Names& roles, Index at) {
    Credential credential = world.credential(node).credential;
    ++credential.serial.value;
    credential.roles = roles;
    const SignedCredential issued = issue_credential(world.authority(), world.cluster(), credential);
    const ByteVector record = join_record(issued.content, issued.signature);
    const std::vector<Bytes> records{record};
    world.act(at, [&](NodeCore& core) { return core.call(world.now(), TakeRenewals{records}); });
  }
  // The event waits at its readers for a sequence that never comes.
  void send_after_gap(Index from, const std::string& name) {
    ++CoreAccess::impl(world.core(from)).state.next_event.value;
    REQUIRE(!world.broadcast(from, name, ""));
    REQUIRE(world.run_until([this] { return CoreAccess::impl(world.peek(kRuled)).events.order.size() == 1; }, 1s));
  }
  const Access& access() const { return world.peek(kRuled).services().get<Access>(); }
  // The senders of the delivered events that a queue would keep now. `is_stored`: as release 0.5 stored them.
  Names kept(bool is_stored = false) const {
    Names out;
    for (Delivery& event : heard(kRuled)) {
      if (is_stored) event.detail = std::monostate{};
      access().rights.infer_signatures(event);
      if (access().review(event)) out.push_back(event.name);
    }
    return out;
  }
  void publish(Index node) {
    const ChangeState change{
        {{"service/web", make_payload(std::string("80"))}, {"note", make_payload(std::string("x"))}}};
    world.act(node, [&](NodeCore& core) { return core.call(world.now(), change).value(); });
    world.act(node, [&](NodeCore& core) { return core.call(world.now(), SetChecks{{{"web", true}}}).value(); });
    world.run_for(5s);
  }

  std::vector<Delivery> heard(Index node, Event::Kind kind = Event::Kind::user_event) const {
    std::vector<Delivery> out;
    for (const sim::Recorded& r : world.events()) {
      if (r.node == node && r.event.kind == kind) out.push_back(r.delivery);
    }
    return out;
  }
  // The ruled node's state and checks. Its notices must add up to what it answers.
  std::set<std::string> shown() const {
    std::set<std::string> read, told;
    for (const StateView& view : world.peek(kRuled).read(ReadStates{})) {
      for (const auto& value : view.values) read.insert(view.member + " " + value.first);
    }
    for (Index i = 0; i < kSize; ++i) {
      if (!world.peek(kRuled).read(ReadChecks{world.id(i)}).empty()) read.insert(world.spec(i).name + " check");
    }
    const auto note = [&told](const std::string& line, bool is_set) {
      is_set ? void(told.insert(line)) : void(told.erase(line));
    };
    for (const Delivery& event : heard(kRuled, kStateNotice)) {
      for (const StateChange& c : event.details<StateChangeList>()) note(event.name + " " + c.key, c.value != nullptr);
    }
    for (const Delivery& event : heard(kRuled, kChecksNotice))
      note(event.name + " check", !event.details<CheckResults>().empty());
    CHECK(read == told);
    return read;
  }

  sim::World world;
  AllowRules rules;
};

}  // namespace

TEST_CASE("access: a rule keeps an event from one node, which names the sender and the rule") {
  AccessLab lab({{{"user:deploy"}, {"role:ops"}}});
  lab.send(AccessLab::kRunner, "deploy");
  lab.send(AccessLab::kOps1, "deploy");
  const auto heard = lab.heard(AccessLab::kRuled);
  REQUIRE(heard.size() == 1);
  CHECK(heard[0].senders == std::vector<Principal>{{"", "ops-1", "", {"ops"}}});
  CHECK(lab.heard(AccessLab::kKeymaster).size() == 2);
  REQUIRE(lab.heard(AccessLab::kRuled, kRefusedNotice).size() == 1);
  const auto is_refusal = [](const sim::Recorded& r) { return r.event.kind == kRefusedNotice; };
  CHECK(std::ranges::find_if(lab.world.events(), is_refusal)->event.reason ==
        "[[allow]] rule 1 refuses user:deploy of runner-1");

  for (int i = 0; i < 40; ++i) REQUIRE(!lab.world.broadcast(AccessLab::kRunner, "deploy", ""));
  lab.world.run_for(4s);
  CHECK(lab.heard(AccessLab::kRuled, kRefusedNotice).size() <= 1 + Access::kNotices.burst());
}

TEST_CASE("access: a renewal takes a role from a member that never hears of it") {
  AccessLab lab({{{"*"}, {"role:ops"}}});
  lab.publish(AccessLab::kOps1);
  REQUIRE(lab.shown().size() == 3);
  REQUIRE(!lab.world.broadcast(AccessLab::kOps1, "deploy", ""));
  lab.take_roles(AccessLab::kOps1);
  CHECK(lab.shown().empty());
  lab.world.run_for(4s);
  CHECK(lab.heard(AccessLab::kRuled).empty());
  CHECK(lab.heard(AccessLab::kKeymaster).size() == 1);
}

TEST_CASE("access: new rules apply to the state and checks that the node holds") {
  using Shown = std::set<std::string>;
  AccessLab lab({{{"state:service/", "check:web"}, {"role:ops"}}});
  lab.publish(AccessLab::kRunner);
  lab.publish(AccessLab::kOps1);
  CHECK(lab.shown() == Shown{"ops-1 check", "ops-1 note", "ops-1 service/web", "runner-1 note"});
  CHECK(lab.heard(AccessLab::kRuled, kRefusedNotice).size() == 2);
  lab.change_rules({{{"*"}, {"name:runner-*"}}});
  CHECK(lab.shown() == Shown{"runner-1 check", "runner-1 note", "runner-1 service/web"});
  lab.change_rules({});
  CHECK(lab.shown().size() == 6);
}

TEST_CASE("access: two signers deliver once, across restarts of the receiver") {
  for (const std::string& payload : {std::string("v7"), std::string(5000, 'x')}) {
    AccessLab lab({{{"user:deploy"}, {"role:ops"}, 2}});
    for (const auto from : {AccessLab::kOps1, AccessLab::kOps1, AccessLab::kRunner}) lab.send(from, "deploy", payload);
    lab.send(AccessLab::kOps2, "deploy", "another");
    lab.restart();
    CHECK(lab.heard(AccessLab::kRuled).empty());
    lab.send(AccessLab::kOps2, "deploy", payload);
    REQUIRE(lab.heard(AccessLab::kRuled).size() == 1);
    const Delivery deploy = lab.heard(AccessLab::kRuled).front();
    CHECK(deploy.signers == AccessLab::Names{"ops-1", "ops-2"});
    CHECK(as_text(deploy.data()) == payload);
    lab.send(AccessLab::kOps3, "deploy", payload);
    lab.restart();
    CHECK(lab.heard(AccessLab::kRuled).size() == 1);

    lab.world.run_for(10min);
    lab.send(AccessLab::kOps1, "deploy", payload);
    CHECK(lab.heard(AccessLab::kRuled).size() == 1);
    lab.send(AccessLab::kOps3, "deploy", payload);
    CHECK(lab.heard(AccessLab::kRuled).size() == 2);
  }
}

TEST_CASE("access: events that were delivered before the rule count for no later delivery") {
  AccessLab lab({});
  for (const auto from : {AccessLab::kOps1, AccessLab::kOps2}) lab.send(from, "deploy");
  lab.change_rules({{{"user:deploy"}, {"role:ops"}, 2}});
  lab.restart();
  lab.send(AccessLab::kOps3, "deploy");
  CHECK(lab.heard(AccessLab::kRuled).size() == 2);
}

TEST_CASE("access: a signer counts only while its event lives and it has the role") {
  AccessLab lab({{{"user:deploy"}, {"role:ops"}, 2}});
  lab.send(AccessLab::kOps1, "deploy", "expired");
  lab.world.run_for(297s);
  lab.send(AccessLab::kOps2, "deploy", "expired");
  lab.send(AccessLab::kOps1, "deploy", "demoted");
  lab.take_roles(AccessLab::kOps1);
  lab.send(AccessLab::kOps2, "deploy", "demoted");
  CHECK(lab.heard(AccessLab::kRuled).empty());
  lab.send(AccessLab::kOps3, "deploy", "demoted");
  CHECK(lab.heard(AccessLab::kRuled).size() == 1);
}

TEST_CASE("access: a quorum event waits for a permitted signer, who becomes its sender") {
  AccessLab lab({{{"user:by-ops"}, {"role:ops"}}, {{"user"}, {"role:root"}}});
  for (const char* const name : {"by-ops", "by-root"}) {
    for (const auto from : {AccessLab::kRunner, AccessLab::kKeymaster, AccessLab::kRuled, AccessLab::kOps2}) {
      lab.send(from, name, "v1", true);
    }
  }
  CHECK(lab.heard(AccessLab::kKeymaster).size() == 2);
  REQUIRE(lab.heard(AccessLab::kRuled).size() == 1);
  CHECK(lab.heard(AccessLab::kRuled).front().topic == "by-ops");
  CHECK(lab.heard(AccessLab::kRuled).front().name == "ops-2");
  CHECK(lab.heard(AccessLab::kRuled, kRefusedNotice).size() == 2);
}

TEST_CASE("access: among drawn events, restarts and renewals, exactly the permitted events are delivered") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 draw(seed);
    AccessLab lab({{{"user:one"}, {"role:ops", "name:k*"}}, {{"user:two"}, {"role:ops"}, 2}}, seed);
    std::set<AccessLab::Index> ops{AccessLab::kOps1, AccessLab::kOps2, AccessLab::kOps3}, signers;
    std::size_t expected = 0;
    bool is_absorbed = false;
    for (int step = 0; step < 16; ++step) {
      const AccessLab::Index from = draw() % AccessLab::kSize;
      const std::uint64_t action = draw() % 8;
      if (step == 8) lab.restart();
      if (action == 0 && ops.erase(from) > 0) {
        signers.erase(from);
        lab.take_roles(from);
        lab.world.run_for(5s);
      } else if (action < 4) {
        lab.send(from, "one");
        if (ops.contains(from) || from == AccessLab::kKeymaster) ++expected;
      } else {
        lab.send(from, "two");
        if (ops.contains(from)) signers.insert(from);
        if (signers.size() >= 2 && !std::exchange(is_absorbed, true)) ++expected;
      }
      REQUIRE(lab.heard(AccessLab::kRuled).size() == expected);
    }
  }
}

TEST_CASE("rights: a pardon does not revive a waiting event of the revoked credential") {
  AccessLab lab({});
  lab.send_after_gap(AccessLab::kOps1, "stolen");
  REQUIRE_FALSE(sim::renew(lab.world, AccessLab::kOps1));
  lab.world.run_for(1s);
  REQUIRE_FALSE(sim::revoke(lab.world, AccessLab::kOps1, AccessLab::kRuled, {}, Serial{1}));
  lab.send(AccessLab::kOps1, "pardoned");
  lab.world.run_for(4s);  // it waits for the gap too
  REQUIRE(lab.heard(AccessLab::kRuled).size() == 1);
  CHECK(lab.heard(AccessLab::kRuled).front().topic == "pardoned");
}

TEST_CASE("rights: a late event gains nothing from a promotion, and loses nothing by a routine renewal") {
  for (const int variant : {0, 1, 2}) {
    CAPTURE(variant);
    const bool is_newcomer = variant > 0, has_left = variant == 2;
    AccessLab lab({{{"user"}, {"role:ops"}}});
    lab.world.crash(AccessLab::kRuled);
    if (is_newcomer) lab.world.wipe_disk(AccessLab::kRuled);
    for (const auto from : {AccessLab::kRunner, AccessLab::kOps1}) {
      lab.send(from, "deploy");
      lab.renew(from, {"ops"}, AccessLab::kKeymaster);
    }
    lab.world.run_for(20s);
    if (has_left) lab.world.leave(AccessLab::kOps1);
    lab.world.run_for(5s);
    lab.world.start(AccessLab::kRuled);
    lab.world.run_for(20s);
    CHECK(lab.kept() == AccessLab::Names{"ops-1"});
    lab.send(AccessLab::kRunner, "deploy");
    CHECK(lab.kept() == AccessLab::Names{"ops-1", "runner-1"});
  }
}

TEST_CASE("rights: a refusal says if the cause is the sender's earlier credential") {
  AccessLab lab({{{"user"}, {"role:ops"}}});
  lab.world.crash(AccessLab::kRuled);
  for (const auto from : {AccessLab::kRunner, AccessLab::kOps1}) lab.send(from, "deploy");
  lab.renew(AccessLab::kRunner, {"ops"}, AccessLab::kKeymaster);
  lab.renew(AccessLab::kOps1, {}, AccessLab::kKeymaster);  // sending again would not help this member
  lab.world.run_for(20s);
  lab.world.start(AccessLab::kRuled);
  lab.world.run_for(20s);
  REQUIRE(lab.heard(AccessLab::kRuled, kRefusedNotice).size() == 2);
  for (const sim::Recorded& r : lab.world.events()) {
    if (r.event.kind != kRefusedNotice) continue;
    CHECK((r.event.reason.find("earlier credential") != std::string::npos) == (r.event.name == "runner-1"));
  }
}

TEST_CASE("rights: a statement from before a promotion completes no count of signers") {
  AccessLab lab({{{"user"}, {"role:ops"}}});
  for (const auto from : {AccessLab::kRunner, AccessLab::kKeymaster, AccessLab::kRuled}) lab.send(from, "go", "", true);
  lab.renew(AccessLab::kRunner, {"ops"}, AccessLab::kKeymaster);
  lab.world.run_for(20s);
  lab.send(AccessLab::kKeymaster, "go", "", true);
  CHECK(lab.heard(AccessLab::kKeymaster).size() == 1);
  CHECK(lab.heard(AccessLab::kRuled).empty());
}

TEST_CASE("rights: each order signals the queues, and ends what they hold of its member") {
  AccessLab lab({{{"user:guarded"}, {"role:ops"}}});
  sim::World& world = lab.world;
  const sim::RootKeys root = sim::root_keys();
  REQUIRE_FALSE(sim::name_root(world, AccessLab::kRuled, root));
  for (const auto from : {AccessLab::kKeymaster, AccessLab::kRunner, AccessLab::kOps1}) lab.send(from, "open");
  for (const auto from : {AccessLab::kOps2, AccessLab::kOps3}) lab.send(from, "guarded");
  bool is_signalled = false;
  world.act(AccessLab::kRuled,
            [&](NodeCore& core) { return core.call(world.now(), WatchRights{[&] { is_signalled = true; }}); });
  const auto expect = [&](const AccessLab::Names& names) {
    CHECK(std::exchange(is_signalled, false));
    CHECK(lab.kept() == names);
    CHECK(lab.kept(true) == names);
  };
  expect({"k1", "runner-1", "ops-1", "ops-2", "ops-3"});
  REQUIRE_FALSE(sim::revoke(world, AccessLab::kRunner, AccessLab::kRuled));
  expect({"k1", "ops-1", "ops-2", "ops-3"});
  lab.take_roles(AccessLab::kOps2);
  expect({"k1", "ops-1", "ops-3"});
  // The order lists the revoked member, which is then banned.
  REQUIRE(
      sim::begin_term(world, root,
                      {.members = {AccessLab::kKeymaster, AccessLab::kRuled, AccessLab::kRunner, AccessLab::kOps3}}));
  world.crash(AccessLab::kRuled);
  sim::place_order(world, AccessLab::kRuled, world.order());
  world.start(AccessLab::kRuled);
  REQUIRE(world.term_of(AccessLab::kRuled) == 2);
  CHECK(lab.kept() == AccessLab::Names{"k1", "ops-3"});
  CHECK(lab.kept(true) == AccessLab::Names{"k1", "ops-3"});

  // A pinned root's order may have replaced a thief's term of the same number. The order omits this member.
  SignedUnder under{.id = world.id(AccessLab::kOps1), .serial = Serial{9}, .authority = world.authority().public_key()};
  Principal rights;
  CHECK(lab.access().rights.judge(under, rights));
  under.authority = PublicKey{std::byte{1}};
  CHECK_FALSE(lab.access().rights.judge(under, rights));
}

TEST_CASE("rights: a signer that was not drawn neither ends nor saves a queued quorum event") {
  for (const auto evicted : {AccessLab::kRunner, AccessLab::kOps1}) {
    AccessLab lab({});
    for (const auto from : {AccessLab::kOps1, AccessLab::kOps2}) lab.send(from, "agreed", "", true);
    Delivery event = lab.heard(AccessLab::kRuled).at(0);
    Signatory undrawn = lab.access().find_signatory(lab.world.id(AccessLab::kRunner)).value();
    undrawn.under.is_counted = false;
    lab.access().add_signers(event, {undrawn});
    REQUIRE_FALSE(sim::revoke(lab.world, evicted, AccessLab::kRuled));
    CHECK(lab.access().review(event) == (evicted == AccessLab::kRunner));
  }
}

TEST_CASE("rights: a queued event of several signers ends with any signer that it needs") {
  for (const bool needs_quorum : {false, true}) {
    for (const auto evicted : {AccessLab::kOps1, AccessLab::kOps2}) {
      AccessLab lab({{{"user:pair"}, {"role:ops"}, 2}});
      for (const auto from : {AccessLab::kOps1, AccessLab::kOps2})
        lab.send(from, needs_quorum ? "agreed" : "pair", "", needs_quorum);
      REQUIRE(lab.kept().size() == 1);
      REQUIRE(lab.kept(true).size() == 1);
      REQUIRE_FALSE(sim::revoke(lab.world, evicted, AccessLab::kRuled));
      CHECK(lab.kept().empty());
      CHECK(lab.kept(true).empty());
    }
  }
}
