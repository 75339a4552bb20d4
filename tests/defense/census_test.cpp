#include "membership/parts/peers/census.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

constexpr std::uint32_t kTenth = 100'000;

TEST_CASE("census: a newcomer judges once it has heard a quarter of its cluster, whatever it was told") {
  Census census;
  CHECK(census.may_judge());  // nothing is stated yet
  census.set_stated(40, kTenth);
  CHECK(!census.may_judge());
  census.on_live(2, 9);
  CHECK(!census.knows_enough());
  census.on_live(9, 40);
  CHECK(census.knows_enough());
  CHECK(!census.may_judge());
  census.end_patience();  // the other 31 do not answer
  CHECK(!census.knows_enough());
  CHECK(census.live() == 9);
  census.on_live(10, 40);
  CHECK(census.may_judge());
  CHECK(census.knows_enough());
  CHECK(census.live() == 40);
}

TEST_CASE("census: the liars alone are never enough") {
  for (const std::uint32_t beta_ppm : {0U, kTenth, 250'000U, 333'333U}) {
    for (std::uint32_t members = Census::kLeast; members < 200; ++members) {
      const std::size_t liars = std::max<std::size_t>(1, std::size_t{members} * beta_ppm / 1'000'000);
      Census census;
      census.set_stated(members, beta_ppm);
      census.on_live(1 + liars, members);
      REQUIRE(!census.may_judge());
      census.on_live(members - liars, members);  // and all that are honest always are
      REQUIRE(census.may_judge());
    }
  }
}

TEST_CASE("census: a node that has once heard a quarter of its cluster may judge it for good, also after a restart") {
  Census census;
  census.set_stated(40, kTenth);
  census.on_live(10, 40);
  census.on_live(2, 2);  // nearly all are gone, or it is cut off from them
  CHECK(census.may_judge());
  CHECK(!census.knows_enough());
  census.set_stated(1000, kTenth);
  CHECK(census.may_judge());
  Census restarted(census.most_heard());
  restarted.set_stated(40, kTenth);
  CHECK(restarted.may_judge());
  Census was_eclipsed(5);
  was_eclipsed.set_stated(40, kTenth);
  CHECK(!was_eclipsed.may_judge());
}

TEST_CASE("census: members heard before the announcement count too; few members are never too few") {
  Census old;
  old.on_live(30, 30);
  old.on_live(1, 1);
  old.set_stated(40, kTenth);
  CHECK(old.may_judge());
  Census small;
  small.set_stated(3, kTenth);
  CHECK(small.may_judge());
  small.set_stated(5, kTenth);
  CHECK(!small.may_judge());
}

TEST_CASE("census: an eclipsed keymaster lowers it to a quarter at most") {
  CHECK(census_to_state(5, 1000) == 250);
  CHECK(census_to_state(300, 1000) == 300);
  CHECK(census_to_state(4000, 1000) == 4000);
  CHECK(census_to_state(2, 3) == 2);
  Census of_a_liar;
  of_a_liar.set_stated(~std::uint32_t{0}, kTenth);
  CHECK(census_to_state(5, of_a_liar.stated()) == Census::kMost / 4);
}

TEST_CASE("census: it is outgrown when the members that may lie could satisfy a newcomer alone") {
  constexpr std::uint32_t kFifth = 200'000;
  CHECK_FALSE(Census::is_outgrown(1, 3, kTenth));
  CHECK(Census::is_outgrown(1, 4, kTenth));
  CHECK_FALSE(Census::is_outgrown(20, 39, kTenth));
  CHECK(Census::is_outgrown(20, 40, kTenth));  // four liars and the newcomer are a quarter of 20
  CHECK_FALSE(Census::is_outgrown(1000, 1240, kFifth));
  CHECK(Census::is_outgrown(1000, 1245, kFifth));
  CHECK(Census::is_outgrown(20, 80, 0));
  for (std::size_t n = 1; n < 2000; ++n)
    CHECK_FALSE(Census::is_outgrown(n, n, 333'333));  // or rotations would never end
}

}  // namespace
}  // namespace quorumor
