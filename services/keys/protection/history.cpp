#include "services/keys/protection/history.h"

#include <algorithm>

namespace quorumor {
namespace {

bool has_same_signer(const ParameterChange& a, const ParameterChange& b) noexcept {
  return a.is_unproven == b.is_unproven && (a.is_unproven || a.signer == b.signer);
}

}  // namespace

void ParameterHistory::follow(const Keyring& ring, const NodeId& own) {
  const Keyring::Entry* const newest = ring.newest_with_key();
  if (newest == nullptr) return;
  std::vector<Step> chain{{&newest->announcement.announcement, newest->announcement.digest(), true}};
  while (const Announcement* const before = ring.predecessor_of(*chain.back().announcement)) {
    const Digest digest = chain.back().announcement->predecessor;
    chain.push_back({before, digest, ring.has_verified(digest)});
  }
  std::ranges::reverse(chain);

  const bool is_first = stored_.epoch == Epoch{};
  if (is_first) {
    begin_at(chain.front());
  } else if (stored_.term != ring.cluster()) {  // epochs count from 1 again
    stored_.first = Epoch{};
    stored_.epoch = Epoch{1};
  }
  stored_.term = ring.cluster();
  // On another branch, the comparison starts at the number that was compared last, or at the branch's end.
  const auto last = std::ranges::find(chain, stored_.digest, &Step::digest);
  const auto has_last_number = [this](const Step& step) { return step.announcement->epoch >= stored_.epoch; };
  const auto next = last != chain.end() ? last + 1 : std::find_if(chain.begin(), chain.end() - 1, has_last_number);
  for (auto step = next; step != chain.end(); ++step) compare(*step, own, /*is_news=*/!is_first);

  // A newcomer gets the older announcements after the keys.
  if (last == chain.end() || chain.front().announcement->epoch >= stored_.first) return;
  begin_at(chain.front());
  for (const Step& step : chain) compare(step, own, /*is_news=*/false);
}

void ParameterHistory::begin_at(const Step& step) {
  const Announcement& announcement = *step.announcement;
  is_changed_ = is_changed_ || !stored_.changes.empty();
  stored_ = {.term = stored_.term,
             .first = announcement.epoch,
             .epoch = announcement.epoch,
             .digest = step.digest,
             .values = ParameterValues(announcement.parameters, announcement.census)};
}

void ParameterHistory::compare(const Step& step, const NodeId& own, bool is_news) {
  const Announcement& announcement = *step.announcement;
  const ParameterValues values(announcement.parameters, announcement.census);
  const bool is_proven = step.is_verified && announcement.predecessor == stored_.digest;
  // This node has counted the members anew. A branch to which it returns may be older than the revocation.
  if (announcement.signer == own && is_proven) {
    const auto is_recounted = [](const auto& change) {
      return change.parameter == Parameter::census && change.is_revoked;
    };
    is_changed_ = std::erase_if(stored_.changes, is_recounted) > 0 || is_changed_;
  }
  for (const Parameter parameter : kParameters) {
    if (values[parameter] == stored_.values[parameter]) continue;
    ParameterChange change{.parameter = parameter,
                           .before = stored_.values[parameter],
                           .after = values[parameter],
                           .epoch = announcement.epoch,
                           .signer = announcement.signer,
                           .serial = announcement.signer_serial,
                           .is_unproven = !is_proven};
    if (is_news && parameter != Parameter::census && news_.size() < kChangesMax) news_.push_back(change);
    note(std::move(change));
    is_changed_ = true;
  }
  stored_.epoch = announcement.epoch;
  stored_.digest = step.digest;
  stored_.values = values;
}

void ParameterHistory::note(ParameterChange change) {
  if (change.is_setback()) return keep(std::move(change));
  const Parameter parameter = change.parameter;
  std::erase_if(stored_.changes, [&](const ParameterChange& held) {
    if (held.parameter != parameter || !held.is_setback()) return false;
    const bool is_undone = !is_worse(parameter, change.after, held.before);
    // Setting `path_attacker` caps beta, so the restoration must know who did that.
    const bool is_exact = change.after == held.before && parameter != Parameter::path_attacker;
    const bool is_repair = held.is_revoked || has_same_signer(held, change) || is_exact;
    if (is_repair && is_worse(parameter, change.before, held.before)) {
      change.before = is_undone ? held.before : change.after;
    }
    return is_undone;
  });
  // Nobody is to be told how to switch the defense off again.
  if (change.before == change.after || parameter == Parameter::census || parameter == Parameter::defense) return;
  std::erase_if(stored_.changes, [&](const ParameterChange& held) {
    return held.parameter == parameter && !held.is_setback() && !has_same_signer(held, change);
  });
  keep(std::move(change));
}

void ParameterHistory::keep(ParameterChange change) {
  auto& changes = stored_.changes;
  const auto is_same = [&change](const ParameterChange& held) {
    return held.parameter == change.parameter && has_same_signer(held, change) &&
           held.is_setback() == change.is_setback();
  };
  const bool has_room = changes.size() + 2 * kParameters.size() < kChangesMax || std::ranges::any_of(changes, is_same);
  change.is_unproven = change.is_unproven || !has_room;
  if (const auto same = std::ranges::find_if(changes, is_same); same != changes.end()) {
    const bool extends =
        change.is_setback() ? is_worse(change.parameter, change.before, same->before) : change.before == same->after;
    if (extends) change.before = same->before;
    if (extends && change.is_unproven) change.epoch = same->epoch;  // any later signer may be to blame
    if (same->signer == change.signer) change.serial = std::min(change.serial, same->serial);
    change.is_revoked = same->is_revoked;
    changes.erase(same);
  }
  if (change.before != change.after && changes.size() < kChangesMax) changes.push_back(std::move(change));
}

}  // namespace quorumor
