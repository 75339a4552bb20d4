#include "services/views/fork_watch.h"

#include "defense/quorum/committee.h"
#include "services/views/view_notices.h"
#include "services/views/view_roles.h"

#include <algorithm>

namespace quorumor {

// True if the announcement continues the key chain that this node was on. Requires: `tip_` is set.
bool ForkWatch::descends_from_tip(const Announcement& announcement) const {
  for (const Announcement* link = &announcement; link != nullptr; link = s_.ring.predecessor_of(*link)) {
    // An EntryName is an epoch's number and a short hash of its key, which tells rival epochs of one number apart.
    if (link->epoch <= tip_->epoch) return EntryName{link->epoch, commitment_prefix(link->commitment)} == *tip_;
  }
  return false;
}

void ForkWatch::on_ring() {
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr) return;
  if (tip_ && log_.view() && !descends_from_tip(newest->announcement.announcement)) {
    // With both first epochs in the ring, `has_lost_first_epoch` decides, and no witnesses are needed.
    const bool has_both_first_epochs = tip_->epoch == Epoch{1} && s_.ring.find_readable(*tip_) != nullptr &&
                                       s_.ring.find(Epoch{1}) != nullptr && newest->epoch() == Epoch{1};
    if (!has_both_first_epochs) keys_moved_at_ = s_.now;
  }
  tip_ = newest->name();
}

void ForkWatch::on_other_view(const Member& member, bool is_orphaned) {
  const bool is_news = others_.empty() && s_.now >= quiet_until_;
  others_[member.id()] = {s_.now, is_orphaned};
  if (!is_news || log_.is_orphaned()) return;
  quiet_until_ = s_.now + kKeptPeriods * s_.config.probe_interval;
  s_.event(kViewAlarm, member, alarm());
}

void ForkWatch::on_period() {
  const Instant oldest = s_.now - kKeptPeriods * s_.config.probe_interval;
  std::erase_if(others_, [oldest](const auto& entry) { return entry.second.shown_at < oldest; });
}

// True if the ring prefers another first epoch than the one that began this node's views. View 1.1 has the seed of its
// bootstrap's epoch. A later view may have a later epoch's seed, so it shows a loss only if the ring still has a first
// epoch with its seed.
bool ForkWatch::has_lost_first_epoch() const {
  const Keyring::Entry* const preferred = s_.ring.find(Epoch{1});
  const AgreedView& first = *log_.chain().first;
  if (preferred == nullptr || preferred->seed == first.seed) return false;
  const auto is_own_first_epoch = [&first](const Keyring::Entry& entry) {
    return entry.epoch() == Epoch{1} && entry.seed == first.seed;
  };
  return first.number.count == 1 || std::ranges::any_of(s_.ring.entries(), is_own_first_epoch);
}

bool ForkWatch::has_lost() const {
  const ViewPtr& view = log_.view();
  if (!view || view->number.era != 1) return false;
  if (has_lost_first_epoch()) return true;
  if (!keys_moved_at_ || s_.now > *keys_moved_at_ + kKeptPeriods * s_.config.probe_interval) return false;
  const bool is_named = view->voting == Voting::named;
  const auto is_witness = [&](const auto& entry) {
    return !entry.second.is_orphaned && (!is_named || holds_vote(*s_.table.find(entry.first)));
  };
  const auto witnesses = static_cast<std::size_t>(std::ranges::count_if(others_, is_witness));
  return witnesses > std::max(view->liars, is_named ? 0 : tolerated_liars(s_.live, view->beta_ppm));
}

std::string ForkWatch::alarm() const {
  const std::string name(s_.table.find(others_.begin()->first)->credential->credential.name);
  const std::size_t more = others_.size() - 1;
  return "the views have forked: " + name + (more == 0 ? " holds" : " and " + std::to_string(more) + " more hold") +
         " other views under the same numbers; if two nodes were bootstrapped, " + kRestartViews +
         "; otherwise revoke " + name;
}

}  // namespace quorumor
