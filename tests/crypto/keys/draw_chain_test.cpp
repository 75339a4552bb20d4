#include "crypto/keys/draw_chain.h"

#include "crypto/helpers.h"
#include "crypto/keys/announcement.h"

namespace quorumor {
namespace {

constexpr std::uint32_t kShort = 100;
constexpr std::uint64_t kFirst = 480'000;

WallTime hour(std::uint64_t number) { return wall_from_seconds(static_cast<std::int64_t>(3600 * number)); }

TEST_CASE("golden vectors: a chain's tip, its first and its last links, and the seeds that follow from them") {
  const test::Vectors v("crypto/draw.txt");
  const DrawChain chain(SigningKey::from_seed(test::array_at<32>(v, "identity_seed")));
  CHECK(to_hex(chain.tip()) == to_hex(v.at("tip")));
  const DrawOrigin origin{DrawNumber{kFirst}, chain.tip()};
  for (const std::uint64_t i : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{2}, std::uint64_t{kDrawLinks - 1}}) {
    CAPTURE(i);
    const auto link = chain.link(origin, hour(kFirst + i));
    REQUIRE(link);
    CHECK(to_hex(*link) == to_hex(v.at("link_" + std::to_string(i))));
    CHECK(to_hex(observer_seed(test::array_at<32>(v, "cluster"), test::array_at<16>(v, "signer"), *link)) ==
          to_hex(v.at("observer_seed_" + std::to_string(i))));
  }
}

TEST_CASE("a keymaster has one link for each hour, and no other passes for it") {
  const DrawChain chain(test::test_key("keymaster"), kShort);
  const DrawOrigin origin{DrawNumber{kFirst}, chain.tip()};
  for (std::uint64_t i = 0; i < kShort; ++i) {
    const auto link = chain.link(origin, hour(kFirst + i) + std::chrono::minutes(59));
    REQUIRE(link);
    for (std::uint64_t other = 0; other < kShort; ++other) {
      REQUIRE(is_link(origin, DrawNumber{kFirst + other}, *link) == (other == i));
    }
  }
  CHECK_FALSE(is_link(origin, DrawNumber{kFirst}, chain.tip()));
  CHECK_FALSE(is_link(origin, DrawNumber{kFirst - 1}, chain.tip()));
}

TEST_CASE("outside a chain's hours, without one, or with another one, there is no link") {
  const DrawChain chain(test::test_key("keymaster"), kShort);
  const DrawOrigin origin{DrawNumber{kFirst}, chain.tip()};
  CHECK_FALSE(chain.link(origin, hour(kFirst - 1)));
  CHECK(chain.link(origin, hour(kFirst)));
  CHECK(chain.link(origin, hour(kFirst + kShort - 1)));
  CHECK_FALSE(chain.link(origin, hour(kFirst + kShort)));
  CHECK_FALSE(chain.link(std::nullopt, hour(kFirst)));
  CHECK_FALSE(chain.link(DrawOrigin{DrawNumber{kFirst}, test::test_digest("another")}, hour(kFirst)));
  CHECK_FALSE(chain.link(origin, wall_from_seconds(-1)));
  // A number that would take years to hash.
  CHECK_FALSE(is_link({DrawNumber{0}, chain.tip()}, DrawNumber{~std::uint64_t{0}}, chain.tip()));
}

TEST_CASE("a restored directory has the same links, another key has others") {
  const DrawChain one(test::test_key("keymaster"), kShort), again(test::test_key("keymaster"), kShort);
  CHECK(one.tip() == again.tip());
  CHECK(one.tip() != DrawChain(test::test_key("other"), kShort).tip());
}

TEST_CASE("an announcement is void without the link of the hour in which it is signed; a retirement needs none") {
  const DrawChain chain(test::test_key("keymaster"), kShort);
  const DrawOrigin origin{DrawNumber{kFirst}, chain.tip()};
  Announcement a;
  a.epoch = Epoch{1};
  a.signed_at = hour(kFirst + 7);
  a.link = *chain.link(origin, a.signed_at);
  CHECK(shows_due_link(a, origin));
  CHECK_FALSE(shows_due_link(a, std::nullopt));
  a.signed_at = hour(kFirst + 8);
  CHECK_FALSE(shows_due_link(a, origin));
  a.kind = AnnouncementKind::retire;
  CHECK(shows_due_link(a, std::nullopt));
}

}  // namespace
}  // namespace quorumor
