// The leader's lease (services/lease/leases.h).
#include "services/lease/leases.h"

#include "membership/load/overload.h"
#include "services/keys/keymaster/commands.h"
#include "services/operations/interface.h"
#include "services/renewal/commands.h"
#include "services/renewal/lost_roles.h"
#include "services/views/views_lab.h"
#include "support/labs/term_lab.h"

#include <boost/json/value.hpp>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct LeaseLab : ViewsLab {
  explicit LeaseLab(std::size_t members = 4, std::size_t voters = 3) : ViewsLab(members, Named{voters, true}) {
    world.set_operation_listener([this](Index, const OperationNews& news) {
      if (const auto* const lease = std::any_cast<api::Lease>(&news.result)) answers[news.ticket] = *lease;
    });
    world.run_for(7s);
  }

  Ticket begin_asking(Index i, const AskLease& request = {}) {
    const Ticket own = ++ticket;
    REQUIRE_FALSE(sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), request, own); }));
    return own;
  }
  // Everybody votes, and n0 leads.
  void begin_era(std::uint32_t era, std::chrono::milliseconds lease) {
    std::vector<ViewMember> members;
    for (const Index i : running()) members.push_back(ViewMember::of(world.credential(i).credential));
    const ViewPtr first = first_view(era, 100'000, {}, members, Voting::everybody, lease);
    REQUIRE_FALSE(give(0, encode_view_order(sign_view_order(world.authority(), world.cluster(), first))));
  }
  ViewPtr view_of_second_term(Index leader) const {
    std::vector<ViewMember> members;
    for (const Index i : running()) members.push_back(ViewMember::of(world.credential(i).credential));
    std::swap(members[0], members[leader]);
    return first_view(first_era_of(2), 100'000, {}, members, Voting::named);
  }
  api::Lease ask(Index i, const AskLease& request = {.holder = "job"}) {
    const Ticket own = begin_asking(i, request);
    REQUIRE(world.run_until([&] { return answers.contains(own); }, 1001ms));
    return answers[own];
  }
  void release(Index i, const std::string& holder = "job") {
    REQUIRE_FALSE(
        sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), ReleaseLease{.holder = holder}); }));
  }
  Instant first_lease(Index i) {
    REQUIRE(within(30s, [&] { return ask(i).held; }));
    return world.now();
  }
  void split(std::vector<Index> some, std::vector<Index> others) {
    world.network().cut({std::move(some), std::move(others)});
  }
  // Requires: the member does not run.
  void restore(Index i, const sim::Disk& backup) {
    world.restore_disk(i, backup, std::nullopt);
    world.start(i);
  }
  Index leader_without(Index gone) const {
    AgreedView rest = *view(gone);
    std::erase_if(rest.members, [&](const ViewMember& member) { return member.id == world.id(gone); });
    return world.find(leader_of(rest)->id).value_or(gone);
  }
  void tell(Index from, Index to, const LeaseMessage& said) {
    const ByteVector payload = encode_lease_message(said);
    world.act(from, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      Message& message = impl.sender.blank(kLeaseMessage);
      message.payload = payload;
      impl.sender.send(*impl.state.table.find(world.id(to)), message, Sender::bare());
      return impl.end();
    });
  }

  std::map<Ticket, api::Lease> answers;
  Ticket ticket = 0;
};

// Three voters, and two members with the role ops, of which kAdmin leads.
struct RoleLab : LeaseLab {
  static constexpr Index kAdmin = 3, kHeir = 4;
  const AskLease ops{.role = "ops", .holder = "job"};

  RoleLab() : LeaseLab(3) {
    for (const char* const name : {"admin", "heir"}) {
      sim::NodeSpec added = spec(name, {0});
      added.roles = {"ops"};
      world.start(world.add(added));
      REQUIRE(agree_on(world.size(), 20s));
    }
    REQUIRE(within(10s, [this] { return ask(kAdmin, ops).held; }));
  }

  // The member's core waits for ever for the write of its renewal.
  void ignore_renewals(Index liar) {
    world.add_meddler(liar, [kept = std::vector<Output>()](NodeCore&, std::span<const Output> outputs) mutable {
      kept.clear();
      for (const Output& output : outputs) {
        const auto* const write = std::get_if<Persist>(&output);
        if (write == nullptr || write->what != Persist::What::credential) kept.push_back(output);
      }
      return std::span<const Output>(kept);
    });
  }
  SignedCredential without_roles(Index member) const {
    Credential next = sim::next_credential(world, member).credential;
    next.roles.clear();
    next.draws.reset();
    return issue_credential(world.authority(), world.cluster(), next);
  }
  void apply(Index at, const SignedCredential& renewal) {
    const ByteVector record = join_record(renewal.content, renewal.signature);
    const std::vector<Bytes> records{record};
    world.act(at, [&](NodeCore& core) { return core.call(world.now(), TakeRenewals{records}); });
  }
  CheckResult check(Index at) const {
    const StatusSection& section = lost_roles_interface().status.front();
    const boost::json::value value = section.json(world.peek(at).services());
    return value.is_null() ? CheckResult{"roles", true, ""} : section.check(value);
  }
  bool check_says(Index at, const std::string& words) const { return check(at).text.find(words) != std::string::npos; }
};

}  // namespace

TEST_CASE("the leader keeps the lease on an overloaded host") {
  LeaseLab lab;
  lab.first_lease(0);
  lab.world.set_shared_host(4ms, [](std::size_t) { return true; });
  bool was_overloaded = false;
  for (int round = 0; round < 60; ++round) {
    REQUIRE(lab.ask(0).held);
    lab.world.run_for(1s);
    was_overloaded = was_overloaded || lab.world.peek(0).services().get<Overload>().is_on();
  }
  CHECK(was_overloaded);
}

TEST_CASE("voters that stall in every other period still replace a lost leader") {
  LeaseLab lab;
  lab.world.crash(0, sim::Ending::machine);
  for (int round = 0; round < 60; ++round) {
    for (const bool paused : {true, false}) {
      for (const std::size_t i : lab.running()) lab.world.set_pause(i, paused);
      lab.world.run_for(paused ? 1600ms : 400ms);
    }
  }
  CHECK(lab.view(1)->find(lab.world.id(0)) == nullptr);
  CHECK(lab.view(1)->members.size() == 3);
}

TEST_CASE("the leader gets the lease, and other members do not") {
  LeaseLab lab;
  CHECK_FALSE(lab.world.peek(0).read(GetLease{}).value().held);
  const api::Lease lease = lab.ask(0);
  CHECK(lease.held);
  CHECK(lease.lease_ms == 5000);
  CHECK(lease.token == lab.view(0)->number.token());
  CHECK(lab.world.peek(0).read(GetLease{}).value().held);
  const std::uint64_t sent = lab.world.datagrams();
  const api::Lease other = lab.ask(1);
  CHECK_FALSE(other.held);
  CHECK(other.reason == "n0 is the leader");
  CHECK(lab.world.datagrams() == sent);
  CHECK(lab.ask(0, {.role = "voter"}).held);
  CHECK_FALSE(lab.world.peek(0).read(GetLease{.role = "none"}));
  lab.world.run_for(7s);
  CHECK_FALSE(lab.world.peek(0).read(GetLease{}).value().held);
}

TEST_CASE("a voter lists a scope and its leader while the lease is in use") {
  LeaseLab lab;
  const auto in_use = [&lab] { return lab.world.peek(1).read(GetLease{}).value().in_use; };
  REQUIRE(lab.ask(0, {.role = "voter"}).held);
  lab.world.run_for(1s);
  const auto scopes = in_use().value_or(std::vector<api::LeasedScope>{});
  REQUIRE(scopes.size() == 1);
  CHECK(scopes.front().role == "voter");
  CHECK(scopes.front().leader == "n0");
  lab.world.run_for(7s);
  CHECK_FALSE(in_use().has_value());
}

TEST_CASE("a leader that is cut off gets no lease, and its successor waits for the last one") {
  LeaseLab lab;
  const auto next = lab.leader_without(0);
  const Instant asked = lab.world.now();
  const std::uint64_t token = lab.ask(0).token;
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return (a == 0) == (b == 0); });
  CHECK_FALSE(lab.ask(0).held);
  CHECK(lab.first_lease(next) >= asked + 6s);
  CHECK(lab.ask(next).token > token);
}

TEST_CASE("after a crash the successor waits only for what remains of the last lease") {
  std::size_t voters = 3;
  SUBCASE("named voters") {}
  SUBCASE("the leader loses its vote") { voters = 0; }
  LeaseLab lab(voters == 0 ? 5 : 4, voters);
  const auto next = lab.leader_without(0);
  const Instant asked = lab.world.now();
  REQUIRE(lab.ask(0).held);
  lab.world.run_for(2s);
  lab.world.crash(0, sim::Ending::process);
  REQUIRE(lab.world.run_until([&] { return !lab.has(next, 0); }, 3s));
  const Duration waited = lab.first_lease(next) - asked;
  CHECK(waited >= 6s);
  CHECK(waited < 6300ms);
}

TEST_CASE("the whole wait stays unless a quorum of the voters knows of all rounds") {
  LeaseLab lab(5, 5);
  const auto next = lab.leader_without(0);
  std::vector<sim::World::Index> others = lab.running();
  std::erase_if(others, [&](auto i) { return i == 0 || i == next; });
  REQUIRE(lab.ask(0).held);
  lab.world.run_for(10s);
  lab.world.crash(0, sim::Ending::process);
  REQUIRE(lab.agree_on(4, 3s));
  const Instant learnt = lab.world.now();
  SUBCASE("a voter has restarted") {
    lab.world.restart(others[0]);
    CHECK(lab.first_lease(next) - learnt >= 5900ms);
  }
  SUBCASE("a liar speaks for the voters that are silent") {
    lab.world.set_reachable([&](std::size_t a, std::size_t b) { return a != others[0] && b != others[0]; });
    for (int times = 0; times < 4; ++times)
      lab.tell(others[1], next, {LeaseMessage::Kind::age, 0, lab.view(next)->digest, 10min, {}});
    lab.ask(next);
    lab.world.run_for(1s);
    CHECK(lab.ask(next).wait_ms > 4500);
  }
  SUBCASE("all answer") { CHECK(lab.first_lease(next) - learnt < 500ms); }
}

TEST_CASE("a voter that holds a later view, or has precommitted another leader, does not agree") {
  LeaseLab lab(4, 0);
  for (const auto i : lab.running()) {
    lab.views(i).set_filter([](const NodeId&, const ViewMessage& m) {
      const auto* const vote = std::get_if<ViewMessage::Vote>(&m.body);
      return vote == nullptr || vote->kind != ViewStatement::Kind::precommit;
    });
  }
  lab.world.set_pause(0, true);
  REQUIRE(
      lab.within(40s, [&] { return lab.views(1).voter()->state().locked && lab.views(2).voter()->state().locked; }));
  lab.world.set_pause(0, false);
  REQUIRE(lab.view(1)->digest == lab.view(0)->digest);
  CHECK_FALSE(lab.ask(0).held);
  for (const auto i : lab.running()) {
    lab.views(i).set_filter([&lab](const NodeId& to, const ViewMessage&) { return to != lab.world.id(0); });
  }
  REQUIRE(lab.agree_on(3, 40s, {0}));
  const api::Lease stale = lab.ask(0);
  CHECK(stale.leads);
  CHECK_FALSE(stale.held);
}

TEST_CASE("a leaver hands the lease over as soon as all its holders have released it") {
  for (const std::size_t voters : {0U, 3U}) {
    LeaseLab lab(4, voters);
    const auto next = lab.leader_without(0);
    REQUIRE(lab.ask(0).held);
    REQUIRE(lab.ask(0, {.holder = "other"}).held);
    lab.world.leave(0);
    CHECK_FALSE(lab.ask(0).leads);
    lab.release(0);
    CHECK_FALSE(lab.within(2s, [&] { return lab.ask(next).held; }));
    CHECK(lab.world.count(Event::Kind::left) == 0);
    lab.release(0, "other");
    const Instant released = lab.world.now();
    CHECK(lab.first_lease(next) - released < 400ms);
    CHECK(lab.within(1s, [&] { return lab.world.count(Event::Kind::left) == 1; }));
  }
}

TEST_CASE("a restarted leader waits, and gives no release for the leases of its earlier process") {
  LeaseLab lab;
  const auto next = lab.leader_without(0);
  const Instant asked = lab.world.now();
  REQUIRE(lab.ask(0).held);
  lab.world.set_early_failure(false);
  lab.world.restart(0);
  lab.world.run_for(50ms);
  CHECK(lab.ask(0).wait_ms > 5000);
  REQUIRE(lab.within(3s, [&] { return lab.status(0).in_touch; }));
  lab.world.leave(0);
  CHECK(lab.first_lease(next) >= asked + 6s);
}

TEST_CASE("a release does not skip the lease of the leader before the last") {
  LeaseLab lab(5, 5);
  const auto second = lab.leader_without(0);
  const Instant asked = lab.world.now();
  REQUIRE(lab.ask(0).held);
  lab.world.crash(0, sim::Ending::process);
  REQUIRE(lab.agree_on(4, 3s));
  const auto third = lab.leader_without(second);
  lab.world.leave(second);
  CHECK(lab.first_lease(third) >= asked + 6s);
}

TEST_CASE("only the predecessor's answer to the question is a release") {
  LeaseLab lab;
  const auto next = lab.leader_without(0);
  const sim::World::Index liar = next == 3 ? 2 : 3;
  REQUIRE(lab.ask(0).held);
  lab.world.leave(0);
  REQUIRE(lab.world.run_until([&] { return !lab.has(next, 0); }, 2s));
  lab.ask(next);
  lab.tell(0, next, {.kind = LeaseMessage::Kind::release, .nonce = 1});
  lab.tell(liar, next, {.kind = LeaseMessage::Kind::release, .nonce = 1});
  lab.world.run_for(200ms);
  CHECK(lab.ask(next).wait_ms > 0);
}

TEST_CASE("the era fixes the length of the lease") {
  LeaseLab lab;
  std::vector<ViewMember> members;
  for (const auto i : lab.running()) members.push_back(ViewMember::of(lab.world.credential(i).credential));
  const ViewPtr plain = first_view(2, 100'000, {}, members);
  const ViewPtr first = first_view(2, 100'000, {}, members, Voting::everybody, 2s);
  CHECK_FALSE(first_view(2, 100'000, {}, members, Voting::everybody, 999ms));
  ByteVector spelled_out = encode_view(*plain);
  CHECK(encode_view(*first).size() == spelled_out.size() + 4);
  spelled_out.insert(spelled_out.end(), {std::byte{0x88}, std::byte{0x13}, std::byte{0}, std::byte{0}});
  CHECK_FALSE(decode_view(spelled_out));
  lab.begin_era(2, 2s);
  const auto added = lab.add();
  REQUIRE(lab.agree_on(5, 20s));
  CHECK(lab.ask(added).lease_ms == 2000);
}

TEST_CASE("a new era's leader outwaits a longer lease of the era before") {
  LeaseLab lab;
  lab.begin_era(2, 20s);
  lab.first_lease(0);
  lab.begin_era(3, 1s);
  CHECK(lab.ask(0).wait_ms > 20'000);
}

TEST_CASE("a new term's leader outwaits the leases that the former term grants until a quorum has left it") {
  LeaseLab lab;
  for (const auto i : lab.running()) lab.drop<ViewMessage::Vote>(i);  // n0 leads in term 1, and n1 in term 2
  const ViewPtr first = lab.view_of_second_term(1);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return (a == 1) == (b == 1); });
  begin_second_term(lab.world, RootKeys("root"), {.is_planned = true, .view = first}, 1);
  CHECK_FALSE(lab.ask(1).held);
  lab.world.run_for(2s);
  const Instant asked = lab.world.now();
  REQUIRE(lab.ask(0).held);
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  CHECK(lab.first_lease(1) >= asked + 6s);
  CHECK(lab.ask(1).token == first->number.token());
}

TEST_CASE("in a new term the wait begins with a quorum, for a former holder too, and no release shortens it") {
  LeaseLab lab;
  REQUIRE(lab.ask(0).held);
  begin_second_term(lab.world, RootKeys("root"), {.is_planned = true, .view = lab.view_of_second_term(0)});
  lab.world.run_for(10s);
  REQUIRE(lab.agree_on(4, 10s));
  const Instant began = lab.world.now();
  SUBCASE("a quorum agrees") {
    const Duration waited = lab.first_lease(0) - began;
    CHECK(waited >= 6s);
    CHECK(waited < 8s);
  }
  SUBCASE("a quorum decides the next view") {
    const auto next = lab.leader_without(0);
    lab.world.leave(0);
    CHECK(lab.first_lease(next) >= began + 6s);
  }
}

TEST_CASE("the first era after a term without views outwaits the former term's longer lease") {
  LeaseLab lab;
  lab.begin_era(2, 20s);
  lab.first_lease(0);
  const Instant asked = lab.world.now();
  REQUIRE(lab.ask(0).held);
  begin_second_term(lab.world, RootKeys("root"));
  lab.world.run_for(5s);
  REQUIRE(lab.view(0) == nullptr);
  const ViewOrder order = sign_view_order(named_key("heir"), lab.world.cluster(), lab.view_of_second_term(0));
  REQUIRE_FALSE(lab.give(0, encode_view_order(order)));
  REQUIRE(lab.agree_on(4, 20s));
  CHECK(lab.first_lease(0) >= asked + 20s);
}

TEST_CASE("a process that starts with an earlier era on its disk gives no release within the present era's lease") {
  LeaseLab lab(5, 0);
  const sim::Disk backup = lab.world.disk(0);
  lab.begin_era(2, 20s);
  lab.first_lease(0);
  const Instant asked = lab.world.now();
  REQUIRE(lab.ask(0).held);
  lab.world.crash(0);
  lab.world.restore_disk(0, backup, std::nullopt);
  lab.world.start(0);
  lab.world.run_for(6s);
  REQUIRE(lab.has(1, 0));
  lab.world.leave(0);
  CHECK(lab.first_lease(1) >= asked + 20s);
}

TEST_CASE("restored voters: one does not give the lease back to a replaced leader") {
  LeaseLab lab(3);
  lab.first_lease(0);
  const LeaseLab::Index heir = lab.leader_without(0), restored = 3 - heir;
  const sim::Disk backup = lab.world.disk(restored);
  lab.split({0}, {heir, restored});
  lab.first_lease(heir);
  lab.world.crash(restored);
  lab.world.network().mend_all();
  lab.split({0, restored}, {heir});
  lab.restore(restored, backup);
  for (int start = 0; start < 2; ++start) {
    CHECK_FALSE(lab.within(30s, [&] { return lab.ask(0).held; }));
    CHECK_FALSE(lab.status(0).in_touch);
    CHECK(lab.status(restored).reason.find("bring voters back (n" + std::to_string(heir) + ")") != std::string::npos);
    lab.world.crash(restored);
    lab.world.start(restored);
  }
  lab.world.network().mend_all();
  REQUIRE(lab.settle(3min));
  lab.first_lease(heir);
  // Once it is confirmed, the voter needs only one other after a restart.
  lab.world.crash(0);
  lab.world.crash(restored);
  lab.world.start(restored);
  lab.first_lease(heir);
}

TEST_CASE("restored voters: all of them at once release each other") {
  for (const std::size_t voters : {1U, 2U, 3U, 4U}) {
    CAPTURE(voters);
    LeaseLab lab(voters, voters);
    for (LeaseLab::Index i = 0; i < voters; ++i) lab.world.crash(i);
    for (LeaseLab::Index i = 0; i < voters; ++i) lab.restore(i, sim::Disk(lab.world.disk(i)));
    CHECK(lab.views(0).abstains() == (voters == 2 || voters == 3));
    lab.first_lease(0);
  }
}

TEST_CASE("restored voters: an only voter learns its later views before it grants a lease") {
  LeaseLab lab(2, 1);
  const sim::Disk backup = lab.world.disk(0);
  lab.add();
  REQUIRE(lab.agree_on(3, 20s));
  lab.first_lease(0);
  const auto token = lab.ask(0).token;
  lab.world.crash(0);
  lab.restore(0, backup);
  lab.first_lease(0);
  CHECK(lab.ask(0).token >= token);
}

TEST_CASE("restored voters: one of four votes although another is down") {
  LeaseLab lab(4, 4);
  lab.world.crash(2);
  lab.world.crash(3);
  lab.restore(2, sim::Disk(lab.world.disk(2)));
  lab.first_lease(0);
}

TEST_CASE("restored voters: a new era ends an abstention for a lost voter") {
  LeaseLab lab(3);
  lab.world.crash(1);
  lab.world.crash(2);
  lab.restore(1, sim::Disk(lab.world.disk(1)));
  CHECK_FALSE(lab.within(20s, [&] { return lab.ask(0).held; }));
  lab.begin_era(2, kLeaseDefault);
  lab.first_lease(0);
}

TEST_CASE("restored voters: a voter does not confirm one while its own precommit is undecided") {
  LeaseLab lab(4);
  const sim::Disk backup = lab.world.disk(2);
  lab.split({0}, {1, 2, 3});
  // n2 decides the removal of n0 with the precommit of n1, which never hears of that.
  lab.views(2).set_filter([before = lab.view(2)->number](const NodeId&, const ViewMessage& message) {
    const auto* const vote = std::get_if<ViewMessage::Vote>(&message.body);
    return message.held == before && (vote == nullptr || vote->kind == ViewStatement::Kind::prevote);
  });
  REQUIRE(lab.within(1min, [&] { return !lab.has(2, 0); }));
  lab.world.crash(2);
  REQUIRE(lab.has(1, 0));
  lab.world.network().mend_all();
  lab.split({0}, {1});
  lab.drop<ViewMessage::Vote>(0);
  lab.restore(2, backup);
  CHECK_FALSE(lab.within(20s, [&] { return !lab.views(2).abstains(); }));
  lab.views(0).set_filter(nullptr);
  lab.world.network().mend_all();
  CHECK(lab.within(1min, [&] { return !lab.views(2).abstains(); }));
}

TEST_CASE("a request has its whole period, also if an older one of its round runs out") {
  LeaseLab lab;
  lab.world.set_loss(sim::World::kAll);
  for (const Duration pause : {10ms, 980ms}) {
    lab.begin_asking(0);
    lab.world.run_for(pause);
  }
  lab.world.call_at(lab.world.now() + 100ms, [&] { lab.world.set_loss(0); });
  CHECK(lab.ask(0).held);
}

TEST_CASE("agreements that have waited out a pause grant no lease that has ended") {
  for (const Duration pause : {2s, 6s}) {
    LeaseLab lab;
    const Ticket open = lab.begin_asking(0, {.holder = "job"});
    lab.world.set_pause(0, true);
    lab.world.run_for(pause);
    lab.world.set_pause(0, false);
    REQUIRE(lab.world.run_until([&] { return lab.answers.contains(open); }, 1s));
    CHECK(lab.answers.at(open).held == (pause < 5s));
  }
}

TEST_CASE("a release withdraws the holder's open request") {
  LeaseLab lab;
  const Ticket open = lab.begin_asking(0, {.holder = "job"});
  lab.release(0);
  lab.world.run_for(1s);
  CHECK_FALSE(lab.answers.at(open).held);
  CHECK_FALSE(lab.world.peek(0).read(GetLease{}).value().held);
}

TEST_CASE("the last member stays until its application has released the lease") {
  LeaseLab lab(1, 1);
  REQUIRE(lab.ask(0).held);
  lab.world.leave(0);
  lab.world.run_for(1s);
  CHECK(lab.world.count(Event::Kind::left) == 0);
  lab.release(0);
  CHECK(lab.within(500ms, [&] { return lab.world.count(Event::Kind::left) == 1; }));
}

TEST_CASE("a lease message has one encoding") {
  const LeaseMessage message{LeaseMessage::Kind::release, 7, {}, 9s, {"db", "eu"}};
  ByteVector encoded = encode_lease_message(message);
  CHECK(equal(encode_lease_message(decode_lease_message(encoded).value_or(LeaseMessage{})), encoded));
  CHECK_FALSE(decode_lease_message(Bytes(encoded).first(encoded.size() - 1)));
  encoded.back() = std::byte{'\n'};
  CHECK_FALSE(decode_lease_message(encoded));
  encoded = encode_lease_message(message);
  encoded[0] = std::byte{7};
  CHECK_FALSE(decode_lease_message(encoded));
}

TEST_CASE("lost roles: voters refuse a leader that ignores its renewal, and a new view names the next") {
  RoleLab lab;
  lab.ignore_renewals(RoleLab::kAdmin);
  const Instant asked = lab.world.now();
  const api::Lease last = lab.ask(RoleLab::kAdmin, lab.ops);
  REQUIRE(last.held);
  for (const RoleLab::Index voter : {0U, 1U}) sim::hand_out(lab.world, voter, lab.without_roles(RoleLab::kAdmin));
  CHECK(lab.check_says(0, "the agreed view lists such a role"));
  const api::Lease refused = lab.ask(RoleLab::kAdmin, lab.ops);
  CHECK(refused.leads);
  CHECK_FALSE(refused.held);

  REQUIRE(lab.within(15s, [&] { return lab.ask(RoleLab::kHeir, lab.ops).held; }));
  CHECK(lab.world.now() >= asked + 5s);
  CHECK(lab.ask(RoleLab::kHeir, lab.ops).token > last.token);
  const ViewNumber settled = lab.view(0)->number;
  lab.world.crash(1);
  lab.world.start(1);
  lab.world.run_for(40s);
  CHECK(lab.view(0)->number == settled);
  CHECK(lab.has(0, RoleLab::kAdmin));
  CHECK(lab.world.peek(RoleLab::kAdmin).stats().serial == Serial{1});
  CHECK_FALSE(lab.check(1).is_well);
  CHECK(lab.check_says(1, "admin (ops)"));
  CHECK_FALSE(lab.check_says(1, "the agreed view lists such a role"));
}

TEST_CASE("lost roles: an honest leader stops before the view changes") {
  RoleLab lab;
  lab.apply(RoleLab::kAdmin, lab.without_roles(RoleLab::kAdmin));
  CHECK(lab.ask(RoleLab::kAdmin, lab.ops).reason == "this node has lost the role ops");
  CHECK(lab.within(15s, [&] { return lab.ask(RoleLab::kHeir, lab.ops).held; }));
  CHECK(lab.check(0).text.empty());
}

TEST_CASE("lost roles: the check fails until a lying keymaster and voter is revoked") {
  RoleLab lab;
  lab.ignore_renewals(0);
  lab.apply(RoleLab::kHeir, lab.without_roles(0));
  lab.world.run_for(15s);
  CHECK(lab.view(1)->find(lab.world.id(0))->roles == std::vector<std::string>{"voter"});
  CHECK_FALSE(lab.check(1).is_well);
  CHECK(lab.check_says(1, "n0 (keymaster, voter)"));
  CHECK(lab.check_says(1, "authority revoke " + to_hex(lab.world.id(0)) + " --reason demoted --from EXPORT"));
  REQUIRE_FALSE(sim::revoke(lab.world, 0, 1, {}, Serial{2}));
  CHECK(lab.check(1).text.empty());
  CHECK(lab.within(10s, [&] { return lab.view(1)->voters.size() == 2; }));
}

TEST_CASE("lost roles: an absent keymaster fails the check only if it has rotated since its renewal") {
  for (const bool rotates : {false, true}) {
    RoleLab lab;
    lab.ignore_renewals(0);
    Credential next = lab.without_roles(0).credential;
    next.not_before = std::chrono::floor<std::chrono::seconds>(lab.parts(1).wall_now());
    lab.apply(1, issue_credential(lab.world.authority(), lab.world.cluster(), next));
    lab.world.run_for(1min);
    if (rotates)
      REQUIRE_FALSE(sim::bring(lab.world, 0, [&](NodeCore& core) { return core.call(lab.world.now(), Rotate{}); }));
    lab.leave(0);
    lab.world.run_for(2s);
    CHECK(lab.check_says(1, "n0 (keymaster, voter)"));
    CHECK(lab.check(1).is_well != rotates);
  }
}

TEST_CASE("lost roles: an owner with a failing disk uses its renewal from memory") {
  RoleLab lab;
  sim::World& world = lab.world;
  world.set_disk_fault(RoleLab::kAdmin, sim::Disk::Fault::fail);
  lab.apply(0, lab.without_roles(RoleLab::kAdmin));
  world.run_for(40s);
  CHECK(world.peek(RoleLab::kAdmin).stats().serial == Serial{2});
  CHECK(world.credential(RoleLab::kAdmin).credential.serial == Serial{1});
  CHECK(world.count(Event::Kind::member_suspect) == 0);
  CHECK(lab.check(0).text.empty());

  world.set_disk_fault(RoleLab::kAdmin, sim::Disk::Fault::none);
  SUBCASE("the write is repeated") {}
  SUBCASE("it restarts with the former credential") {
    world.crash(RoleLab::kAdmin);
    world.start(RoleLab::kAdmin);
  }
  CHECK(lab.within(15s, [&] { return world.credential(RoleLab::kAdmin).credential.serial == Serial{2}; }));
  world.run_for(15s);
  CHECK(world.all_alive());
}
