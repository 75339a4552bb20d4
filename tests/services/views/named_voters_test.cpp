// Agreed views with named voters.
#include "views_lab.h"

using namespace quorumor;
using namespace quorumor::test;
using Named = ViewsLab::Named;

TEST_CASE("named voters: only they vote, and f follows from their number") {
  ViewsLab lab(12, Named{3});
  CHECK(lab.view(5)->voters.size() == 3);
  CHECK(lab.view(5)->tolerated == 0);
  CHECK_FALSE(lab.status(5).is_voter);
  lab.add(true);
  REQUIRE(lab.settle(10s));
  CHECK(lab.view(5)->voters.size() == 4);
  CHECK(lab.view(5)->tolerated == 1);
  CHECK(decode_view(encode_view(*lab.view(5)))->voters == lab.view(5)->voters);
}

TEST_CASE("named voters: a second voter gets its vote only once it answers checks") {
  ViewsLab lab(3, Named{1});
  const ViewsLab::Index second = lab.add(true);
  lab.drop<ViewMessage::Reply>(second);
  lab.world.run_for(20s);
  CHECK(lab.view(0)->voters.size() == 1);
  lab.views(second).set_filter({});
  CHECK(lab.within(20s, [&] { return lab.view(0)->voters.size() == 2; }));
}

TEST_CASE("named voters: one that leaves or crashes stops leading, and keeps its vote") {
  ViewsLab lab(5, Named{3});
  SUBCASE("leaves") { lab.leave(0); }
  SUBCASE("crashes") { lab.world.crash(0); }
  REQUIRE(lab.settle(15s));
  CHECK(lab.view(4)->voters.size() == 3);
  CHECK(lab.view(4)->voter_index(lab.world.id(0)).has_value());
  lab.world.crash(1);
  lab.world.start(0);
  CHECK(lab.within(15s, [&] { return !lab.has(4, 1) && lab.status(4).in_touch; }));
}

TEST_CASE("named voters: their own checks remove members whose observers have vanished") {
  ViewsLab lab(20, Named{3});
  for (ViewsLab::Index i = 3; i < 20; ++i) lab.world.crash(i);
  CHECK(lab.settle(12s));
}

TEST_CASE("named voters: a pause of 3 s and a fifth of all datagrams lost remove nobody") {
  ViewsLab lab(10, Named{3});
  const ViewNumber before = lab.view(0)->number;
  lab.world.set_loss(200'000);
  for (ViewsLab::Index i = 3; i < 10; ++i) {
    lab.world.set_pause(i, true);
    lab.world.run_for(3s);
    lab.world.set_pause(i, false);
    lab.world.run_for(5s);
  }
  CHECK(lab.view(0)->number == before);
}

TEST_CASE("named voters: after a full stop in any order, any two of three go on") {
  for (ViewsLab::Index absent = 0; absent < 3; ++absent) {
    ViewsLab lab(6, Named{3});
    for (const ViewsLab::Index i : {3U, 0U, 1U, 4U, 2U, 5U}) lab.leave(i);
    for (ViewsLab::Index i = 0; i < 3; ++i) {
      lab.world.set_seeds(i, {(i + 1) % 3, (i + 2) % 3});
      if (i != absent) lab.world.start(i);
    }
    CHECK(lab.settle(15s));
  }
}

TEST_CASE("named voters: a lone voter returns to the view by itself") {
  ViewsLab lab(3, Named{1});
  lab.leave(0);
  CHECK_FALSE(lab.has(1, 0));
  lab.world.start(0);
  CHECK(lab.settle(10s));
}

TEST_CASE("named voters: a restarted lone voter goes on although its seeds and all other members are gone") {
  for (const bool has_seeds : {false, true}) {
    CAPTURE(has_seeds);
    ViewsLab lab(3, Named{1});
    lab.world.run_for(12s);  // until the snapshot lists the others
    for (ViewsLab::Index i = 0; i < 3; ++i) lab.world.crash(i);
    if (has_seeds) lab.world.set_seeds(0, {1, 2});
    lab.world.start(0);
    lab.world.run_for(5s);
    CHECK_FALSE(lab.parts(0).joined);
    CHECK(lab.within(10s, [&] { return lab.status(0).is_ready; }));
    CHECK(lab.settle(45s));
  }
}

TEST_CASE("named voters: voters in quarantine take over when no member is left") {
  ViewsLab lab(4, Named{3});
  for (ViewsLab::Index i = 0; i < 3; ++i) {
    lab.world.crash(i);
    REQUIRE(lab.within(15s, [&] { return !lab.has(3, i); }));
    lab.world.start(i);
    REQUIRE(lab.within(10s, [&] { return lab.status(i).in_touch && lab.status(i).is_ready; }));
  }
  lab.world.crash(3);
  CHECK(lab.within(15s, [&] { return !lab.has(0, 3); }));
}

TEST_CASE("named voters: a running voter that a forced leave has removed returns") {
  ViewsLab lab(5, Named{4});
  lab.world.set_pause(3, true);
  REQUIRE_FALSE(sim::force_leave(lab.world, 3, 4).has_value());
  REQUIRE(lab.within(5s, [&] { return !lab.has(4, 3) && lab.view(4)->voters.size() == 3; }));
  lab.world.set_pause(3, false);
  CHECK(lab.within(30s, [&] { return lab.has(4, 3) && lab.view(4)->voters.size() == 4; }));
}

TEST_CASE("named voters: a vote ends by retiring, revocation, a forced leave or a credential without the role") {
  ViewsLab lab(5, Named{4});
  SUBCASE("retiring") {
    REQUIRE_FALSE(lab.retire(3).has_value());
    REQUIRE(lab.within(3s, [&] { return lab.status(3).is_relieved; }));
    CHECK_FALSE(lab.status(3).is_voter);
  }
  SUBCASE("revocation after a crash") {
    lab.world.crash(3);
    REQUIRE(lab.settle(15s));
    REQUIRE_FALSE(sim::revoke(lab.world, 3, 4).has_value());
  }
  SUBCASE("a forced leave after a leave") {
    lab.leave(3);
    REQUIRE_FALSE(sim::force_leave(lab.world, 3, 4).has_value());
  }
  SUBCASE("the role") {
    Credential renewed = sim::next_credential(lab.world, 3).credential;
    renewed.roles.clear();
    sim::install(lab.world, 3, issue_credential(lab.world.authority(), lab.world.cluster(), renewed));
  }
  REQUIRE(lab.within(5s, [&] { return lab.view(4)->voters.size() == 3; }));
  lab.world.run_for(10s);
  CHECK_FALSE(lab.view(4)->voter_index(lab.world.id(3)).has_value());
  CHECK(lab.view(4)->tolerated == 0);
}

TEST_CASE("named voters: none retires if no quorum would remain") {
  ViewsLab lab(3, Named{3});
  lab.world.crash(2);
  REQUIRE(lab.settle(15s));
  const auto refusal = lab.retire(1);
  REQUIRE(refusal.has_value());
  CHECK(refusal->message.ends_with("or give --force"));
  REQUIRE_FALSE(lab.retire(1, true).has_value());
  lab.world.run_for(10s);
  CHECK(lab.view(0)->voters.size() == 3);
  CHECK_FALSE(lab.status(1).is_relieved);
}

TEST_CASE("named voters: a liar cannot turn a leave into the end of a vote") {
  ViewsLab lab(4, Named{4});
  const ViewsLab::Index liar = lab.proposer(0), leaver = (liar + 1) % 4;
  lab.drop<ViewMessage::Proposal>(liar);
  lab.world.leave(leaver);
  lab.world.run_for(50ms);
  lab.propose(liar, 0, {.seed = lab.view(liar)->seed, .removed = {{lab.world.id(leaver), RemovalReason::retired}}});
  REQUIRE(lab.within(5s, [&] { return !lab.has(liar, leaver); }));
  CHECK(lab.view(liar)->voters.size() == 4);
}

TEST_CASE("named voters: a newcomer needs more than f holders of the role") {
  ViewsLab lab(10, Named{4});
  for (ViewsLab::Index i = 1; i < 4; ++i) lab.world.crash(i);
  const ViewsLab::Index late = lab.add();
  lab.world.run_for(40s);
  CHECK(lab.view(late) == nullptr);
  lab.world.start(1);
  CHECK(lab.within(15s, [&] { return lab.view(late) != nullptr; }));
}

TEST_CASE("named voters: a newcomer hears of no view while only a stale voter runs") {
  ViewsLab lab(3, Named{3});
  lab.world.run_for(2s);
  lab.world.crash(0);
  REQUIRE(lab.settle(15s));
  lab.leave_together({1, 2});
  lab.world.start(0);
  const ViewsLab::Index late = lab.add();
  REQUIRE(lab.within(30s, [&] { return lab.view(late) != nullptr; }));
  lab.world.run_for(5s);
  CHECK(lab.told(late).empty());
}

TEST_CASE("named voters: a forced leave ends the vote of a member that a new voter never knew") {
  ViewsLab lab(3, Named{3});
  lab.leave(0);
  lab.world.run_for(20s);
  const ViewsLab::Index heir = lab.add(true);
  REQUIRE(lab.settle(10s));
  REQUIRE(lab.parts(heir).table.find(lab.world.id(0)) == nullptr);
  REQUIRE_FALSE(sim::force_leave(lab.world, 0, 1).has_value());
  CHECK(lab.within(10s, [&] { return lab.view(heir)->voters.size() == 3; }));
}

TEST_CASE("named voters: a member that was away does not follow steps that only revoked voters signed") {
  ViewsLab lab(3, Named{1});
  lab.world.run_for(12s);
  lab.world.crash(2);
  const ViewsLab::Index heir = lab.add(true);
  REQUIRE(lab.settle(20s));
  REQUIRE_FALSE(lab.retire(0).has_value());
  REQUIRE(lab.within(5s, [&] { return lab.status(0).is_relieved; }));
  lab.leave(0);
  REQUIRE_FALSE(sim::revoke(lab.world, 0, heir).has_value());
  lab.world.clear_events();
  lab.world.set_seeds(2, {heir});
  for (const ViewsLab::Index i : lab.running()) lab.drop<ViewMessage::Part>(i);
  lab.world.start(2);
  lab.world.run_for(3s);  // it learns of the revocation
  for (const ViewsLab::Index i : lab.running()) lab.views(i).set_filter({});
  const ViewNumber present = lab.view(heir)->number;
  REQUIRE(lab.within(20s, [&] { return lab.view(2)->number == present; }));
  CHECK(decode_view_chain(lab.chain(2))->first->number == present);
}
