// A revocation undoes a keymaster's choices. In the simulator no honest keymaster is given options, so each epoch that
// one signs must meet these rules:
//
//  * It lowers no field of its predecessor's protection, unless `path_attacker` and a high beta exclude each other.
//  * Once that keymaster knows that all lying keymasters are evicted, the epoch has at least the protection with which
//    the keymaster knew the cluster first, a census of at most the machines that exist, and an interval that is back at
//    the first one or halved.
//
// The second rule is not demanded of a keymaster that has lost writes to its disk.
// Bound: one entry for each keymaster.
#include "sim/check/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class Restoration final : public Checker {
 public:
  explicit Restoration(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "revocation-restores"; }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what != "start" || !stage.world.is_running(node)) return;
    const Keyring::Entry* const newest = look_into(stage.world, node).ring.newest_with_key();
    const auto known = known_.find(node);
    if (known != known_.end() && (newest == nullptr || loses_writes(stage))) known_.erase(known);
    if (newest != nullptr) note_epoch(stage, node, *newest);
  }

  void on_call(const Stage& stage, World::Index node) override {
    if (node >= stage.scenario.cluster.keymasters || !stage.world.is_running(node)) return;
    if (const Keyring::Entry* const newest = look_into(stage.world, node).ring.newest_with_key()) {
      note_epoch(stage, node, *newest);
    }
  }

 private:
  struct Known {
    Announcement first;
    Announcement last;
    ClusterId term{};
    bool knew_of_eviction = false;  // at the end of its previous call
  };

  static bool loses_writes(const Stage& stage) {
    return std::ranges::any_of(stage.scenario.actions, [](const Action& action) {
      return action.what == Action::What::disk || action.what == Action::What::fall ||
             action.what == Action::What::restore;
    });
  }

  // False if no keymaster lies.
  static bool knows_of_eviction(const Stage& stage, const NodeParts& state) {
    bool has_liar = false;
    for (World::Index i = 0; i < std::min(stage.scenario.cluster.keymasters, stage.cast.size()); ++i) {
      if (!stage.cast[i].byzantine) continue;
      if (!state.verdicts.is_evicted(stage.world.id(i), stage.world.credential(i).credential.serial)) return false;
      has_liar = true;
    }
    return has_liar;
  }

  void note_epoch(const Stage& stage, World::Index node, const Keyring::Entry& newest) {
    const NodeParts& state = look_into(stage.world, node);
    const Announcement& epoch = newest.announcement.announcement;
    const Known fresh{epoch, epoch, state.ring.cluster()};
    Known& known = known_.try_emplace(node, fresh).first->second;
    if (known.term != fresh.term) known = fresh;
    if (epoch.commitment != known.last.commitment) {
      const Announcement* const before = state.ring.predecessor_of(epoch);
      const bool follows = before != nullptr && *before == known.last;
      // An epoch counts as signed only when this process has just made it.
      const bool is_own = epoch.signer == state.id() && epoch.generation == state.generation;
      if (follows && is_own && stage.cast.is_honest(node)) check(stage, node, known, epoch);
      known.last = epoch;
    }
    known.knew_of_eviction = knows_of_eviction(stage, state) && (known.knew_of_eviction || !is_signing(stage, node));
  }

  // The keymaster has signed an epoch, and waits for its disk.
  static bool is_signing(const Stage& stage, World::Index node) {
    return CoreAccess::impl(stage.world.peek(node)).own.is_pending();
  }

  // The comparison ignores `path_attacker` and beta where both cannot hold.
  static bool keeps(Protection next, const Protection& wanted, const Protection& other) {
    if (!stricter_of(stricter_of(next, wanted), other).is_valid()) {
      if (next.path_attacker && next.beta_ppm < kBetaMaxOnPath) return false;
      next.path_attacker = true;
      next.beta_ppm = kBetaMax;
    }
    return !is_below(next, wanted);
  }

  void check(const Stage& stage, World::Index node, const Known& known, const Announcement& epoch) {
    const Protection next = protection_of(epoch.parameters), before = protection_of(known.last.parameters);
    const Protection first = protection_of(known.first.parameters);
    if (is_below(next, before) && !keeps(next, before, first))
      return complain(stage, node, epoch, "lowers the protection");
    if (!in_force(known.knew_of_eviction)) return;
    const std::uint32_t halved = (known.last.parameters.min_interval_s + 1) / 2;
    if (!keeps(next, first, before)) {
      complain(stage, node, epoch, "keeps the protection that an evicted keymaster has lowered");
    } else if (epoch.census > std::max<std::size_t>(stage.world.size(), known.first.census)) {
      complain(stage, node, epoch, "builds on the census of an evicted keymaster");
    } else if (epoch.parameters.min_interval_s > std::max(halved, known.first.parameters.min_interval_s)) {
      complain(stage, node, epoch, "keeps the interval of an evicted keymaster");
    }
  }

  void complain(const Stage& stage, World::Index node, const Announcement& epoch, const std::string& what) {
    violated(stage, "epoch " + std::to_string(epoch.epoch.value) + " of " + name_of(stage, node) + " " + what,
             shared_->trace.window(stage, node, node));
  }

  SharedPtr shared_;
  std::map<World::Index, Known> known_;
};

}  // namespace

std::unique_ptr<Checker> restoration_checker(SharedPtr shared) {
  return std::make_unique<Restoration>(std::move(shared));
}

}  // namespace quorumor::sim
