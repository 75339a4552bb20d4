// Renewal of session keys in whole clusters (docs/protocol/keys.md): what a recorder learns from a theft, and
// that members notice nothing.
#include "sim/world/process.h"
#include "support/labs/rotation_lab.h"

#include <algorithm>
#include <set>

namespace quorumor {
namespace {

struct SessionLab : test::RotationLab {
  explicit SessionLab(std::size_t members, const Config& config = by_command()) : RotationLab(1, members, 1, config) {
    world.run_for(3s);
    world.clear_events();
  }

  const NodeParts& parts(std::size_t node) const { return sim::state_of(world, node); }
  Duration window() const { return CoreAccess::impl(world.peek(0)).transitions.window_min(); }
  void rotate_to(std::uint64_t epoch) {
    REQUIRE_FALSE(rotate(0));
    REQUIRE(world.run_until([&] { return all_hold(epoch); }, 10s));
  }
  template <class Predicate>
  bool holds_for_all(const Predicate& predicate) const {
    for (std::size_t i = 0; i < n; ++i) {
      if (!predicate(parts(i))) return false;
    }
    return true;
  }
  // Every member has only the key of this number left, and holds all the others' keys of that number.
  bool all_have_key(KeyNumber number) const {
    return holds_for_all([number](const NodeParts& s) {
      const auto is_renewed = [number](const Member* m) { return m->core->whole().key_number == number; };
      return s.links.own_keys() == 1 && std::all_of(s.table.all().begin(), s.table.all().end(), is_renewed);
    });
  }
  std::uint64_t drops(DropReason reason) {
    return sum([reason](const Stats& s) { return test::dropped(s, reason); });
  }
  std::size_t notices_besides_epochs() const {
    return world.events().size() - world.count(Event::Kind::epoch_began) - world.count(Event::Kind::epoch_retired);
  }
};

// Records the short frames from and to one member. It knows all cluster keys and all public session keys.
class SessionRecorder {
 public:
  static constexpr std::size_t kVictim = 2;
  struct Outcome {
    std::size_t recorded = 0, opened = 0;
  };

  explicit SessionRecorder(SessionLab& lab) : lab_(lab), public_keys_(lab.n) {
    path_ = lab.world.set_path([this](std::size_t from, std::size_t to, Bytes datagram) {
      if (to < lab_.n && (from == kVictim || to == kVictim)) record(from, to, datagram);
      return sim::PathEffect{};
    });
  }
  ~SessionRecorder() { lab_.world.remove_path(path_); }
  SessionRecorder(const SessionRecorder&) = delete;
  SessionRecorder& operator=(const SessionRecorder&) = delete;

  bool is_victims(const SessionPublicKey& key) const { return public_keys_[kVictim].contains(key); }

  // Tries every key that follows from the stolen secrets on the frames that were sent in [since, until).
  Outcome attack(const Links::Secrets& stolen, Instant since, Instant until) const {
    const std::vector<PairKeys> keys = derive_all(stolen);
    Outcome out;
    for (const Frame& frame : frames_) {
      if (frame.at < since || frame.at >= until) continue;
      ++out.recorded;
      const auto opens = [&](const PairKeys& pair) { return open(frame, pair.send()) || open(frame, pair.receive()); };
      out.opened += std::ranges::any_of(keys, opens) || std::ranges::any_of(stolen.pairs, opens) ? 1 : 0;
    }
    return out;
  }

 private:
  struct Frame {
    Instant at;
    NodeId receiver;
    ShortHeader header;
    Suite suite;
    ByteVector bytes;
  };

  void record(std::size_t from, std::size_t to, Bytes datagram) {
    for (const std::size_t end : {from, to}) public_keys_[end].insert(lab_.parts(end).links.session_key());
    const Keyring::Entry* const entry = lab_.parts(from).ring.find_tag(parse_head(datagram).value().tag);
    REQUIRE(entry != nullptr);
    if (std::ranges::count(epochs_, entry->secrets.tag, &EpochSecrets::tag) == 0) {
      epochs_.push_back(EpochSecrets::derive(entry->key, lab_.world.cluster()));
    }
    if (datagram[0] == kLongType) datagram = datagram.subspan(split_long(datagram, entry->secrets).value().size());
    const NodeId& receiver = lab_.world.id(to);
    frames_.push_back({lab_.world.now(), receiver, unmask_short(datagram, receiver, entry->secrets),
                       entry->announcement.announcement.parameters.suite, to_vector(datagram)});
  }

  // A cached secret does not say which keys made it, so it is tried with all of them.
  std::vector<PairKeys> derive_all(const Links::Secrets& stolen) const {
    std::vector<PairKeys> out;
    for (std::size_t peer = 0; peer < lab_.n; ++peer) {
      if (peer == kVictim) continue;
      for (const SessionPublicKey& theirs : public_keys_[peer]) {
        const auto add = [&](const Secret<32>& shared, const SessionPublicKey& own) {
          for (const EpochSecrets& epoch : epochs_) {
            out.push_back(derive_pair_keys(shared, epoch, lab_.world.cluster(), lab_.world.id(kVictim), own,
                                           lab_.world.id(peer), theirs));
          }
        };
        for (const SessionKey& own : stolen.session_keys) add(own.shared_with(theirs).value(), own.public_key());
        for (const Secret<32>& shared : stolen.shared) {
          for (const SessionPublicKey& own : public_keys_[kVictim]) add(shared, own);
        }
      }
    }
    return out;
  }

  static bool open(const Frame& frame, std::span<const std::byte, 32> key) {
    ByteArray<limits::kDatagram> buffer;
    const MutableBytes plain = MutableBytes(buffer).first(frame.bytes.size() - limits::kShortOverhead);
    return open_short(plain, frame.bytes, frame.header, frame.receiver, frame.suite, key);
  }

  SessionLab& lab_;
  sim::World::PathId path_ = 0;
  std::vector<std::set<SessionPublicKey>> public_keys_;  // by member
  std::vector<EpochSecrets> epochs_;
  std::vector<Frame> frames_;
};

TEST_CASE("session keys: a theft after two rotations opens the current frames, and no earlier ones") {
  SessionLab lab(3);
  const SessionRecorder recorder(lab);
  Instant rotated_at;
  for (const std::uint64_t epoch : {2U, 3U}) {
    lab.world.run_for(3s);
    rotated_at = lab.world.now();
    lab.rotate_to(epoch);
    REQUIRE_FALSE(lab.retire(0, epoch - 1));
    REQUIRE(lab.world.run_until([&] { return lab.all_retired(epoch - 1); }, 10s));
  }
  const auto has_wiped = [](const NodeParts& s) { return s.ring.retired().empty(); };
  REQUIRE(lab.world.run_until([&] { return lab.holds_for_all(has_wiped); }, 30s));
  const Instant wiped_at = lab.world.now();
  const Links::Secrets stolen = lab.parts(SessionRecorder::kVictim).links.copy_secrets();
  lab.world.run_for(2s);

  const auto current = recorder.attack(stolen, wiped_at, Instant::max());
  CHECK(current.recorded > 10);
  CHECK(current.opened == current.recorded);
  const auto earlier = recorder.attack(stolen, Instant{}, rotated_at);
  CHECK(earlier.recorded > 10);
  CHECK(earlier.opened == 0);
}

TEST_CASE("session keys: an early copy of the secrets and the generator opens no frame after a renewal") {
  SessionLab lab(3);
  const SessionRecorder recorder(lab);
  // A generator cannot be copied, so the victim gets one whose seed the thief knows.
  Drbg& generator = CoreAccess::impl(lab.world.core(SessionRecorder::kVictim)).state.secret_rng;
  generator = Drbg(ByteArray<32>{}, "stolen");
  ByteVector predicted(std::size_t{16} * 1024);
  Drbg(ByteArray<32>{}, "stolen").fill(predicted);
  Links::Secrets stolen = lab.parts(SessionRecorder::kVictim).links.copy_secrets();
  lab.world.run_for(1s);
  const Instant rotated_at = lab.world.now();
  lab.rotate_to(2);
  lab.world.run_for(1s);
  CHECK(lab.parts(SessionRecorder::kVictim).counters.session_keys_renewed == 1);
  ByteArray<32> drawn;
  generator.fill(drawn);
  CHECK(std::search(predicted.begin(), predicted.end(), drawn.begin(), drawn.end()) == predicted.end());
  lab.world.run_for(3 * lab.window());
  const Instant switched_at = lab.world.now();
  lab.world.run_for(3s);

  for (std::size_t at = 0; at + 32 <= predicted.size(); at += 8) {
    SessionKey guess = SessionKey::from_bytes(Bytes(predicted).subspan(at).first<32>());
    if (recorder.is_victims(guess.public_key())) stolen.session_keys.push_back(std::move(guess));
  }
  const auto before = recorder.attack(stolen, Instant{}, rotated_at);
  CHECK(before.recorded > 5);
  CHECK(before.opened == before.recorded);
  const auto after = recorder.attack(stolen, switched_at, Instant::max());
  CHECK(after.recorded > 10);
  CHECK(after.opened == 0);
}

TEST_CASE("session keys: a renewal loses no frame, and causes no notice") {
  SessionLab lab(12);
  const std::uint64_t forged = lab.drops(DropReason::forged);
  lab.rotate_to(2);
  CHECK(lab.world.run_until([&] { return lab.all_have_key(1); }, 13 * lab.window()));
  lab.world.run_for(3s);
  CHECK(lab.drops(DropReason::forged) == forged);
  CHECK(lab.drops(DropReason::replayed) == 0);
  CHECK(lab.notices_besides_epochs() == 0);
}

TEST_CASE("session keys: rotations every second share renewals, and the last one gets its own") {
  SessionLab lab(6);
  for (std::uint64_t epoch = 2; epoch <= 20; ++epoch) {
    lab.rotate_to(epoch);
    lab.world.run_for(1100ms);
  }
  CHECK(lab.sum([](const Stats& s) { return s.counters.session_keys_renewed; }) == 3 * lab.n);
  CHECK(lab.world.run_until([&] { return lab.all_have_key(4); }, 60s));
  CHECK(lab.notices_besides_epochs() == 0);
}

TEST_CASE("session keys: a member that misses all claims returns, before the wipe and after it") {
  for (const int windows : {6, 20}) {
    for (const bool is_paused : {true, false}) {
      CAPTURE(windows);
      CAPTURE(is_paused);
      SessionLab lab(6);
      lab.rotate_to(2);
      if (is_paused) lab.world.set_pause(4, true);
      lab.world.set_reachable([](std::size_t from, std::size_t to) { return from != 4 && to != 4; });
      lab.world.run_for(windows * lab.window());
      lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
      lab.world.set_pause(4, false);
      CHECK(lab.world.run_until([&] { return lab.world.all_alive() && lab.all_have_key(1); }, 30s));
      CHECK(lab.world.count(Event::Kind::member_cloned) + lab.world.count(Event::Kind::clone_alarm) == 0);
    }
  }
}

}  // namespace
}  // namespace quorumor
