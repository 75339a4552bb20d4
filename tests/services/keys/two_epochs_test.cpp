// Two announcements of one keymaster under one number: wherever they meet they are a proof. And whatever happens to an
// honest keymaster, it never signs two.
#include "services/keys/keymaster/commands.h"
#include "services/sync/ring_exchange.h"
#include "sim/world/signing.h"
#include "support/labs/rotation_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct Story {
  SignedAnnouncement announcement;
  ByteVector record, credential;
  EpochKey key;
};

// The next epoch by `node`, with its key; each call signs another one of that number, in the present generation.
Story story_by(RotationLab& lab, std::size_t node) {
  NodeParts& s = CoreAccess::impl(lab.world.core(node)).state;
  const Keyring::Entry& newest = *s.ring.newest_with_key();
  Announcement a = newest.announcement.announcement;
  Story out;
  out.key = EpochKey::generate(s.secret_rng);
  a.signer = s.id();
  a.signer_serial = s.self->credential->credential.serial;
  a.generation = s.generation;
  a.epoch = *a.epoch.next();
  a.predecessor = newest.announcement.digest();
  a.commitment = out.key.commitment(s.cluster);
  a.signed_at = s.wall_now();
  a.link = sim::due_link(s, a.signed_at);
  out.announcement = sign_announcement(s.identity, s.cluster, a);
  out.record = out.announcement.record();
  out.credential = s.self->credential->record;
  return out;
}

// As if `node` alone had been told of this epoch, and given the key.
void hold(RotationLab& lab, std::size_t node, const Story& story) {
  Keyring& ring = CoreAccess::impl(lab.world.core(node)).state.ring;
  REQUIRE(ring.offer(story.announcement, story.credential));
  REQUIRE(ring.set_key(story.announcement.announcement.epoch, EpochKey{story.key.key.clone()}));
}

bool is_convicted(RotationLab& lab, std::size_t liar) {
  for (std::size_t i = 0; i < lab.n; ++i) {
    if (i != liar && lab.world.state_of(liar, i) != MemberState::evicted) return false;
  }
  return true;
}

// The keymaster signs the number `epoch` for the second time, and nobody convicts it.
void check_honest(RotationLab& lab, std::uint64_t epoch, Generation before) {
  REQUIRE(lab.world.run_until([&] { return !lab.rotate(0); }, 20s));
  const Announcement& again = lab.world.peek(0).ring().newest()->announcement.announcement;
  CHECK(again.epoch == Epoch{epoch});
  CHECK(before < again.generation);
  CHECK(lab.world.run_until([&] { return lab.all_agree() && Epoch{epoch} <= lab.epoch_of(3); }, 20s));
  lab.world.run_for(5s);
  CHECK(lab.world.count(Event::Kind::member_evicted) == 0);
  for (std::size_t i = 0; i < lab.n; ++i) CHECK(lab.world.peek(i).verdicts().convictions() == 0);
}

}  // namespace

TEST_CASE("two epochs: where their gossip meets it is a proof, and the next epoch reaches both halves") {
  RotationLab lab(1, 8, 2);
  const Story stories[] = {story_by(lab, 1), story_by(lab, 1)};
  for (std::size_t i = 2; i < 8; ++i) {
    hold(lab, i, stories[i % 2]);
    CHECK(offer(lab.world, i, RumorKind::announcement, stories[i % 2].record) == IntakeResult::known);
  }
  CHECK(offer(lab.world, 0, RumorKind::announcement, stories[0].record) == IntakeResult::accepted);
  CHECK(lab.world.peek(0).verdicts().convictions() == 0);
  CHECK(offer(lab.world, 0, RumorKind::announcement, stories[1].record) == IntakeResult::refused);
  CHECK(lab.world.peek(0).verdicts().convictions() == 1);
  CHECK(lab.world.run_until([&] { return is_convicted(lab, 1); }, 3s));
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.crash(1);
  const auto is_its_own = [&] {
    return lab.world.peek(5).ring().newest_with_key()->announcement.announcement.signer == lab.world.id(0);
  };
  CHECK(lab.world.run_until([&] { return lab.all_agree() && is_its_own(); }, 10s));
}

TEST_CASE("two epochs: a ring that a member shows over TLS is a proof beside this node's own") {
  RotationLab lab(8, 5, 2);
  const Story own = story_by(lab, 1), theirs = story_by(lab, 1);
  hold(lab, 2, own);
  lab.world.act(2, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    RingView ring;
    ring.entries.push_back({theirs.record, theirs.credential, theirs.key.key.bytes()});
    CHECK(accept_ring(impl.state, ring, lab.world.id(3)));
    return impl.end();
  });
  CHECK(lab.world.peek(2).verdicts().convictions() == 1);
}

TEST_CASE("two epochs: a ring on disk that has both is a proof at the next start") {
  RotationLab lab(2, 5, 2);
  const Story one = story_by(lab, 1), other = story_by(lab, 1);
  hold(lab, 3, one);
  hold(lab, 3, other);
  const ByteVector ring = lab.world.peek(3).ring().serialize();
  lab.world.crash(3);
  lab.world.set_ring(3, ring);
  lab.world.start(3);
  CHECK(lab.world.run_until([&] { return is_convicted(lab, 1); }, 5s));
}

TEST_CASE("two epochs: a forged second story costs its sender a check, and convicts nobody") {
  RotationLab lab(3, 5, 2);
  const Story one = story_by(lab, 1);
  ByteVector forged = story_by(lab, 1).record;
  forged.back() ^= std::byte{1};
  CHECK(offer(lab.world, 0, RumorKind::announcement, one.record) == IntakeResult::accepted);
  CHECK(offer(lab.world, 0, RumorKind::announcement, forged) == IntakeResult::forged);
  CHECK(lab.world.peek(0).verdicts().convictions() == 0);
}

TEST_CASE("two epochs: a generation that never was is no excuse") {
  RotationLab lab(4, 5, 2);
  lab.world.run_for(11min);
  NodeParts& s = CoreAccess::impl(lab.world.core(1)).state;
  Announcement a = story_by(lab, 1).announcement.announcement;
  const auto taken = [&] {
    const SignedAnnouncement made = sign_announcement(s.identity, s.cluster, a);
    return offer(lab.world, 0, RumorKind::announcement, made.record());
  };
  a.generation = Generation{s.generation.value - 1};
  CHECK(taken() == IntakeResult::refused);
  a.generation = Generation{s.generation.value + 1};  // a process of which nobody has heard
  CHECK(taken() == IntakeResult::orphaned);
  a.generation = s.generation;
  CHECK(taken() == IntakeResult::accepted);
}

TEST_CASE("an honest keymaster whose disk refuses an epoch signs its number again as a later process") {
  RotationLab lab(5, 5);
  const Generation before = lab.world.peek(0).stats().generation;
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.epoch_of(0) == Epoch{1});
  CHECK(lab.rotate(0) == KeysError::being_written);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  CHECK(lab.rotate(0) == KeysError::being_written);
  lab.world.act(0, [&](NodeCore& core) { return core.call(lab.world.now(), WriteAgain{}); });
  REQUIRE(lab.world.run_until([&] { return !lab.rotate(0); }, 1s));  // by itself it would take 5 s
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 5s));
  lab.world.run_for(2s);
  check_honest(lab, 3, before);
}

TEST_CASE("an honest keymaster that goes back to another chain signs its numbers again as a later process") {
  RotationLab lab(6, 5);
  const Generation before = lab.world.peek(0).stats().generation;
  const ByteVector first = lab.world.peek(0).ring().serialize();
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 5s));
  lab.world.run_for(2s);
  lab.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    impl.state.ring.give_way_to(std::move(Keyring::deserialize(lab.world.cluster(), first).value()));
    return impl.end();
  });
  check_honest(lab, 2, before);
}

TEST_CASE("an honest keymaster's directory that is restored, or copied, raises an alarm at most") {
  RotationLab lab(7, 5);
  const std::size_t backup = lab.world.add_clone_of(0);  // has the disk of now
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(1h);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(10s);
  const bool is_copy = lab.world.is_running(0);
  SUBCASE("the original has ended") { lab.world.crash(0); }
  SUBCASE("the original runs on") {}
  lab.world.start(backup);
  lab.world.run_for(3s);
  for (const std::size_t i : {std::size_t{0}, backup}) {
    if (lab.world.is_running(i)) static_cast<void>(lab.rotate(i));
  }
  lab.world.run_for(60s);
  CHECK(is_copy);
  CHECK(lab.world.count(Event::Kind::member_evicted) == 0);
  CHECK(lab.world.count(Event::Kind::revoked) == 0);
  for (std::size_t i = 1; i < lab.n; ++i) {
    CHECK(lab.world.peek(i).verdicts().convictions() == 0);
    CHECK(lab.world.state_of(backup, i) == MemberState::alive);
  }
}

TEST_CASE("an honest keymaster's restored directory has forgotten a number: it is signed again, and convicts nobody") {
  RotationLab lab(9, 5);
  const std::size_t backup = lab.world.add_clone_of(0);
  lab.world.set_seeds(backup, {3, 4});
  lab.world.set_reachable([](std::size_t from, std::size_t to) { return (from >= 3) == (to >= 3); });
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.epoch_of(1) == Epoch{2} && lab.epoch_of(2) == Epoch{2}; }, 5s));
  lab.world.crash(0);
  lab.world.start(backup);  // among members that have not heard of that epoch
  REQUIRE(lab.world.run_until([&] { return !lab.rotate(backup); }, 30s));
  REQUIRE(lab.world.run_until([&] { return lab.epoch_of(3) == Epoch{2} && lab.epoch_of(4) == Epoch{2}; }, 10s));
  CHECK_FALSE(lab.all_agree());
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  CHECK(lab.world.run_until([&] { return lab.all_agree(); }, 60s));
  lab.world.run_for(5s);
  CHECK(lab.world.count(Event::Kind::member_evicted) == 0);
  for (std::size_t i = 1; i < lab.n; ++i) CHECK(lab.world.peek(i).verdicts().convictions() == 0);
  CHECK(lab.world.count(Event::Kind::member_cloned) == lab.n);  // each member tells its operator, once
}
