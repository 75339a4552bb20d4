// Naming a root, and which orders a node obeys.
#include "succession_lab.h"

#include "services/succession/root_endorsements.h"
#include "services/succession/terms.h"
#include "sim/world/invitations.h"

using namespace quorumor;
using quorumor::test::SuccessionLab;

namespace {

bool says(const std::string& refusal, std::string_view words) { return refusal.find(words) != std::string::npos; }

SuccessionPtr order_by(const SuccessionLab& lab, const sim::RootKeys& keys) {
  SuccessionPtr order = sim::sign_succession(lab.world, keys, sim::machine_key("another authority"), lab.plan());
  REQUIRE((order != nullptr));
  return order;
}

void pin_root_at(SuccessionLab& lab, const std::set<SuccessionLab::Index>& nodes) {
  lab.world.set_edit_options([nodes, pin = lab.root.root.fingerprint()](std::size_t node, CoreOptions& options) {
    if (nodes.contains(node)) options.service_options.emplace_back(PinnedRoot{pin});
  });
  for (const auto node : nodes) {
    lab.world.restart(node);
    REQUIRE(lab.gathers());
  }
}

ByteVector standby_endorsement(const SuccessionLab& lab, const SigningKey& by) {
  return sign_endorsement(by, lab.world.cluster(), {sim::machine_key("standby").public_key(), lab.world.wall_of(0)});
}

// n1 is off while a standby names the root and term 2 begins.
void succeed_by_standby(SuccessionLab& lab) {
  sim::World& world = lab.world;
  world.crash(1);
  const Term first{.authority = world.authority().public_key(), .root = lab.root.root};
  world.set_chain(
      {standby_endorsement(lab, world.authority()), sign_term(sim::machine_key("standby"), world.cluster(), first)});
  const NameRoot command{{to_hex(world.chain().front()), to_hex(world.chain().back())}};
  REQUIRE_FALSE(sim::bring(world, 0, [&](NodeCore& core) { return core.call(world.now(), command); }));
  lab.sign();
  lab.give(0);
  REQUIRE(lab.gathers(60s));
}

}  // namespace

TEST_CASE("root: it reaches every member, also a hidden one and one that was off, and outlasts a restart") {
  SuccessionLab lab({.members = 5, .hidden = 1, .has_root = false});
  const std::string fingerprint = to_hex(lab.root.root.fingerprint());
  const auto all_have_it = [&] {
    return lab.all_running([&](std::size_t i) { return lab.term_at(i).root == fingerprint; });
  };
  lab.world.crash(2);
  REQUIRE_FALSE(sim::name_root(lab.world, 1, lab.root).has_value());
  CHECK(lab.within(30s, all_have_it));
  CHECK(lab.within(10s, [&] { return lab.term_at(0).lacking_root == api::Texts{"n2"}; }));
  lab.world.start(2);
  CHECK(lab.within(30s, all_have_it));
  CHECK(lab.within(10s, [&] { return lab.term_at(0).lacking_root.empty(); }));
  lab.world.run_for(2s);
  lab.world.restart(3);
  CHECK(all_have_it());
}

TEST_CASE("root: a second one is refused, from the operator and from a member") {
  SuccessionLab lab;
  const sim::RootKeys second = sim::root_keys("second");
  const auto refusal = sim::name_root(lab.world, 1, second);
  CHECK(says(refusal ? refusal->message : "", "already"));
  const Term named{.authority = lab.world.authority().public_key(), .root = second.root};
  test::offer(lab.world, 2, kTermRumor, sign_term(lab.world.authority(), lab.world.cluster(), named));
  lab.world.run_for(10s);
  CHECK(lab.all_running([&](std::size_t i) { return lab.term_at(i).root == to_hex(lab.root.root.fingerprint()); }));
  CHECK(says(lab.refusal_of(2, *order_by(lab, second)), "another root"));
}

TEST_CASE("root: one of its keys alone begins no term") {
  SuccessionLab lab;
  sim::RootKeys one = sim::root_keys();
  one.signers.pop_back();
  CHECK(says(lab.refusal_of(1, *order_by(lab, one)), "1 of the 2 signatures"));
  CHECK(lab.term_at(1).number == 1);
}

TEST_CASE("root: an older order is refused, and the present one changes nothing") {
  SuccessionLab lab;
  lab.succeed();
  const SuccessionPtr second = Succession::decode(lab.world.order().file());
  lab.succeed();
  lab.world.clear_events();
  CHECK(says(lab.refusal_of(1, *second), "already in term 3"));
  lab.give(1);
  CHECK(lab.is_together());
  CHECK(lab.world.count(kTermNotice) == 0);
}

TEST_CASE("root: a pinned one needs no order of the authority, and binds only the nodes that pin it") {
  SuccessionLab lab({.has_root = false});
  pin_root_at(lab, {0, 1, 2});
  lab.sign();
  CHECK(says(lab.refusal_of(3, lab.world.order()), "has no root"));
  lab.give(1);
  lab.members.pop_back();
  CHECK(lab.gathers());
  lab.world.run_for(10s);
  CHECK(lab.term_at(3).number == 1);
}

TEST_CASE("root: a pinned one overrides the root that a thief has named") {
  SuccessionLab lab({.has_root = false});
  const sim::RootKeys stolen = sim::root_keys("thief");
  REQUIRE_FALSE(sim::name_root(lab.world, 0, stolen).has_value());
  REQUIRE(lab.within(30s, [&] { return lab.all_running([&](std::size_t i) { return !!lab.term_at(i).root; }); }));
  lab.world.run_for(2s);
  pin_root_at(lab, {0, 1, 2, 3});
  CHECK(says(lab.refusal_of(1, *order_by(lab, stolen)), "another root"));
  lab.succeed(1);
  CHECK(lab.term_at(3).root == to_hex(lab.root.root.fingerprint()));
}

TEST_CASE("root: a pinned node refuses a member's order that only names its root, and suggests no other root") {
  SuccessionLab lab({.members = 2});
  lab.world.set_root_setting(1, sim::next_root_keys(lab.world).root.fingerprint());
  lab.world.restart(1);
  REQUIRE(lab.gathers());
  sim::TermPlan plan = lab.plan();
  plan.changes_root = true;
  const SuccessionPtr genuine = sim::sign_succession(lab.world, lab.root, sim::next_authority(lab.world), plan);
  const SuccessionPtr forged = sim::forge_root_changes(lab.world, *genuine).front();
  lab.world.begin_term(sim::next_authority(lab.world), genuine);
  REQUIRE(lab.refusal_of(0, *forged) == "");
  CHECK(lab.within(30s, [&] { return says(lab.term_at(1).reason.value_or(""), "setting has not signed it"); }));
  CHECK(lab.term_at(1).number == 1);
  lab.give(1);
  CHECK(lab.gathers(60s));
}

TEST_CASE("root: the successor of a pinned root cannot begin a chain without it") {
  SuccessionLab lab({.members = 1});
  pin_root_at(lab, {0});
  const sim::RootKeys successor = sim::next_root_keys(lab.world);
  SuccessionLab fork({.members = 1, .has_root = false});
  while (fork.world.term() < 4) REQUIRE(sim::begin_term(fork.world, successor, fork.plan()));
  sim::TermPlan plan = lab.plan();
  plan.changes_root = true;
  REQUIRE(sim::begin_term(lab.world, lab.root, plan));
  lab.give(0);
  REQUIRE(lab.gathers());
  CHECK(says(lab.refusal_of(0, fork.world.order()), "another root"));
  REQUIRE(sim::begin_term(lab.world, successor, lab.plan()));
  lab.give(0);
  CHECK(lab.gathers());
}

TEST_CASE(
    "root: a member that was off gets the standby's endorsement, also from a restarted newcomer two terms later") {
  SuccessionLab lab({.members = 2, .has_root = false});
  succeed_by_standby(lab);
  const std::size_t newcomer = lab.add(0);
  REQUIRE(lab.within(60s, [&] { return !lab.parts(newcomer).services.get<RootEndorsements>().list().empty(); }));
  lab.succeed();
  lab.world.crash(0);
  lab.world.restart(newcomer);
  lab.world.set_seeds(1, {newcomer});
  lab.world.start(1);
  CHECK(lab.within(30s, [&] { return lab.term_at(1).number == 3; }));
  CHECK(lab.parts(1).authorities.endorsed().empty());
  CHECK_FALSE(lab.has_told(1, kTermAlarm));
}

TEST_CASE("root: a standby without a genuine endorsement names none, and the member says why it stays") {
  SuccessionLab lab({.members = 2, .has_root = false});
  succeed_by_standby(lab);
  lab.world.crash(0);
  lab.world.put_file(0, slot_of(*RootEndorsements::kDeclaration.file),
                     standby_endorsement(lab, sim::machine_key("standby")));
  for (const std::size_t i : lab.members) lab.world.start(i);
  CHECK(lab.within(30s, [&] { return says(lab.term_at(1).reason.value_or(""), "this node has no root"); }));
  CHECK(lab.term_at(1).number == 1);
}

TEST_CASE("root: a pinned newcomer reports a term that its root has not signed, also if the order is withheld") {
  SuccessionLab lab({.members = 1});
  lab.succeed();
  lab.world.crash(0);
  lab.world.put_file(0, slot_of(*Terms::kDeclaration.file), {});
  lab.world.start(0);
  const std::size_t newcomer = lab.world.add(test::spec("newcomer", {0}));
  lab.world.set_root_setting(newcomer, sim::next_root_keys(lab.world).root.fingerprint());
  lab.world.start(newcomer);
  const auto reports = [&](std::string_view words) { return says(lab.term_at(newcomer).reason.value_or(""), words); };
  CHECK_FALSE(lab.term_at(newcomer).reason);
  CHECK(lab.within(40s, [&] { return reports("no member has shown"); }));
  lab.world.clear_events();
  lab.give(newcomer);
  CHECK(reports("has not signed term 2"));
  CHECK(lab.has_told(newcomer, kTermAlarm));
}
