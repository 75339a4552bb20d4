// What a process says of its own it has on disk: the epochs that it began, their retirement, its generation. So a crash
// at any moment loses no key of the cluster, and no generation is used twice.
//
//  * Whenever an honest process sends anything, its disk holds every own epoch that its ring has the key of, the own
//    retirement that it holds, and a generation no lower than its own.
//  * What any honest member holds of an honest maker's announcements has been on that maker's disk.
//  * At the end, of an epoch that is newer than a member's newest key, and whose maker is honest, somebody has the key:
//    in memory, or on the disk of a process that may have ended. Or the maker's disk has the key of a later epoch: a
//    member that was cut off for many rotations needs only that.
//  * A boot's generation is above all that this machine has used.
//
// Excused: members that lie; and of those whose disk a scenario has wiped, what others have given back
// to them. Bound: a few numbers for each epoch that began.
#include "sim/check/parts.h"

#include <algorithm>
#include <set>

namespace quorumor::sim {
namespace {

class OnDisk final : public Checker {
 public:
  explicit OnDisk(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "on-disk"; }

  void on_datagram(const Stage& stage, World::Index from, const Transmit&) override { check(stage, from); }
  void on_event(const Stage& stage, const Recorded& r) override { check(stage, r.node); }
  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == "start") check(stage, node);
  }
  void on_second(const Stage& stage) override {
    for (World::Index i = 0; i < stage.world.size(); ++i) {
      read(stage, i);
      check(stage, i);
    }
    for (World::Index i = 0; i < stage.world.size(); ++i) check_heard(stage, i);
  }
  void on_phase(const Stage& stage, Phase phase) override {
    if (phase != Phase::over) return;
    on_second(stage);
    for (World::Index i = 0; i < stage.world.size(); ++i) check_lost(stage, i);
  }

 private:
  struct Known {  // of one machine
    std::uint64_t disk_version = 0;
    std::set<std::uint64_t> own, ever;          // commitments of its own epochs on its disk: now; and at some time
    std::set<std::uint64_t> keys;               // of all that its disk has the key of
    Epoch newest, retirement;                   // on its disk; the newest of which it has the key
    std::optional<std::uint64_t> ring_version;  // checked, of this boot
    std::uint64_t boot = 0;
    std::uint64_t generation = 0;  // the greatest that it has used
    unsigned wipes = 0;            // as of that
  };

  bool is_bound(const Stage& stage, World::Index i) const {
    return stage.cast.is_honest(i) && stage.world.disk(i).wipes() == 0;
  }

  Known& read(const Stage& stage, World::Index i) {
    if (known_.size() < stage.world.size()) known_.resize(stage.world.size());
    Known& known = known_[i];
    const Disk& disk = stage.world.disk(i);
    if (known.disk_version == disk.version()) return known;
    known.disk_version = disk.version();
    known.ring_version.reset();
    known.own.clear();
    known.keys.clear();
    known.newest = known.retirement = Epoch{};
    const ByteVector& bytes = disk.file(Persist::What::ring);
    if (bytes.empty()) return known;
    // After a crash, the ring may be of an earlier term than the credential.
    std::uint32_t term = stage.world.term_of(i);
    auto ring = Keyring::deserialize(stage.world.term_id(term), bytes);
    while (!ring && --term > 0) ring = Keyring::deserialize(stage.world.term_id(term), bytes);
    if (!ring) return known;  // a stranger's, of another cluster
    const auto take = [&](const Keyring::Entry& entry) {
      const std::uint64_t commitment = commitment_prefix(entry.commitment());
      if (!entry.has_key()) return;
      known.keys.insert(commitment);
      known.newest = std::max(known.newest, entry.epoch());
      if (entry.announcement.announcement.signer != stage.world.id(i)) return;
      known.own.insert(commitment);
      known.ever.insert(commitment);
    };
    for (const Keyring::Entry& entry : ring.value().entries()) take(entry);
    for (const Keyring::Entry& entry : ring.value().retired()) take(entry);
    if (ring.value().retirement()) known.retirement = ring.value().retirement()->through();
    return known;
  }

  void check(const Stage& stage, World::Index i) {
    if (i >= stage.world.size() || !stage.world.is_running(i) || !stage.cast.is_honest(i)) return;
    const NodeParts& state = look_into(stage.world, i);
    Known& known = read(stage, i);
    in_force();
    if (state.generation.value > stage.world.disk(i).generation()) {
      complain(stage, i, "speaks under a generation that its disk does not hold");
    }
    if (known.boot != stage.world.boot(i)) note_boot(stage, i, known, state.generation.value);
    known.generation = std::max(known.generation, state.generation.value);
    if (known.ring_version == state.ring.version()) return;
    known.ring_version = state.ring.version();
    const bool is_wiped = stage.world.disk(i).wipes() > 0;  // then others have given it back what was its own
    for (const Keyring::Entry& entry : state.ring.entries()) {
      if (!entry.has_key() || entry.announcement.announcement.signer != state.id()) continue;
      const std::uint64_t commitment = commitment_prefix(entry.commitment());
      if (known.own.contains(commitment) || (is_wiped && known.ever.contains(commitment))) continue;
      complain(stage, i, "speaks while its disk does not hold its own epoch " + std::to_string(entry.epoch().value));
    }
    const auto& retirement = state.ring.retirement();
    if (retirement && !is_wiped && retirement->announcement.announcement.signer == state.id() &&
        known.retirement < retirement->through()) {
      complain(stage, i, "speaks while its disk does not hold its own retirement");
    }
  }

  // The first look at a process.
  void note_boot(const Stage& stage, World::Index i, Known& known, std::uint64_t generation) {
    known.boot = stage.world.boot(i);
    known.ring_version.reset();
    const unsigned wipes = stage.world.disk(i).wipes();
    if (wipes != known.wipes) known.generation = 0;
    known.wipes = wipes;
    if (generation <= known.generation) complain(stage, i, "uses a generation again");
  }

  void check_heard(const Stage& stage, World::Index reader) {
    if (!stage.world.is_running(reader) || !stage.cast.is_honest(reader)) return;
    for (const Keyring::Entry& entry : look_into(stage.world, reader).ring.entries()) {
      const auto maker = stage.world.find(entry.announcement.announcement.signer);
      if (!maker || !is_bound(stage, *maker)) continue;
      if (known_[*maker].ever.contains(commitment_prefix(entry.commitment()))) continue;
      complain(stage, *maker,
               "has told " + name_of(stage, reader) + " of epoch " + std::to_string(entry.epoch().value) +
                   ", which its disk has never held");
    }
  }

  bool has_somebody(const Stage& stage, const Keyring::Entry& entry) const {
    const std::uint64_t commitment = commitment_prefix(entry.commitment());
    for (World::Index i = 0; i < stage.world.size(); ++i) {
      if (known_[i].keys.contains(commitment)) return true;
      if (!stage.world.is_running(i)) continue;
      if (look_into(stage.world, i).ring.find_readable(entry.name()) != nullptr) return true;
    }
    return false;
  }

  void check_lost(const Stage& stage, World::Index reader) {
    if (!stage.world.is_running(reader) || !stage.cast.is_honest(reader)) return;
    if (stage.cast[reader].revoked) return;  // it is told no more, and the others have moved on
    const Keyring& ring = look_into(stage.world, reader).ring;
    const Keyring::Entry* const newest = ring.newest_with_key();
    for (const Keyring::Entry& entry : ring.entries()) {
      const auto maker = stage.world.find(entry.announcement.announcement.signer);
      if (entry.has_key() || !maker || !is_bound(stage, *maker)) continue;
      if (newest != nullptr && entry.epoch() <= newest->epoch()) continue;
      if (entry.epoch() < known_[*maker].newest || has_somebody(stage, entry)) continue;
      complain(stage, *maker,
               "began epoch " + std::to_string(entry.epoch().value) + ", which " + name_of(stage, reader) +
                   " knows of, and nobody has its key any more");
    }
  }

  void complain(const Stage& stage, World::Index node, const std::string& what) {
    violated(stage, name_of(stage, node) + " " + what, shared_->trace.window(stage, node, node));
  }

  SharedPtr shared_;
  std::vector<Known> known_;
};

}  // namespace

std::unique_ptr<Checker> on_disk_checker(SharedPtr shared) { return std::make_unique<OnDisk>(std::move(shared)); }

}  // namespace quorumor::sim
