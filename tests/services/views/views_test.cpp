// Agreed views among honest members that join, leave, crash and lose packets.
#include "views_lab.h"

#include "membership/load/overload.h"
#include "node/core/services.h"
#include "support/counter.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {
using Start = ViewsLab::Start;
using Index = ViewsLab::Index;
}  // namespace

TEST_CASE("views: a bootstrap of 20 takes few views, and the founder leads") {
  ViewsLab lab(20, Start::bootstrap);
  CHECK(lab.view(7)->number.era == 1);
  CHECK(lab.view(7)->number.count <= 3);
  CHECK(leader_of(*lab.view(7))->name == "n0");
  CHECK(lab.status(7).in_touch);
  CHECK(lab.status(7).reason == "");
  const Index late = lab.add();
  REQUIRE(lab.agree_on(21, 5s));
  CHECK(leader_of(*lab.view(late))->name == "n0");
  const auto chain = decode_view_chain(lab.chain(late));
  REQUIRE(chain.has_value());
  const auto checked = check_view_chain(*chain, lab.world.authority().public_key());
  REQUIRE(checked.has_value());
  CHECK(checked.value().vouchers.size() >= 12);
}

TEST_CASE("views: they are off unless switched on, and an order reaches all members and later ones") {
  ViewsLab lab(6, Start::off);
  lab.world.run_for(5s);
  CHECK_FALSE(lab.status(1).is_on);
  CHECK_FALSE(lab.world.peek(1).read(ExportViews{}).has_value());
  CHECK(lab.world.disk(1).file(slot_of(*Views::kDeclaration.file)).empty());
  ByteVector forged = lab.order(2);
  forged[10] ^= std::byte{1};
  CHECK(lab.give(1, forged).has_value());
  const ByteVector order = lab.order(3);
  CHECK_FALSE(lab.give(1, order).has_value());
  CHECK_FALSE(lab.world.disk(1).file(slot_of(*Views::kDeclaration.file)).empty());
  REQUIRE(lab.agree_on(6, 1s));
  CHECK_FALSE(lab.give(2, order).has_value());
  CHECK(lab.give(2, lab.order(2)).has_value());
  lab.add();
  CHECK(lab.agree_on(7, 6s));
  CHECK(lab.give(2, lab.order(3)).has_value());
}

TEST_CASE("views: while nothing changes they send no message") {
  ViewsLab lab(8, Start::bootstrap);
  lab.world.run_for(3s);
  std::size_t sent = 0;
  for (const Index i : lab.running()) {
    lab.views(i).set_filter([&](const NodeId&, const ViewMessage&) { return ++sent != 0; });
  }
  lab.world.run_for(40s);
  CHECK(sent == 0);
}

TEST_CASE("views: all agree on the next leader within 2 s of its death") {
  ViewsLab lab(30);
  lab.world.run_for(2s);
  lab.world.crash(0);
  REQUIRE(lab.within(13s, [&] { return lab.world.count(Event::Kind::member_dead) > 0; }));
  REQUIRE(lab.agree_on(29, 2s));
  CHECK(leader_of(*lab.view(9))->name == "n1");
}

TEST_CASE("views: three zones of ten survive the loss of one, in at most two changes") {
  ViewsLab lab(30, Start::order, 1, 3);
  lab.world.run_for(2s);
  for (Index i = 0; i < 30; i += 3) lab.world.crash(i);
  REQUIRE(lab.agree_on(20, 60s));
  CHECK(lab.view(1)->number.count <= 3);
}

TEST_CASE("views: three members survive the crash of any one") {
  for (Index crashed = 0; crashed < 3; ++crashed) {
    ViewsLab lab(3, Start::bootstrap);
    lab.world.crash(crashed);
    CHECK(lab.agree_on(2, 15s));
  }
}

TEST_CASE("views: an orderly shrink keeps them down to one member, and the cluster grows again") {
  ViewsLab lab(7, Start::bootstrap);
  for (Index i = 0; i < 6; ++i) {
    const Instant began = lab.world.now();
    lab.leave(i);
    CHECK(lab.world.now() - began < 1500ms);
    REQUIRE(lab.agree_on(6 - i, 500ms));
  }
  CHECK(lab.status(6).in_touch);
  CHECK(lab.world.count(kViewAlarm) == 0);
  lab.add();
  CHECK(lab.agree_on(2, 6s));
}

TEST_CASE("views: most members may leave at once") {
  ViewsLab lab(8);
  for (Index i = 0; i < 6; ++i) lab.world.leave(i);
  CHECK(lab.agree_on(2, 2s));
  CHECK(lab.within(2s, [&] { return lab.world.count(Event::Kind::left) == 6; }));
}

TEST_CASE("views: a revoked member is removed") {
  ViewsLab lab(5);
  REQUIRE_FALSE(sim::revoke(lab.world, 0, 1).has_value());
  CHECK(lab.agree_on(4, 2s, {0}));
}

TEST_CASE("views: a renewed credential changes the member's roles and keeps its rank") {
  ViewsLab lab(4, Start::bootstrap);
  const std::uint64_t rank = lab.view(0)->find(lab.world.id(2))->rank;
  Credential renewed = sim::next_credential(lab.world, 2).credential;
  renewed.roles = {"db"};
  sim::install(lab.world, 2, issue_credential(lab.world.authority(), lab.world.cluster(), renewed));
  REQUIRE(lab.within(5s, [&] { return leader_of(*lab.view(0), {.role = "db"}) != nullptr; }));
  CHECK(lab.view(0)->find(lab.world.id(2))->rank == rank);
}

TEST_CASE("views: a cluster that restarts whole goes on from its disks") {
  ViewsLab lab(5, Start::bootstrap);
  lab.world.run_for(12s);
  const ViewPtr before = lab.view(0);
  for (Index i = 0; i < 5; ++i) lab.world.crash(i);
  for (Index i = 0; i < 5; ++i) lab.world.start(i);
  CHECK(lab.view(3)->digest == before->digest);
  lab.add();
  REQUIRE(lab.agree_on(6, 15s));
  CHECK(lab.view(0)->previous == before->digest);
}

TEST_CASE("views: a member that does not return from a whole restart is removed") {
  ViewsLab lab(5);
  lab.world.run_for(15s);
  for (ViewsLab::Index i = 0; i < 5; ++i) lab.world.crash(i);
  for (ViewsLab::Index i = 1; i < 5; ++i) lab.world.start(i);
  CHECK(lab.agree_on(4, 90s));
}

TEST_CASE("views: a member that an order names and that never starts is removed") {
  ViewsLab lab(4, ViewsLab::Start::off);
  const auto ghost = lab.world.add(spec("ghost", {0}));
  std::vector<ViewMember> members{ViewMember::of(lab.world.credential(ghost).credential)};
  for (const auto i : lab.running()) members.push_back(ViewMember::of(lab.world.credential(i).credential));
  const ViewOrder order =
      sign_view_order(lab.world.authority(), lab.world.cluster(), first_view(2, 100'000, {}, members));
  REQUIRE_FALSE(lab.give(0, encode_view_order(order)).has_value());
  REQUIRE(lab.agree_on(5, 10s));
  CHECK(lab.agree_on(4, 90s));
}

TEST_CASE("views: after two bootstraps, one side stops and says why") {
  ViewsLab lab(1, ViewsLab::Start::bootstrap);
  sim::NodeSpec second = spec("n1", {0});
  second.roles = {"keymaster"};
  lab.world.start(lab.world.add(second), true);
  const auto is_orphaned = [&](ViewsLab::Index i) { return lab.status(i).reason.starts_with("two nodes were"); };
  REQUIRE(lab.within(120s, [&] { return is_orphaned(0) || is_orphaned(1); }));
  CHECK(lab.status(0).in_touch != lab.status(1).in_touch);
  lab.world.clear_events();  // each bootstrap has made its own view 1.1
  REQUIRE_FALSE(lab.give(0, lab.order(2)).has_value());
  REQUIRE(lab.agree_on(2, 20s));
  CHECK(lab.within(20s, [&] { return lab.status(0).in_touch && lab.status(1).in_touch; }));
}

TEST_CASE("views: a former leader that restarts is told of no view until it has the newest") {
  ViewsLab lab(7);
  const Index former = *lab.world.find(leader_of(*lab.view(0))->id);
  const ViewNumber stored = lab.view(former)->number;
  lab.world.run_for(5s);
  lab.world.crash(former);
  REQUIRE(lab.agree_on(6, 60s));
  lab.world.clear_events();
  lab.world.start(former);
  REQUIRE(lab.view(former)->number == stored);
  REQUIRE(lab.world.run_until([&] { return lab.status(former).in_touch; }, 10s));
  CHECK(lab.view(former)->number > stored);
  std::vector<Event> told;
  for (const sim::Recorded& r : lab.world.events()) {
    if (r.node == former && r.event.kind == kViewNotice && !r.event.is_unconfirmed) told.push_back(r.event);
  }
  REQUIRE(told.size() == 1);
  CHECK(told[0].id != lab.world.id(former));
  CHECK(told[0].details<NewView>().before == nullptr);
}

TEST_CASE("views: a node that missed the order which made it leader is not told that it leads") {
  ViewsLab lab(5, Start::off);
  const ByteVector order = lab.order(2);
  lab.world.crash(0);
  REQUIRE_FALSE(lab.give(1, order).has_value());
  REQUIRE(leader_of(*lab.view(1))->id == lab.world.id(0));
  REQUIRE(lab.agree_on(4, 60s));
  lab.world.clear_events();
  lab.world.start(0);
  REQUIRE(lab.world.run_until([&] { return lab.status(0).in_touch; }, 30s));
  for (const sim::Recorded& r : lab.world.events()) {
    if (r.node == 0 && r.event.kind == kViewNotice && !r.event.is_unconfirmed) CHECK(r.event.id != lab.world.id(0));
  }
}

TEST_CASE("views: an answer to an unproven address stays within the amplification limit") {
  ViewsLab lab(4);
  lab.world.run_for(15s);
  const auto bytes_to = [&](Index to, std::span<const Output> outputs) {
    ByteVector all;
    for (const Output& output : outputs) {
      const auto* const sent = std::get_if<Transmit>(&output);
      if (sent != nullptr && sent->to == lab.world.endpoint(to))
        all.insert(all.end(), sent->datagram.begin(), sent->datagram.end());
    }
    return all;
  };
  CoreAccess::Impl& asker = CoreAccess::impl(lab.world.core(1));
  asker.begin(lab.world.now());
  lab.views(1).send(lab.world.id(0), {lab.view(1)->number, ViewMessage::Check{1}});
  const ByteVector check = bytes_to(0, asker.end());
  lab.parts(0).contacts.own(*lab.parts(0).table.find(lab.world.id(1))).proven.reset();
  const ByteVector answer = bytes_to(1, lab.world.core(0).on_datagram(lab.world.now(), lab.world.endpoint(1), check));
  CHECK(!answer.empty());
  CHECK(answer.size() <= limits::kAmplification * check.size());
}

TEST_CASE("views: a founder that lost its disk does not begin them again") {
  ViewsLab lab(4, Start::bootstrap);
  lab.world.crash(0);
  lab.world.wipe_disk(0);
  lab.world.set_seeds(0, {1});
  lab.world.clear_events();
  lab.world.start(0);
  REQUIRE(lab.agree_on(4, 5s));
  REQUIRE(lab.within(2s, [&] { return !lab.told(0).empty(); }));
  for (const sim::Recorded& r : lab.world.events())
    CHECK((r.event.kind != kViewNotice || r.event.details<NewView>().view->members.size() == 4));
}

TEST_CASE("views: without a quorum they stop and say why, and the authority restarts them") {
  ViewsLab lab(7);
  for (Index i = 3; i < 7; ++i) lab.world.crash(i);
  REQUIRE(lab.within(60s, [&] { return lab.world.count(kViewAlarm) == 3; }));
  CHECK(lab.view(0)->number == ViewNumber{2, 1});
  CHECK_FALSE(lab.status(0).in_touch);
  CHECK(lab.status(0).reason.starts_with(
      "views have stopped at 2.1: this node reaches 3 of 7 voters, and a change needs 5"));
  REQUIRE_FALSE(lab.give(1, lab.order(3)).has_value());
  REQUIRE(lab.agree_on(3, 2s));
  lab.world.start(5);
  CHECK(lab.agree_on(4, 20s));
  CHECK(lab.view(5)->number == ViewNumber{3, 2});
}

TEST_CASE("views: in a partition only the side with a quorum moves on") {
  ViewsLab lab(9);
  lab.world.set_reachable([](Index from, Index to) { return (from < 6) == (to < 6); });
  REQUIRE(lab.agree_on(6, 40s, {6, 7, 8}));
  CHECK(lab.view(7)->number == ViewNumber{2, 1});
  lab.world.set_reachable([](Index, Index) { return true; });
  CHECK(lab.agree_on(6, 45s));
  CHECK(lab.agree_on(9, 90s));
  CHECK(leader_of(*lab.view(7))->name == "n0");
}

TEST_CASE("views: a flapping member is removed once, and returns after a quiet minute that doubles") {
  ViewsLab lab(8);
  const auto cut = [&](bool is_cut) { lab.world.set_reachable([=](Index, Index to) { return !is_cut || to != 3; }); };
  for (int flap = 0; flap < 3; ++flap) {
    cut(false);
    lab.world.run_for(20s);
    cut(true);
    lab.world.run_for(20s);
    CHECK(lab.view(0)->number.count == 2);
    CHECK_FALSE(lab.has(0, 3));
  }
  cut(false);
  lab.world.run_for(55s);
  CHECK_FALSE(lab.has(0, 3));
  REQUIRE(lab.agree_on(8, 25s));
  cut(true);
  REQUIRE(lab.agree_on(7, 20s, {3}));
  cut(false);
  lab.world.run_for(115s);
  CHECK_FALSE(lab.has(0, 3));
  CHECK(lab.agree_on(8, 25s));
}

TEST_CASE("views: a member that loses most of its packets is removed once") {
  Config config;
  config.stream_probe = false;
  ViewsLab lab(10, Start::off);
  for (const Index i : lab.running()) lab.parts(i).config = config;
  REQUIRE_FALSE(lab.give(0, lab.order(2)).has_value());
  for (const Index i : lab.running()) lab.world.set_loss(4, i, 800'000);
  REQUIRE(lab.agree_on(9, 90s, {4}));
  lab.world.run_for(120s);
  CHECK(lab.view(0)->number.count == 2);
  CHECK_FALSE(lab.has(0, 4));
}

TEST_CASE("views: a member that is slow alone is removed, but nobody when all links are slow") {
  ViewsLab lab(7);
  lab.world.run_for(20s);
  sim::LinkProfile slow;
  slow.latency = sim::Latency{sim::Latency::Shape::uniform, 2500ms, 2500ms};
  SUBCASE("alone") {
    lab.world.network().set_sender(4, slow);
    CHECK(lab.agree_on(6, 90s, {4}));
  }
  SUBCASE("all") {
    const ViewNumber before = lab.view(0)->number;
    lab.world.set_latency(700ms, 700ms);
    lab.world.run_for(50s);
    CHECK(lab.view(0)->number == before);
  }
}

TEST_CASE("views: a congested node does not repeat a message that may still wait in its queue") {
  ViewsLab lab(7);
  lab.world.run_for(20s);
  lab.world.set_latency(700ms, 700ms);
  const Overload& overload = lab.parts(3).services.get<Overload>();
  REQUIRE(lab.within(30s, [&] { return overload.congestion_patience() > 0s; }));
  const auto sent = [&] { return counter_named(lab.parts(3).counters, "view_bytes_out"); };
  lab.views(3).set_filter([](const NodeId&, const ViewMessage& message) {
    const auto* const check = std::get_if<ViewMessage::Check>(&message.body);
    return check != nullptr && check->ticket == kLeaveTicket;
  });
  const std::uint64_t before = sent();
  constexpr std::uint64_t kRound = 6 * std::uint64_t{13};  // a leaver asks the other voters four times a second
  lab.world.leave(3);
  lab.world.run_for(1300ms);
  CHECK(sent() - before == kRound);
  CHECK(lab.within(2s, [&] { return sent() - before > kRound; }));
}

TEST_CASE("views: they are decided and spread although a fifth of all datagrams is lost") {
  ViewsLab lab(8);
  lab.world.set_loss(200'000);
  for (int i = 0; i < 14; ++i) lab.add();  // too many for one datagram
  CHECK(lab.agree_on(22, 40s));
}

TEST_CASE("views: a member that missed more steps than the others keep starts from a confirmed view") {
  ViewsLab lab(4);
  lab.leave(3);
  for (std::size_t i = 0; i < ViewLog::kStepsKept + 1; ++i) {
    lab.leave(2);
    lab.world.start(2);
    REQUIRE(lab.agree_on(3, 20s));
  }
  REQUIRE(decode_view_chain(lab.chain(0))->first->number.count > 2);
  lab.world.start(3);
  CHECK(lab.agree_on(4, 20s));
}

TEST_CASE("views: a reply without a view, or of a voter that cannot vote, does not confirm a restarted voter's view") {
  ViewsLab lab(3, ViewsLab::Named{});
  lab.world.run_for(3s);
  lab.world.crash(1);
  lab.world.crash(2);
  lab.world.set_loss(0, 2, 1'000'000);
  lab.world.start(2);
  REQUIRE(lab.world.run_until([&] { return lab.parts(2).joined; }, 5s));
  lab.deliver(0, 2, {ViewNumber{}, ViewMessage::Reply{kPollTicket}});
  CHECK(!lab.views(2).is_confirmed());
  ViewNumber earlier = lab.view(2)->number;  // a copy from then may not know that it is a voter now
  --earlier.count;
  lab.deliver(0, 2, {earlier, ViewMessage::Reply{kStatusTicket, Digest{}, /*is_on_disk=*/true}});
  CHECK(!lab.views(2).is_confirmed());
  for (const bool is_able : {false, true}) {
    lab.deliver(0, 2, {lab.view(2)->number, ViewMessage::Reply{kStatusTicket, lab.view(2)->digest, is_able}});
    CHECK(lab.views(2).is_confirmed() == is_able);
  }
}

TEST_CASE("views: a leaver keeps its vote if another voter has crashed since its last answer") {
  ViewsLab lab(3);
  lab.world.run_for(3s);
  const ViewPtr view = lab.view(0);
  for (const ViewsLab::Index to : {0U, 2U})
    lab.deliver(1, to, {view->number, ViewMessage::Reply{kStatusTicket, view->digest, true}});
  lab.world.crash(1);
  lab.world.run_for(1ms);
  lab.world.leave(0);
  lab.world.run_for(2 * lab.parts(2).config.probe_interval);
  CHECK(lab.view(2)->voter_index(lab.world.id(0)).has_value());
}

TEST_CASE("views: a reply that a newcomer's leave has overtaken does not make it a voter") {
  ViewsLab lab(1, ViewsLab::Start::bootstrap);
  const ViewPtr view = lab.view(0);
  const auto newcomer = lab.add();
  REQUIRE(lab.world.run_until([&] { return !lab.views(0).wanted().added.empty(); }, 10s));
  lab.world.crash(newcomer);
  lab.deliver(newcomer, 0, {view->number, ViewMessage::Check{kLeaveTicket}});
  lab.deliver(newcomer, 0, {view->number, ViewMessage::Reply{kStatusTicket, view->digest, true}});
  lab.world.run_for(5s);
  CHECK(!lab.has(0, newcomer));
}

TEST_CASE("views: a leaving newcomer waits for voters that are down, because they may have begun to add it") {
  ViewsLab lab(2);
  lab.world.set_pause(1, true);
  const auto newcomer = lab.add();
  lab.world.run_for(30s);
  REQUIRE(lab.view(newcomer));
  lab.world.leave(newcomer);
  const auto has_ended = [&] { return lab.world.count(Event::Kind::left) > 0; };
  CHECK_FALSE(lab.world.run_until(has_ended, 4s));
  CHECK(lab.world.run_until(has_ended, 2s));
  const auto is_warning = [](const sim::Recorded& r) {
    return r.event.reason.find("may get a vote") != std::string::npos;
  };
  CHECK(std::ranges::count_if(lab.world.events(), is_warning) == 1);
  lab.world.set_pause(1, false);
  lab.world.run_for(5s);
  CHECK(!lab.has(0, newcomer));
}

TEST_CASE("views: a voter that has prevoted to add a newcomer does not answer its leave") {
  ViewsLab lab(2);
  const Index proposer = lab.proposer(0), voter = lab.proposer(1);
  const ViewNumber number = lab.view(voter)->number;
  lab.views(proposer).set_filter([](const NodeId&, const ViewMessage& message) {
    return !std::holds_alternative<ViewMessage::Vote>(message.body) &&
           !std::holds_alternative<ViewMessage::Backed>(message.body);
  });
  const Index newcomer = lab.add();
  lab.world.run_for(5s);
  REQUIRE(lab.view(voter)->number == number);
  ViewMessage::Vote later{.round = 8};
  later.signature = statement_of(number, later).sign(lab.parts(proposer).identity, lab.world.cluster());
  lab.world.crash(proposer);  // with both prevotes, so it completes the change when it returns
  SUBCASE("in a later round") { lab.deliver(proposer, voter, {number, later}); }
  SUBCASE("after a restart") {
    lab.world.crash(voter);
    lab.world.start(voter);
  }
  lab.world.run_for(100ms);
  std::vector<std::uint32_t> answered;
  lab.views(voter).set_filter([&](const NodeId&, const ViewMessage& message) {
    if (const auto* const reply = std::get_if<ViewMessage::Reply>(&message.body)) answered.push_back(reply->ticket);
    return true;
  });
  for (const std::uint32_t ticket : {kLeaveTicket, kStatusTicket})
    lab.deliver(newcomer, voter, {number, ViewMessage::Check{ticket}});
  CHECK(answered == std::vector{kStatusTicket});
}

TEST_CASE("views: the replies to the backlog of a pause stay within the asker's rate limit") {
  ViewsLab lab(3);
  lab.world.set_pause(1, true);
  for (std::uint32_t i = 0; i < kViewsRate.burst() + 20; ++i) {
    lab.say(0, 1, ViewMessage::Check{kStatusTicket});
    lab.world.run_for(15ms);
  }
  lab.world.set_pause(1, false);
  lab.world.run_for(100ms);
  CHECK(!lab.parts(0).quotas.floods(lab.world.now(), *lab.parts(0).table.find(lab.world.id(1))));
}

TEST_CASE("views: the replies to a backlog of checks leave room for votes") {
  ViewsLab lab(3);
  for (std::uint32_t i = 0; i < kViewsRate.burst(); ++i)
    lab.deliver(0, 1, {lab.view(0)->number, ViewMessage::Check{kStatusTicket}});
  lab.world.run_for(2ms);
  Pacer& pacer = CoreAccess::impl(lab.world.core(1)).sender.pacer();
  CHECK(pacer.allows(*lab.parts(1).table.find(lab.world.id(0)), kViewMessage));
}
