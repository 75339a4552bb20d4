#include "services/views/chain/ownership.h"
#include "support/view_cast.h"

#include <doctest/doctest.h>
#include <set>

namespace quorumor::test {

TEST_CASE("voters and quorum follow from the size and beta") {
  struct Row {
    std::size_t members;
    std::uint32_t beta_ppm;
    std::size_t voters, quorum;
  };
  const ViewCast cast(1000);
  for (const Row& row : {Row{1, 100'000, 1, 1}, Row{2, 100'000, 2, 2}, Row{3, 100'000, 3, 2}, Row{4, 100'000, 4, 3},
                         Row{30, 100'000, 30, 17}, Row{100, 100'000, 100, 56}, Row{101, 100'000, 100, 56},
                         Row{1000, 200'000, 259, 173}, Row{301, 333'333, 301, 201}}) {
    CAPTURE(row.members);
    const ViewPtr view = cast.view(row.members, row.beta_ppm);
    CHECK(view->voters.size() == row.voters);
    CHECK(view->quorum() == row.quorum);
  }
  CHECK(cast.view(1000)->voters.size() == 100);
}

TEST_CASE("drawn voters come from the zones in proportion, and depend on the seed") {
  ViewCast cast(600, 3);
  for (std::size_t i = 0; i < 300; ++i) cast.members[i].zone = "big";
  const ViewPtr view = cast.view(600);
  std::map<std::string, int> by_zone;
  for (const ViewVoter& voter : view->voters) ++by_zone[view->find(voter.id)->zone];
  CHECK(std::abs(by_zone["big"] - 50) <= 1);
  for (const char* zone : {"z0", "z1", "z2"}) CHECK(std::abs(by_zone[zone] - 17) <= 1);
  CHECK(apply_change(*view, {.seed = {std::byte{1}}})->voters != view->voters);
}

TEST_CASE("cutting off members lowers neither the tolerated liars nor the voters below 3f + 1") {
  const ViewCast cast(100);
  ViewPtr view = cast.view(100);
  for (std::size_t end = 100; end > 20; end -= 10) {
    view = apply_change(*view, cast.removing(end - 10, end, RemovalReason::silent));
    CHECK(view->tolerated == 10);
    CHECK(view->voters.size() == std::max<std::size_t>(end - 10, 31));
  }
  CHECK(view->members.size() == 20);

  SUBCASE("a liar that leaves lowers f by one") {
    view = apply_change(*view, cast.removing(0, 1, RemovalReason::left));
    CHECK(view->tolerated == 9);
    CHECK(view->voters.size() == 28);
  }
  SUBCASE("a retained voter that returns votes once") {
    view = apply_change(*view, cast.adding(20, 30));
    CHECK(view->members.size() == 30);
    CHECK(view->voters.size() == 31);
    CHECK(decode_view(encode_view(*view))->voters == view->voters);
  }
  SUBCASE("only a signed departure removes a retained voter") {
    CHECK_FALSE(apply_change(*view, cast.removing(20, 21, RemovalReason::silent)));
    CHECK_FALSE(apply_change(*view, cast.removing(20, 21, RemovalReason::evicted))->voter_index(cast.members[20].id));
  }
}

TEST_CASE("an orderly shrink after crashes ends with one member that is its own quorum") {
  const ViewCast cast(100);
  ViewPtr view = apply_change(*cast.view(100), cast.removing(60, 100, RemovalReason::silent));
  for (std::size_t left = 60; left > 1; --left) {
    REQUIRE(view->quorum() <= view->members.size());
    view = apply_change(*view, cast.removing(left - 1, left, RemovalReason::left));
  }
  CHECK(view->quorum() == 1);
  CHECK_FALSE(apply_change(*view, cast.removing(0, 1, RemovalReason::left)));
}

TEST_CASE("a change must fit its view") {
  const ViewCast cast(6);
  const ViewPtr view = cast.view(4);
  CHECK_FALSE(apply_change(*view, {}));
  CHECK_FALSE(apply_change(*view, cast.adding(3, 4)));
  CHECK_FALSE(apply_change(*view, cast.removing(5, 6, RemovalReason::left)));
  ViewChange change = cast.adding(0, 1);
  change.added[0].roles = {"web"};
  CHECK(leader_of(*apply_change(*view, change), {.role = "web"})->rank == 0);
  ViewChange both = change;
  both.removed = cast.removing(0, 1, RemovalReason::left).removed;
  CHECK_FALSE(apply_change(*view, both));
  change.added[0].identity = cast.members[5].identity;
  CHECK_FALSE(apply_change(*view, change));
}

TEST_CASE("the leader is the oldest member, and one that returns is the youngest") {
  const ViewCast cast(20, 2);
  ViewPtr view = apply_change(*cast.view(3), cast.adding(3, 20));
  CHECK(leader_of(*view)->name == "n0");
  CHECK(leader_of(*view, {.zone = "z1"})->name == "n1");
  CHECK(leader_of(*view, {.role = "web"}) == nullptr);
  view = apply_change(*view, cast.removing(0, 1, RemovalReason::silent));
  view = apply_change(*view, cast.adding(0, 1));
  CHECK(leader_of(*view)->name == "n1");
}

TEST_CASE("a new member takes only its share of keys, and replicas spread over zones") {
  const ViewCast cast(10, 3);
  const ViewPtr before = cast.view(9), after = cast.view(10);
  int moved = 0;
  for (int i = 0; i < 1000; ++i) {
    const std::string key = std::to_string(i);
    const auto owners = owners_of(*after, as_bytes(key), 3);
    REQUIRE(std::set{owners[0]->zone, owners[1]->zone, owners[2]->zone}.size() == 3);
    if (owners_of(*before, as_bytes(key), 1)[0]->id == owners[0]->id) continue;
    REQUIRE(owners[0]->name == "n9");
    ++moved;
  }
  CHECK(std::abs(moved - 100) < 35);
  CHECK(owners_of(*after, {}, 20, {.zone = "z1"}).size() == 3);
}

}  // namespace quorumor::test
