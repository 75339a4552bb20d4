// No keymaster chooses the observers of an epoch: each epoch that an honest member holds shows its signer's link of the
// hour in which it was signed. The link is computed here from the signer's own secret, and not hashed as readers do it.
// Excused: epochs of a signer that does not run.
#include "sim/check/parts.h"
#include "sim/world/signing.h"

#include <set>

namespace quorumor::sim {
namespace {

class Drawn final : public Checker {
 public:
  explicit Drawn(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "due-draw"; }

  void on_second(const Stage& stage) override {
    seen_.resize(stage.cast.size());
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_honest(i) || !stage.world.is_running(i)) continue;
      const Keyring& ring = look_into(stage.world, i).ring;
      if (seen_[i] == ring.version()) continue;
      seen_[i] = ring.version();
      for (const Keyring::Entry& entry : ring.entries()) {
        const Digest& digest = entry.announcement.digest();
        if (!sound_.contains(digest) && check(stage, i, entry.announcement.announcement)) sound_.insert(digest);
      }
    }
  }

 private:
  // True if it shows the due link; false too if that cannot be said now.
  bool check(const Stage& stage, World::Index holder, const Announcement& a) {
    const auto signer = stage.world.find(a.signer);
    if (!in_force(signer && stage.world.is_running(*signer))) return false;
    if (due_link(look_into(stage.world, *signer), a.signed_at) == a.link) return true;
    violated(stage,
             name_of(stage, holder) + " holds epoch " + std::to_string(a.epoch.value) + ", for which " +
                 name_of(stage, *signer) + " has chosen the observers",
             shared_->trace.window(stage, holder, *signer));
    return false;
  }

  SharedPtr shared_;
  std::vector<std::uint64_t> seen_;  // of each member, the version of its ring that was checked
  std::set<Digest> sound_;           // of announcements: a link takes thousands of hashes
};

}  // namespace

std::unique_ptr<Checker> drawn_checker(SharedPtr shared) { return std::make_unique<Drawn>(std::move(shared)); }

}  // namespace quorumor::sim
