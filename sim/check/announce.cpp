// An honest keymaster can always announce the next epoch, after one minimum interval at most, whatever liars, clocks
// and faults did before. At the end of a run that had to do with epochs every member holds that epoch's key, or the key
// of the newest epoch that the announcer holds by then: a liar may have kept back a greater branch.
// Excused: a keymaster that has not joined or holds no key; at the end, readers that have not joined.
#include "sim/check/parts.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

class Announce final : public Checker {
 public:
  explicit Announce(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "can-announce"; }

  void on_second(const Stage& stage) override {
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_reader(i)) continue;
      const CoreAccess::Impl& impl = CoreAccess::impl(stage.world.peek(i));
      if (!impl.keymaster.is_keymaster() || impl.keymaster.check()) continue;
      const Announcement& newest = impl.state.ring.newest_with_key()->announcement.announcement;
      const std::chrono::seconds interval{newest.parameters.min_interval_s};
      in_force();
      if (impl.keymaster.forbidden_for() <= interval) continue;
      complain(stage, i, name_of(stage, i) + " may not announce an epoch for longer than the minimum interval");
    }
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == "announce") before_ = look_into(stage.world, node).ring.newest_with_key()->announcement.digest();
    if (what != "announced") return;
    const Keyring::Entry& newest = *look_into(stage.world, node).ring.newest_with_key();
    if (newest.announcement.digest() == before_ || newest.announcement.announcement.signer != stage.world.id(node)) {
      return complain(stage, node, name_of(stage, node) + " could not announce an epoch after one minimum interval");
    }
    announced_ = newest.announcement.digest();
    by_ = node;
  }

  void on_phase(const Stage& stage, Phase phase) override {
    if (phase != Phase::over || !announced_) return;
    const Keyring::Entry& newest = *look_into(stage.world, by_).ring.newest_with_key();
    const auto is_common = [&](const Keyring::Entry& entry) {
      return entry.announcement.digest() == *announced_ || entry.announcement.digest() == newest.announcement.digest();
    };
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_reader(i) || !look_into(stage.world, i).joined) continue;
      const auto& entries = look_into(stage.world, i).ring.entries();
      if (std::any_of(entries.begin(), entries.end(),
                      [&](const Keyring::Entry& entry) { return entry.has_key() && is_common(entry); })) {
        continue;
      }
      complain(stage, i, name_of(stage, i) + " does not hold the epoch that " + name_of(stage, by_) + " announced");
    }
  }

 private:
  void complain(const Stage& stage, World::Index node, std::string what) {
    violated(stage, std::move(what), shared_->trace.window(stage, node, node));
  }

  SharedPtr shared_;
  Digest before_{};
  std::optional<Digest> announced_;
  World::Index by_ = World::kNobody;
};

}  // namespace

std::unique_ptr<Checker> announce_checker(SharedPtr shared) { return std::make_unique<Announce>(std::move(shared)); }

}  // namespace quorumor::sim
