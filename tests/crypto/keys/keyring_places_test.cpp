// Who has a place in the ring: epochs with keys, epochs whose key nobody gave, those of revoked signers, and what is
// presumed to have retired.
#include "crypto/keys/keyring.h"

#include <algorithm>

#include "keyring_fixture.h"

namespace quorumor {
namespace {

using namespace test;

NodeId signer_number(unsigned n) {
  NodeId out{};
  out[0] = std::byte(n);
  return out;
}

// As `announce`, by one of several keymasters, with a commitment that nobody stands above if `high`.
SignedAnnouncement announce_by(unsigned signer, std::uint64_t epoch, const std::string& name, const Digest& predecessor,
                               std::int64_t signed_at_s, bool high = false) {
  Announcement a = announce(epoch, name, predecessor, signed_at_s).announcement;
  a.signer = signer_number(signer);
  if (high) {
    a.commitment.fill(std::byte{0xff});
    a.commitment[31] = std::byte(signer);
  }
  return sign_announcement(test_key("keymaster"), kCluster, a);
}

Keyring::IsRevoked revoked(std::initializer_list<unsigned> signers) {
  const std::vector<unsigned> out(signers);
  return [out](const NodeId& id, Serial) {
    return std::any_of(out.begin(), out.end(), [&](unsigned n) { return id == signer_number(n); });
  };
}

TEST_CASE("forks with high commitments and withheld keys bury no honest epoch, however many there are") {
  for (unsigned liars = 1; liars <= 12; ++liars) {
    CAPTURE(liars);
    Keyring ring = bootstrapped();
    for (unsigned i = 1; i <= liars; ++i) REQUIRE(ring.offer(announce_by(i, 2, "x", link(1).digest(), 120, true)));
    const auto honest = announce_by(99, 2, "honest", link(1).digest(), 120);
    REQUIRE(ring.offer(honest));
    REQUIRE(ring.set_key(Epoch{2}, key_named("honest")));
    CHECK(ring.newest_with_key()->announcement.digest() == honest.digest());
    CHECK(ring.entries().size() == 2 + std::min<std::size_t>(liars, kKeylessMax - (liars >= kKeylessMax ? 1 : 0)));
    CHECK(shape(ring).substr(0, 2) == "1+");
    // And on with it.
    REQUIRE(ring.offer(announce_by(99, 3, "3", honest.digest(), 180)));
  }
}

TEST_CASE("whatever is announced without a key, no entry that has one is lost by it") {
  Keyring ring = chain(4, 4);
  for (unsigned i = 1; i <= 20; ++i) {
    static_cast<void>(ring.offer(announce_by(i, 2 + i % 4, "x", link(1 + i % 4).digest(), 900 + i, true)));
    CHECK(std::count_if(ring.entries().begin(), ring.entries().end(), [](const auto& e) { return e.has_key(); }) == 4);
    CHECK(ring.entries().size() <= kLiveEpochsMax + kKeylessMax);
  }
  CHECK(ring.newest_with_key()->epoch() == Epoch{4});
}

TEST_CASE("at one number a revoked signer's epoch stands below all others, and goes if it has no key") {
  Keyring ring = bootstrapped();
  const auto liar = announce_by(1, 2, "liar", link(1).digest(), 120, true);
  const auto other = announce_by(2, 2, "other", link(1).digest(), 121, true);
  const auto honest = announce_by(3, 2, "honest", link(1).digest(), 122);
  Announcement keyed = announce(2, "high", link(1).digest(), 123).announcement;
  keyed.signer = signer_number(1);
  for (int i = 0; keyed.commitment < honest.announcement.commitment; ++i) {
    keyed.commitment = key_named("high" + std::to_string(i)).commitment(kCluster);
  }
  for (const auto& a : {liar, other, honest}) REQUIRE(ring.offer(a));
  REQUIRE(ring.set_key(Epoch{2}, key_named("honest")));
  const std::uint64_t version = ring.version();
  ring.judge_signers(revoked({}));
  CHECK(ring.version() == version);
  ring.judge_signers(revoked({1}));
  CHECK(ring.version() > version);
  CHECK(shape(ring) == "1+ 2+ 2-");
  CHECK(ring.knows(liar.digest()));  // its place in the chain is
  CHECK(ring.offer(announce_by(3, 3, "3", liar.digest(), 300)));
}

TEST_CASE("a revoked signer's key ranks below a standing one whatever its commitment, and above nothing") {
  for (int i = 0; i < 6; ++i) {
    CAPTURE(i);
    const std::string name = "fork" + std::to_string(i);
    Keyring ring = bootstrapped();
    const auto one = announce_by(1, 2, name, link(1).digest(), 120);
    const auto two = announce_by(2, 2, "two", link(1).digest(), 121);
    REQUIRE(ring.offer(one));
    REQUIRE(ring.offer(two));
    REQUIRE(ring.set_key(Epoch{2}, key_named(name)));
    REQUIRE(ring.set_key(Epoch{2}, key_named("two")));
    ring.judge_signers(revoked({1}));
    CHECK(ring.newest_with_key()->announcement.digest() == two.digest());
    CHECK(ring.entries().size() == 3);  // its key is readable still
    ring.judge_signers(revoked({2}));
    CHECK(ring.newest_with_key()->announcement.digest() == one.digest());
    ring.judge_signers(revoked({1, 2}));
    CHECK(ring.newest_with_key()->commitment() == std::max(one.announcement.commitment, two.announcement.commitment));
    // The bytes do not say who is revoked.
    Keyring unjudged = Keyring::deserialize(kCluster, ring.serialize()).value();
    CHECK(unjudged.serialize() == ring.serialize());
  }
}

TEST_CASE("a revoked signer's epoch without a key stays as long as a held one extends it") {
  Keyring ring = bootstrapped();
  const auto liar = announce_by(1, 2, "liar", link(1).digest(), 120);
  const auto next = announce_by(2, 3, "next", liar.digest(), 180);
  REQUIRE(ring.offer(liar));
  REQUIRE(ring.offer(next));
  ring.judge_signers(revoked({1}));
  CHECK(shape(ring) == "1+ 2- 3-");
  REQUIRE(ring.set_key(Epoch{2}, key_named("liar")));
  CHECK(shape(ring) == "1+ 2+ 3-");
  Keyring both = bootstrapped();
  REQUIRE(both.offer(liar));
  REQUIRE(both.offer(next));
  both.judge_signers(revoked({1, 2}));
  CHECK(shape(both) == "1+");
}

TEST_CASE("of a revoked signer goes first what has no key, then what is past, then what came first") {
  Keyring ring = chain(2, 2);
  REQUIRE(ring.offer(announce_by(1, 2, "past", link(1).digest(), 200)));
  for (unsigned i = 2; i <= 4; ++i)
    REQUIRE(ring.offer(announce_by(i, 3, "k" + std::to_string(i), link(2).digest(), 200)));
  const auto holds = [&](unsigned signer) {
    return std::any_of(ring.entries().begin(), ring.entries().end(),
                       [&](const auto& e) { return e.announcement.announcement.signer == signer_number(signer); });
  };
  REQUIRE(ring.offer(announce_by(5, 3, "k5", link(2).digest(), 200)));
  CHECK_FALSE(holds(1));
  REQUIRE(ring.offer(announce_by(6, 3, "k6", link(2).digest(), 200)));
  CHECK_FALSE(holds(2));
  CHECK(holds(3));
}

TEST_CASE("what is presumed to have retired is laid aside, not persisted as retired, and comes back if it is not so") {
  Keyring ring = chain(4, 4);
  ring.presume_retired(Epoch{4});  // nothing newer is held
  CHECK(ring.presumed_floor() == Epoch{});
  ring.presume_retired(Epoch{3});
  CHECK(shape(ring) == "4+");
  CHECK(ring.presumed_floor() == Epoch{3});
  CHECK(ring.retired_floor() == Epoch{});
  CHECK(Keyring::deserialize(kCluster, ring.serialize()).value().retired_floor() == Epoch{});
  REQUIRE(ring.retire_through(Epoch{1}));
  ring.stop_presuming();
  CHECK(shape(ring) == "2+ 3+ 4+");
  CHECK(ring.presumed_floor() == Epoch{});
  const std::uint64_t version = ring.version();
  ring.stop_presuming();
  CHECK(ring.version() == version);
}

TEST_CASE("observers are drawn under four numbers at most, forks counted once") {
  Keyring ring = chain(4, 4);
  CHECK(ring.drawing().size() == 4);
  REQUIRE(ring.offer(link(5)));
  REQUIRE(ring.offer(announce_by(1, 5, "fork", link(4).digest(), 400)));
  CHECK(ring.entries().size() == 6);
  CHECK(ring.drawing().size() == 5);
  CHECK(ring.drawing().front().epoch() == Epoch{2});
  CHECK(Keyring(kCluster).drawing().empty());
}

TEST_CASE("parameters follow from the predecessor's; a fork of the first epoch's from the first's") {
  const auto offer = [](std::uint64_t epoch, std::uint32_t interval, std::uint32_t floor) {
    Keyring ring = bootstrapped();
    Announcement a = announce(epoch, "x", epoch == 1 ? Digest{} : link(1).digest(), 600).announcement;
    a.parameters.min_interval_s = interval;
    a.parameters.interval_floor_s = floor;
    const auto offered = ring.offer(sign_announcement(test_key("keymaster"), kCluster, a));
    return offered ? std::optional<RingError>() : offered.error();
  };
  for (const std::uint64_t epoch : {1U, 2U}) {
    CHECK_FALSE(offer(epoch, 60, 60));
    CHECK_FALSE(offer(epoch, 120, 60));
    CHECK(offer(epoch, 121, 60) == RingError::bad_parameters);
    CHECK(offer(epoch, 86'400, 60) == RingError::bad_parameters);
    CHECK(offer(epoch, 60, 59) == RingError::bad_parameters);
    CHECK(offer(epoch, 30, 30) == RingError::bad_parameters);
  }
}

TEST_CASE("what is excused may be signed too soon, in an offer and along a shown chain") {
  const auto soon = announce(2, "2", link(1).digest(), 61);
  const auto next = announce(3, "3", soon.digest(), 121);
  Keyring ring = bootstrapped();
  CHECK(ring.offer(soon).error() == RingError::too_soon);
  const Keyring::Excuse excuse = [](const Announcement& before, const Announcement&) {
    return before.epoch == Epoch{1};
  };
  CHECK(ring.bridge(next, std::vector<Bytes>{soon.content}).error() == RingError::too_soon);
  REQUIRE(ring.bridge(next, std::vector<Bytes>{soon.content}, {}, excuse));
  Keyring other = bootstrapped();
  REQUIRE(other.offer(soon, {}, excuse));
}

}  // namespace
}  // namespace quorumor
