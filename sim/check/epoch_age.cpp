// Keys never age in silence. An honest keymaster's newest key is overdue at twice its nonzero rotate_interval.
//
//  * While the key is overdue, the keymaster reports a problem, which fails `check`. Soon it also logs a notice.
//  * The key is not overdue at a keymaster that has been able to rotate for a while. It is able if its disk works, and
//    most members that it lists as alive are in touch with it and hold that key. Alone, it is able unless it is far
//    ahead of an absent member.
//
// The checker measures the age itself. Bound: one entry for each keymaster and member.
#include "services/keys/keymaster/rotation_watch.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class EpochAge final : public Checker {
 public:
  explicit EpochAge(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "epoch-age"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind == kRotationOverdueNotice && is_watched(stage, r.node)) key_of(stage, r.node).is_logged = true;
  }

  void on_second(const Stage& stage) override {
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (is_watched(stage, i) && stage.cast.is_reader(i) && !stage.world.awaits_cpu(i)) check(stage, i);
    }
  }

 private:
  // The manual allows eight epochs. The keymaster may not have heard that a member held the last shared one.
  static constexpr std::uint64_t kLeadMax = 7;

  // One process's newest key.
  struct HeldKey {
    std::uint64_t boot = 0;
    Commitment commitment{};
    Instant since{};         // by the node's clock
    Duration overdue_for{};  // while the process ran
    Duration able_for{};     // without a break
    bool is_logged = false;
  };

  static bool is_watched(const Stage& stage, World::Index node) {
    if (!stage.world.is_running(node)) return false;
    const NodeParts& state = look_into(stage.world, node);
    return state.config.rotate_interval > Duration::zero() && state.self->credential->credential.is_keymaster &&
           state.ring.newest_with_key() != nullptr && !state.leaving && !state.silent;
  }

  HeldKey& key_of(const Stage& stage, World::Index node) {
    const NodeParts& state = look_into(stage.world, node);
    const HeldKey present{stage.world.boot(node), state.ring.newest_with_key()->commitment(), state.now};
    HeldKey& held = keys_[node];
    if (held.boot != present.boot || held.commitment != present.commitment) held = present;
    return held;
  }

  // Also notes which epoch the keymaster shares with each of them.
  std::size_t count_sharing_peers(const Stage& stage, World::Index node, const HeldKey& key) {
    std::size_t count = 0;
    for (const World::Index peer : InTouch(stage, node).remaining(stage)) {
      const Keyring::Entry* const newest = look_into(stage.world, peer).ring.newest_with_key();
      if (newest == nullptr || newest->commitment() != key.commitment) continue;
      last_shared_[{node, stage.world.id(peer)}] = newest->epoch();
      ++count;
    }
    return count;
  }

  bool is_able(const Stage& stage, World::Index node, const HeldKey& key) {
    const NodeParts& state = look_into(stage.world, node);
    const std::size_t peers = count_sharing_peers(stage, node, key), alive = alive_members(state.table);
    if (!state.joined || stage.world.disk(node).fault() == Disk::Fault::fail) return false;
    if (alive > 1) return 2 * (peers + 1) > alive;
    return std::ranges::all_of(state.table.all(), [&](const Member* member) {
      const Epoch shared = last_shared_[{node, member->id()}];
      const bool is_absent = member->is_failed() || member->state == MemberState::unknown;
      return !is_absent || state.ring.newest_with_key()->epoch().value < shared.value + kLeadMax;
    });
  }

  void check(const Stage& stage, World::Index node) {
    const NodeParts& state = look_into(stage.world, node);
    const Announcement& newest = state.ring.newest_with_key()->announcement.announcement;
    HeldKey& key = key_of(stage, node);
    const Duration limit = 2 * state.config.rotate_interval;
    const bool is_overdue = state.now - key.since > limit || state.wall_now() - newest.signed_at > limit;
    const Duration second = stage.world.now_of(node) - stage.world.clock(node).reading_at(stage.world.now() - 1s);
    key.overdue_for = is_overdue ? key.overdue_for + second : Duration{};
    key.able_for = is_able(stage, node, key) ? key.able_for + second : Duration{};
    if (!in_force(is_overdue || key.able_for > Duration::zero()) || !is_overdue) return;

    // Each keymaster of a better rank has 10 s first. Within a probe cycle, the node hears which key each member holds.
    const auto keymasters = std::ranges::count_if(state.table.all(), [](const Member* member) {
      return member->state == MemberState::alive && member->credential->credential.is_keymaster;
    });
    const Duration turn = 10s * keymasters + 2 * state.config.probe_interval + 2s;
    const Duration cycle = std::ssize(state.table.all()) * state.config.probe_interval;
    if (!state.services.get<RotationWatch>().problem()) {
      complain(stage, node, "reports no problem");
    } else if (key.overdue_for > turn && !key.is_logged) {
      complain(stage, node, "has logged nothing");
    } else if (key.overdue_for > turn && key.able_for > turn + cycle + 1s * newest.parameters.min_interval_s) {
      complain(stage, node, "could rotate, but says: " + *state.services.get<RotationWatch>().problem());
    }
  }

  void complain(const Stage& stage, World::Index node, const std::string& what) {
    violated(stage, "the key of " + name_of(stage, node) + " is overdue, and that keymaster " + what,
             shared_->trace.window(stage, node, node));
  }

  SharedPtr shared_;
  std::map<World::Index, HeldKey> keys_;
  std::map<std::pair<World::Index, NodeId>, Epoch> last_shared_;  // by keymaster and peer
};

}  // namespace

std::unique_ptr<Checker> epoch_age_checker(SharedPtr shared) { return std::make_unique<EpochAge>(std::move(shared)); }

}  // namespace quorumor::sim
