// Announcements of release ca616dc: how they decode, and that they cannot downgrade a ring. tests/compat/ has the bytes
// of the real program.
#include "base/codec.h"
#include "crypto/keys/keyring_fixture.h"

namespace quorumor {
namespace {

using test::kCluster;
using test::key_named;
using test::shape;

struct OldAnnouncement {
  std::uint64_t epoch = 1;
  Digest predecessor{};
  AnnouncementKind kind = AnnouncementKind::begin;
  std::uint32_t interval_s = 60;
  std::uint8_t epsilon_exponent = 4;
};

std::string old_name(std::uint64_t epoch) { return "old " + std::to_string(epoch); }

SignedAnnouncement sign_old(const OldAnnouncement& a) {
  ByteArray<kAnnouncementContentMax> buffer;
  Writer w(buffer);
  w.u8(1);
  w.u8(static_cast<std::uint8_t>(a.kind));
  w.raw(NodeId{});
  w.u64(1);
  w.u64(a.epoch);
  w.raw(a.predecessor);
  w.raw(key_named(old_name(a.epoch)).commitment(kCluster));
  w.u8(static_cast<std::uint8_t>(Suite::chacha20_poly1305));
  w.u8(1);
  w.u32(100'000);
  w.u8(a.epsilon_exponent);
  w.u32(a.interval_s);
  w.u64(60'000 * a.epoch);
  w.u8(0);
  const SigningKey key = test::test_key("keymaster");
  const Bytes content = w.finish();
  return verify_announcement(key.public_key(), kCluster, content, key.sign(SignDomain::announcement, kCluster, content))
      .value();
}

SignedAnnouncement old_link(std::uint64_t epoch) {
  SignedAnnouncement out = sign_old({});
  for (std::uint64_t e = 2; e <= epoch; ++e) out = sign_old({e, out.digest()});
  return out;
}

SignedAnnouncement old_retirement(const SignedAnnouncement& of) {
  return sign_old({of.announcement.epoch.value, of.digest(), AnnouncementKind::retire});
}

Keyring old_chain(std::uint64_t last) {
  Keyring ring(kCluster);
  ring.bootstrap(old_link(1), key_named(old_name(1)));
  for (std::uint64_t e = 2; e <= last; ++e) {
    REQUIRE(ring.offer(old_link(e)));
    REQUIRE(ring.set_key(Epoch{e}, key_named(old_name(e))));
  }
  return ring;
}

SignedAnnouncement add_new(Keyring& ring, const SignedAnnouncement& before) {
  const std::uint64_t epoch = before.announcement.epoch.value + 1;
  SignedAnnouncement next = test::announce(epoch, "new", before.digest(), static_cast<std::int64_t>(60 * epoch));
  REQUIRE(ring.offer(next));
  REQUIRE(ring.set_key(Epoch{epoch}, key_named("new")));
  return next;
}

TEST_CASE("version 1: values outside the present ranges are clamped") {
  const ClusterParameters low = sign_old({.interval_s = 0, .epsilon_exponent = 1}).announcement.parameters;
  CHECK(low.min_interval_s == 1);
  CHECK(low.interval_floor_s == 1);
  CHECK(low.epsilon_exponent == kEpsilonExponentMin);
  const ClusterParameters high = sign_old({.interval_s = 1'000'000}).announcement.parameters;
  CHECK(high.min_interval_s == kIntervalMost);
  CHECK(high.interval_floor_s == 60);
}

TEST_CASE("version 1: only a credential without draws may sign it, and only its number decides the observers") {
  const Announcement a = old_link(2).announcement;
  CHECK(shows_due_link(a, std::nullopt));
  CHECK_FALSE(shows_due_link(a, DrawOrigin{}));
  CHECK_FALSE(shows_due_link(old_retirement(old_link(1)).announcement, DrawOrigin{}));
  CHECK(a.link == sign_old({.epoch = 2, .interval_s = 61}).announcement.link);
  CHECK(a.link != old_link(1).announcement.link);
}

TEST_CASE("version 1: two announcements of one number are no contradiction") {
  const SignedAnnouncement other = sign_old({.epoch = 2, .predecessor = old_link(1).digest(), .interval_s = 1});
  Keyring ring = old_chain(2);
  CHECK(ring.contradicted_by(other.announcement, other.digest()) == nullptr);
  CHECK(ring.offer(other));  // that release had no rule for a change of the interval
}

TEST_CASE("version 1: a ring that began in version 4 takes nothing of it") {
  Keyring ring = test::chain(2, 2);
  const SignedAnnouncement next = sign_old({3, test::link(2).digest()});
  CHECK(ring.offer(next).error() == RingError::buried);
  CHECK(ring.graft(next).error() == RingError::buried);
  CHECK(ring.bridge(next, {}).error() == RingError::buried);
  CHECK(ring.offer(old_link(1)).error() == RingError::buried);
  CHECK(ring.hold_retirement(old_retirement(test::link(1))).error() == RingError::buried);
  // Nor as an unsigned link on the way to a version 4 epoch.
  const std::array<Bytes, 1> between{next.content};
  CHECK(ring.bridge(test::announce(4, "4", next.digest(), 240), between).error() == RingError::bad_parameters);
  CHECK(shape(ring) == "1+ 2+");
}

TEST_CASE("version 1: its epochs give way to the first epoch of version 4, and stay readable") {
  Keyring ring = old_chain(3);
  const SignedAnnouncement first_new = add_new(ring, old_link(1));
  CHECK(shape(ring) == "1+ 2+");
  CHECK(ring.newest_with_key()->announcement.digest() == first_new.digest());
  CHECK(ring.retired().size() == 2);
  CHECK(ring.offer(old_link(4)).error() == RingError::buried);
  CHECK(Keyring::deserialize(kCluster, ring.serialize()).value().serialize() == ring.serialize());
}

TEST_CASE("version 1: its retirement retires no epoch of version 4, and ends with the last old epoch") {
  Keyring ring = old_chain(2);
  const SignedAnnouncement third = add_new(ring, old_link(2));
  REQUIRE(ring.offer(test::announce(4, "4", third.digest(), 240)));
  CHECK(ring.hold_retirement(old_retirement(third)).error() == RingError::buried);
  REQUIRE(ring.hold_retirement(old_retirement(old_link(2))));
  REQUIRE(ring.retire_through(Epoch{1}));
  CHECK(ring.retirement());
  REQUIRE(ring.retire_through(Epoch{2}));
  CHECK_FALSE(ring.retirement());
}

}  // namespace
}  // namespace quorumor
