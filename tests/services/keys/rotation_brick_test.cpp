// Keymasters that would stop all epochs after theirs: revocations that do not exist, withheld forks, intervals without
// end. An honest keymaster announces within one minimum interval, while they are at it and after their eviction.
#include "services/keys/keymaster/commands.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"
#include "sim/world/signing.h"
#include "support/labs/rotation_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

Announcement next_of(RotationLab& lab, std::size_t node) {
  auto& impl = CoreAccess::impl(lab.world.core(node));
  const Keyring::Entry& newest = *impl.state.ring.newest_with_key();
  Announcement a = newest.announcement.announcement;
  a.signer = impl.state.id();
  a.signer_serial = impl.state.self->credential->credential.serial;
  a.generation = impl.state.generation;
  a.epoch = *a.epoch.next();
  a.predecessor = newest.announcement.digest();
  a.revocations.clear();
  impl.state.secret_rng.fill(a.commitment);
  a.signed_at = std::max(impl.state.wall_now(), a.signed_at + std::chrono::seconds(a.parameters.min_interval_s));
  a.link = sim::due_link(impl.state, a.signed_at);
  return a;
}

// Told by `node`, whatever its own ring would say to it.
SignedAnnouncement tell(RotationLab& lab, std::size_t node, const Announcement& a) {
  auto& own = CoreAccess::impl(lab.world.core(node)).state;
  const SignedAnnouncement out = sign_announcement(own.identity, own.cluster, a);
  lab.world.act(node, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    const ByteVector record = join_record(out.content, out.signature);
    impl.state.queue.push(announcement_key(out.digest()), {RumorKind::announcement, record, {}});
    return impl.end();
  });
  return out;
}

std::size_t add_joiner(RotationLab& lab, std::vector<std::size_t> seeds) {
  sim::NodeSpec s = spec("j" + std::to_string(lab.world.size()), std::move(seeds));
  s.roles = {};
  s.config = Config::local();
  lab.world.add(std::move(s));
  lab.world.start(lab.world.size() - 1);
  return lab.world.size() - 1;
}

Epoch newest(RotationLab& lab, std::size_t node) {
  const auto* entry = lab.world.peek(node).ring().newest_with_key();
  return entry != nullptr ? entry->epoch() : Epoch{};
}

}  // namespace

TEST_CASE("an announcement that names a revocation which does not exist is taken by nobody, and stops nothing") {
  RotationLab lab(21, 8, 2);
  Announcement a = next_of(lab, 1);
  a.revocations.push_back(hash("test", {as_bytes("no revocation")}));
  tell(lab, 1, a);
  lab.world.run_for(3s);
  for (std::size_t i = 0; i < lab.n; ++i) CHECK(lab.world.peek(i).stats().ring_live == 1);
  CHECK(lab.refused(AnnouncementRefusal::not_now) >= 1);  // what waits is not passed on
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(2) && lab.all_agree(); }, 3s));
  const std::size_t j = add_joiner(lab, {3});
  CHECK(lab.world.run_until([&] { return newest(lab, j) == Epoch{2}; }, 5s));
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3) && newest(lab, j) == Epoch{3}; }, 3s));
}

TEST_CASE("what names a revocation that is still on its way waits for it, and is taken as soon as that comes") {
  RotationLab lab(22, 8, 2);
  const ByteVector record = sim::sign_revocation(lab.world, 7, "lost");
  Announcement a = next_of(lab, 1);
  a.revocations.push_back(revocation_digest(Rumor{RumorKind::revocation, record, {}}.content()));
  const auto told = tell(lab, 1, a);
  lab.world.run_for(3s);
  for (std::size_t i = 0; i < 7; ++i) CHECK_FALSE(lab.world.peek(i).ring().knows(told.digest()));
  lab.world.act(0, [&](NodeCore& core) -> std::span<const Output> {
    const auto done = core.call(lab.world.now(), PublishOrder{RumorKind::revocation, record});
    REQUIRE(done);
    return done.value();
  });
  CHECK(lab.world.run_until(
      [&] {
        for (std::size_t i = 2; i < 7; ++i) {
          if (!lab.world.peek(i).ring().knows(told.digest())) return false;
        }
        return true;
      },
      3s));
}

TEST_CASE("three keymasters fork the next epoch with high commitments and give no key: the honest one has its place") {
  for (std::uint64_t seed = 23; seed < 26; ++seed) {
    CAPTURE(seed);
    RotationLab lab(seed, 9, 6);
    for (std::size_t liar = 1; liar < 6; ++liar) {
      Announcement a = next_of(lab, liar);
      std::fill_n(a.commitment.begin(), 8, std::byte{0xff});
      tell(lab, liar, a);
    }
    lab.world.run_for(2s);
    CHECK(lab.world.peek(8).stats().ring_live > 3);
    REQUIRE_FALSE(lab.rotate(0));
    CHECK(lab.world.run_until([&] { return lab.all_hold(2) && lab.all_agree(); }, 5s));
    lab.world.run_for(2s);
    REQUIRE_FALSE(lab.rotate(0));
    CHECK(lab.world.run_until([&] { return lab.all_hold(3) && lab.all_agree(); }, 5s));
  }
}

TEST_CASE("their eviction takes away what they withheld, and the keys that they gave stand below the honest ones") {
  RotationLab lab(27, 8, 3);
  Announcement a = next_of(lab, 1);
  const auto withheld = tell(lab, 1, a);
  lab.world.run_for(2s);
  CHECK(lab.world.peek(5).ring().find(Epoch{2}) != nullptr);
  REQUIRE_FALSE(sim::revoke(lab.world, 1, 0, "lies"));
  lab.world.run_for(2s);
  for (const std::size_t i : {0U, 2U, 5U}) CHECK(lab.world.peek(i).ring().find(Epoch{2}) == nullptr);
}

TEST_CASE("an eviction of the newest epoch's signer is exempt from the interval, once") {
  RotationLab lab(28, 6, 2);  // a second apart
  RotateOptions longer;
  // Longer than a keymaster signs ahead: by signed times there is no way.
  for (std::uint32_t interval = 2; interval <= 512; interval *= 2) {
    longer.min_interval_s = interval;
    lab.world.run_for(std::chrono::seconds(interval));
    REQUIRE_FALSE(lab.rotate(1, longer));
    REQUIRE(lab.world.run_until([&] { return lab.all_agree() && lab.epoch_of(0) == lab.epoch_of(1); }, 5s));
  }
  const std::uint64_t before = lab.epoch_of(0).value;
  CHECK(lab.rotate(0) == KeysError::too_soon);
  CHECK(lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in > 400s);
  REQUIRE_FALSE(sim::revoke(lab.world, 1, 0, "lies"));
  CHECK(lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in == 0s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.crash(1);
  CHECK(lab.world.run_until([&] { return lab.all_hold(before + 1) && lab.all_agree(); }, 5s));
  CHECK(lab.rotate(0) == KeysError::too_soon);  // its own is the newest now
  // That rotation has halved the evicted keymaster's interval.
  const Duration wait = lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in;
  CHECK((wait > 250s && wait <= 256s));
}

TEST_CASE("the interval moves by a factor of two, between the floor of the bootstrap and a day") {
  RotationLab lab(29, 4, 2);
  RotateOptions options;
  options.min_interval_s = 3;
  CHECK(lab.rotate(0, options) == KeysError::bad_parameters);
  options.min_interval_s = 0;
  CHECK(lab.rotate(0, options) == KeysError::bad_parameters);
  options.min_interval_s = 86'401;
  CHECK(lab.rotate(0, options) == KeysError::bad_parameters);
  // Bytes that the encoder would not write, signed.
  auto& own = CoreAccess::impl(lab.world.core(1)).state;
  ByteVector content = encode_announcement(next_of(lab, 1));
  store_le<std::uint32_t>(content.data() + content.size() - 1 - 4 - 4 - 4, ~std::uint32_t{0});
  const ByteVector record =
      join_record(content, own.identity.sign(SignDomain::announcement, own.cluster, statement_of(content)));
  lab.world.act(1, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    impl.state.queue.push(announcement_key(announcement_digest(content)), {RumorKind::announcement, record, {}});
    return impl.end();
  });
  lab.world.run_for(2s);
  CHECK(lab.refused(AnnouncementRefusal::malformed) >= 1);
  options.min_interval_s = 2;
  REQUIRE_FALSE(lab.rotate(0, options));
  CHECK(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  lab.world.run_for(2s);
  // Three times the interval, told by a keymaster that does not keep to the rules.
  Announcement jump = next_of(lab, 1);
  jump.parameters.min_interval_s = 6;
  tell(lab, 1, jump);
  lab.world.run_for(2s);
  CHECK(lab.refused(AnnouncementRefusal::malformed) >= 2);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3) && lab.all_agree(); }, 3s));
}

TEST_CASE("no announcement of a member's own can end it: what its ring refuses is an error") {
  RotationLab lab(31, 3, 1);
  lab.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    NodeParts& s = impl.state;
    EpochKey key = EpochKey::generate(s.secret_rng);
    Announcement a = s.ring.newest_with_key()->announcement.announcement;
    a.epoch = Epoch{5};
    CHECK(impl.epochs.announce(sign_announcement(s.identity, s.cluster, a), std::move(key)) == KeysError::refused);
    EpochKey other = EpochKey::generate(s.secret_rng);
    a.epoch = Epoch{2};
    a.predecessor = s.ring.newest_with_key()->announcement.digest();
    a.signed_at += 1s;
    CHECK(impl.epochs.announce(sign_announcement(s.identity, s.cluster, a), std::move(other)) == KeysError::refused);
    CHECK(s.ring.entries().size() == 1);  // the key was not the announced one: nothing is left of it
    a.kind = AnnouncementKind::retire;
    CHECK(impl.epochs.announce_retirement(sign_announcement(s.identity, s.cluster, a)) == KeysError::refused);
    return impl.end();
  });
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
}

TEST_CASE("an announcement of a signer that nobody knows makes nobody ask for what cannot be asked") {
  RotationLab lab(32, 6, 1);
  Drbg rng(ByteArray<32>{}, "ghost");
  const SigningKey ghost = SigningKey::generate(rng);
  Announcement a = next_of(lab, 0);
  rng.fill(a.signer);
  const SignedAnnouncement told = sign_announcement(ghost, lab.world.cluster(), a);
  lab.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    const ByteVector record = join_record(told.content, told.signature);
    impl.state.queue.push(announcement_key(told.digest()), {RumorKind::announcement, record, {}});
    return impl.end();
  });
  lab.world.run_for(3s);
  CHECK(lab.sum([](const Stats& s) { return s.counters.rumors_orphaned; }) > 0);
  CHECK(lab.sum([](const Stats& s) { return dropped(s, DropReason::malformed); }) == 0);
}
