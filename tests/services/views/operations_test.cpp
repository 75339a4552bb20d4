// What operators do to a cluster in which everybody votes.
#include "services/joining/commands.h"
#include "views_lab.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("operations: the only voter stays for a successor that has no view yet") {
  ViewsLab lab(1, ViewsLab::Start::bootstrap);
  for (ViewsLab::Index old = 0; old < 3; ++old) {
    lab.add();
    REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 5s));
    lab.leave(old);
    REQUIRE(lab.settle(2s));
  }
}

TEST_CASE("operations: a successor is ready once it is in the view, and then all predecessors may stop") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  for (int i = 0; i < 3; ++i) lab.add();
  for (ViewsLab::Index i = 3; i < 6; ++i) {
    REQUIRE(lab.world.run_until([&] { return lab.status(i).is_on && lab.status(i).is_ready; }, 10s));
    CHECK(lab.status(i).is_member);
  }
  lab.leave_together({0, 1, 2});
  CHECK(lab.settle(2s));
}

TEST_CASE("operations: without a quorum a newcomer is ready after 30 periods") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.world.crash(1);
  lab.world.crash(2);
  const ViewsLab::Index late = lab.add();
  lab.world.run_for(29s);
  CHECK_FALSE(lab.status(late).is_ready);
  lab.world.run_for(3s);
  CHECK(lab.status(late).is_ready);
}

TEST_CASE("operations: a leave next to a crash keeps the vote, and says so") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.world.run_for(3s);
  lab.world.crash(2);
  lab.leave(1);
  CHECK(lab.view(0)->voter_index(lab.world.id(1)).has_value());
  const auto says_so = [](const sim::Recorded& r) {
    return r.event.reason.starts_with("this node could not hand over");
  };
  CHECK(std::ranges::count_if(lab.world.events(), says_so) == 1);
  lab.world.start(1);
  CHECK(lab.settle(30s));
}

TEST_CASE("operations: newcomers may leave at any moment of their admission") {
  for (Duration after = 1s; after < 3s; after += 110ms) {
    ViewsLab lab(3, ViewsLab::Start::bootstrap);
    lab.world.set_latency(20ms, 40ms);
    for (int i = 0; i < 3; ++i) lab.add();
    lab.world.run_for(after);
    lab.leave_together({3, 4, 5});
    CHECK(lab.settle(3s));
  }
}

TEST_CASE("operations: a cluster without a keymaster grows tenfold") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.leave(0);
  for (int i = 0; i < 28; ++i) lab.add();
  CHECK(lab.settle(20s));
}

TEST_CASE("operations: one holder is believed only if all have answered, and none names another view") {
  ViewsLab lab(2, ViewsLab::Start::bootstrap);
  lab.leave(0);
  lab.drop<ViewMessage::Reply>(1);
  const ViewsLab::Index liar = lab.add(), victim = lab.add();
  lab.add();
  lab.world.run_for(1s);
  lab.drop<ViewMessage::Reply>(liar);
  std::size_t asked_for_view = 0;
  lab.views(victim).set_filter([&](const NodeId&, const ViewMessage& m) {
    asked_for_view += std::holds_alternative<ViewMessage::Request>(m.body) ? 1 : 0;
    return true;
  });
  const auto lie = [&] {
    for (int i = 0; i < 60; ++i) {
      lab.say(liar, victim, ViewMessage::Reply{kPollTicket, Digest{std::byte{1}}, true}, ViewNumber{1, 99});
      lab.world.run_for(100ms);
    }
  };
  lie();  // the honest holder is silent
  lab.drop<ViewMessage::Part>(1);
  lie();  // and now it answers
  CHECK(asked_for_view == 0);
}

TEST_CASE("operations: members that are no voters cannot replace a view that has its quorum") {
  ViewsLab lab(4, ViewsLab::Start::bootstrap);
  for (const ViewsLab::Index i : lab.running()) lab.drop<ViewMessage::Part>(i);
  const std::array liars{lab.add(), lab.add()};
  lab.world.run_for(2s);
  for (const ViewsLab::Index liar : liars) lab.drop<ViewMessage::Reply>(liar);
  std::size_t asked_for_view = 0;
  lab.views(0).set_filter([&](const NodeId&, const ViewMessage& m) {
    const auto* const request = std::get_if<ViewMessage::Request>(&m.body);
    if (request != nullptr && request->parcel.kind == Parcel::Kind::view) ++asked_for_view;
    return !std::holds_alternative<ViewMessage::Part>(m.body);
  });
  for (int i = 0; i < 100; ++i) {
    for (const ViewsLab::Index liar : liars) {
      lab.say(liar, 0, ViewMessage::Reply{kPollTicket, Digest{std::byte{1}}, true}, ViewNumber{1, 99});
    }
    lab.world.run_for(100ms);
  }
  CHECK(asked_for_view == 0);
}

TEST_CASE("operations: a newcomer hears only of the present view, however old the order is") {
  ViewsLab lab(4);
  lab.leave(0);
  lab.leave(1);
  const ViewsLab::Index late = lab.add();
  REQUIRE(lab.settle(10s));
  REQUIRE_FALSE(lab.told(late).empty());
  for (const Event& event : lab.told(late)) CHECK(event.name == "n2");
}

TEST_CASE("operations: a member that catches up is not told the leaders in between") {
  ViewsLab lab(9);
  lab.world.run_for(2s);
  lab.world.set_reachable([](ViewsLab::Index from, ViewsLab::Index to) { return from != 8 && to != 8; });
  for (ViewsLab::Index i = 0; i < 4; ++i) lab.leave(i);
  lab.world.clear_events();
  lab.world.set_reachable([](ViewsLab::Index, ViewsLab::Index) { return true; });
  REQUIRE(lab.within(30s, [&] { return !lab.told(8).empty() && lab.view(8)->number == lab.view(4)->number; }));
  for (const Event& event : lab.told(8)) CHECK(event.name == "n4");
}

TEST_CASE("operations: a voter with a full disk does not count for the quorum") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.world.run_for(2s);
  lab.world.set_disk_fault(2, sim::Disk::Fault::fail);
  lab.world.crash(0);
  REQUIRE(lab.within(30s, [&] { return !lab.status(1).in_touch; }));
  CHECK(lab.status(1).reason.find("n2 [runs, but cannot vote]") != std::string::npos);
  lab.world.set_disk_fault(2, sim::Disk::Fault::none);
  CHECK(lab.settle(15s));
}

TEST_CASE("operations: a repeated order fails until it is on disk") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.world.run_for(2s);
  lab.world.set_disk_fault(2, sim::Disk::Fault::fail);
  const ByteVector order = lab.order(2);
  lab.give(2, order);
  CHECK(lab.give(2, order));
  lab.world.set_disk_fault(2, sim::Disk::Fault::none);
  lab.world.run_for(2 * DurableFile::kRetry);
  CHECK_FALSE(lab.give(2, order));
}

TEST_CASE("operations: applications hear of the view again when the quorum returns") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.world.run_for(2s);
  lab.world.clear_events();
  for (const ViewsLab::Index i : {1U, 2U}) lab.world.set_pause(i, true);
  REQUIRE(lab.within(20s, [&] { return !lab.status(0).in_touch; }));
  for (const ViewsLab::Index i : {1U, 2U}) lab.world.set_pause(i, false);
  REQUIRE(lab.settle(30s));
  REQUIRE(lab.told(0).size() == 1);
  CHECK(lab.told(0)[0].details<NewView>().before == nullptr);
}

TEST_CASE("operations: after two bootstraps all raise an alarm, and one half stops for good") {
  ViewsLab lab(3, ViewsLab::Start::bootstrap);
  lab.world.start(lab.world.add(spec("n3")), true);
  lab.world.run_for(100ms);
  lab.world.start(lab.world.add(spec("n4", {3})));
  lab.world.start(lab.world.add(spec("n5", {3})));
  lab.world.run_for(15s);
  lab.world.act(4, [&](NodeCore& core) {
    return core.call(lab.world.now(), AddSeeds{std::array{lab.world.endpoint(1)}});
  });
  const auto is_forked = [&](ViewsLab::Index i) { return lab.status(i).is_forked; };
  REQUIRE(lab.within(120s, [&] { return std::ranges::all_of(lab.running(), is_forked); }));
  lab.world.run_for(20s);
  const ViewsLab::Index loser = lab.status(0).in_touch ? 3 : 0;
  lab.world.crash(loser + 1);
  lab.world.start(loser + 1);
  lab.world.run_for(20s);
  for (const ViewsLab::Index i : lab.running()) {
    CHECK(lab.status(i).in_touch == (i / 3 != loser / 3));
    CHECK(lab.view(i)->members.size() == 3);
  }
  lab.world.clear_events();  // each bootstrap has made its own views
  REQUIRE_FALSE(lab.give(0, lab.order(2)).has_value());
  REQUIRE(lab.settle(20s));
  CHECK_FALSE(std::ranges::any_of(lab.running(), is_forked));
}
