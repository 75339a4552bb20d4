#include "defense/quorum/quorum_policy.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint16_t kMuted = 0x8000;
static_assert(kLiveEpochsMax + kKeylessMax <= 15, "one mark for each draw, and one for the muted");
static_assert(kLiveEpochsMax <= limits::kAccusationEpochs, "one may accuse under all live epochs at once");

bool states(const Witness& witness, Epoch epoch) noexcept {
  return std::find(witness.epochs.begin(), witness.epochs.end(), epoch) != witness.epochs.end();
}

// Which of two epochs' counts a tally shows: enough accusers before too few, then more before fewer.
bool outdoes(std::size_t counting, std::size_t needed, std::size_t best_counting, std::size_t best_needed) noexcept {
  const bool condemned = counting >= needed, best_condemned = best_counting >= best_needed;
  return condemned != best_condemned ? condemned : counting > best_counting;
}

}  // namespace

// --- the view ------------------------------------------------------------------------------------------------------

void QuorumPolicy::expect(std::size_t members) {
  population_.reserve(members);
  marks_.reserve(members);
}

void QuorumPolicy::on_state(const NodeId& id, MemberState state) {
  population_.set_state(id, state);
  marks_.resize(population_.slots());
  refresh();
}

void QuorumPolicy::on_ring(const Keyring& ring) {
  std::vector<Draw> next;
  const Keyring::Entry* const newest_key = ring.newest_with_key();
  const auto stated_by = [](const Keyring::Entry& entry) {
    return protection_of(entry.announcement.announcement.parameters);
  };
  overrides_plain_swim_ = minimum_.defense && newest_key != nullptr && !stated_by(*newest_key).defense;
  Protection of_number;
  for (const Keyring::Entry& entry : ring.drawing()) {
    if (next.empty() || next.back().epoch != entry.epoch()) of_number = kWeakestProtection;
    of_number = stricter_of(of_number, stated_by(entry));
    if (!entry.has_key() && newest_key != nullptr) of_number = stricter_of(of_number, stated_by(*newest_key));

    const auto is_same = [&](const Draw& draw) {
      return draw.epoch == entry.epoch() && draw.observers->seed() == entry.seed;
    };
    auto draw = std::find_if(next.begin(), next.end(), is_same);
    if (draw == next.end()) {
      next.push_back({entry.epoch(), of_number, observers_under(entry.seed)});
      draw = std::prev(next.end());
    }
    draw->has_key = draw->has_key || entry.has_key();
    for (Draw& fork : next) {
      if (fork.epoch == entry.epoch()) fork.stated = of_number;
    }
  }
  draws_ = std::move(next);
  computed_for_ = 0;
  refresh();
}

// Rankings outlive other epochs' coming and going.
std::unique_ptr<Observers> QuorumPolicy::observers_under(const Digest& seed) {
  const auto held = std::find_if(draws_.begin(), draws_.end(),
                                 [&](const Draw& draw) { return draw.observers && draw.observers->seed() == seed; });
  return held != draws_.end() ? std::move(held->observers) : std::make_unique<Observers>(population_, seed);
}

void QuorumPolicy::on_live(std::size_t live, Instant now) {
  peak_.on_live(live, now);
  if (absent_) peak_most_ = std::max<std::size_t>(live + *absent_, 1);
  refresh();
}

void QuorumPolicy::refresh() {
  const std::size_t members = n();
  if (members == computed_for_) return;
  computed_for_ = members;
  for (Draw& draw : draws_) {
    draw.in_force = protection_in_force(draw.stated, minimum_, members);
    draw.committee = committee_for(members, draw.in_force);
    draw.stated_observers = committee_for(members, draw.stated).observers;
    const std::size_t grown = committee_for(std::max(2 * members, 2 * kQuorumMembersMin), draw.in_force).observers;
    draw.worth = 3 * std::max(grown, draw.committee.observers) + kObserverSlack + kWorthSlack;
  }
}

std::size_t QuorumPolicy::n() const noexcept { return std::max(basis(), population_.live()); }

const QuorumPolicy::Draw& QuorumPolicy::newest() const noexcept {
  const auto found = std::find_if(draws_.rbegin(), draws_.rend(), [](const Draw& d) { return d.has_key; });
  return found == draws_.rend() ? draws_.back() : *found;
}

std::size_t QuorumPolicy::worth_of(Epoch epoch) const noexcept {
  std::size_t out = 0;
  for (const Draw& draw : draws_) out += draw.epoch == epoch ? draw.worth : 0;
  return out;
}

// --- questions -----------------------------------------------------------------------------------------------------

template <class Visit>
std::size_t QuorumPolicy::walk(const Draw& draw, std::size_t observers, const NodeId& subject, Visit visit) const {
  const std::size_t most = observers + kObserverSlack;
  std::size_t visited = 0;
  std::size_t skipped = 0;
  for (const Observers::Ranked& ranked : draw.observers->best(subject, draw.worth)) {
    if (population_.is_out_of_reach(ranked.slot)) {
      if (++skipped > 2 * observers) break;
      continue;
    }
    ++visited;
    if (!visit(ranked.slot) || visited == most) break;
  }
  return visited;
}

bool QuorumPolicy::overrides_epoch() const {
  return std::ranges::any_of(draws_, [](const Draw& draw) { return draw.in_force != draw.stated; });
}

bool QuorumPolicy::refutes_any_accuser() const noexcept {
  const auto ranks_fewer = [](const Draw& draw) { return draw.committee.observers < draw.stated_observers; };
  return overrides_plain_swim_ || std::ranges::any_of(draws_, ranks_fewer);
}

// True if a subject that follows the epoch takes one of the accusations that would make it suspect here.
bool QuorumPolicy::will_be_refuted(std::size_t draw, const NodeId& subject, bool condemned) const {
  const Draw& under = draws_[draw];
  if (overrides_plain_swim_ || under.stated_observers >= under.committee.observers) return true;
  bool found = false;
  walk(under, under.stated_observers, subject, [&](Population::Slot slot) {
    found = (marks_[slot] & 1U << draw) != 0 && (condemned || (marks_[slot] & kMuted) == 0);
    return !found;
  });
  return found;
}

Tally QuorumPolicy::judge(const NodeId& subject, std::span<const Witness> witnesses,
                          std::span<const NodeId> muted) const {
  Tally best;
  best.quorum = false;
  if (draws_.empty()) return best;

  // Marks by slot: an accuser counts once however many records it signed, and one without a slot never. `some` tells
  // most others apart without a look at their marks: a bit for each marked slot, modulo 64.
  std::uint64_t some = 0;
  const auto mark = [&](const NodeId& id, std::uint16_t bits) {
    const auto slot = population_.find(id);
    if (slot == Population::kNone) return;
    marks_[slot] = static_cast<std::uint16_t>(marks_[slot] | bits);
    some |= std::uint64_t{1} << (slot % 64);
  };
  for (const Witness& witness : witnesses) {
    std::uint16_t bits = 0;
    for (std::size_t i = 0; i < draws_.size(); ++i) {
      if (states(witness, draws_[i].epoch)) bits = static_cast<std::uint16_t>(bits | 1U << i);
    }
    mark(witness.accuser, bits);
  }
  for (const NodeId& id : muted) mark(id, kMuted);

  // Newest first: among equals its threshold is the one to show.
  best.needed = newest().committee.threshold;
  for (std::size_t i = draws_.size(); i-- > 0;) {
    const std::size_t needed = draws_[i].committee.threshold;
    std::size_t counting = 0;
    bool unmuted = false;
    const std::size_t able = walk(draws_[i], subject, [&](Population::Slot slot) {
      if (((some >> (slot % 64)) & 1) != 0 && (marks_[slot] & 1U << i) != 0) {
        ++counting;
        unmuted = unmuted || (marks_[slot] & kMuted) == 0;
      }
      return true;
    });
    const bool condemned = counting >= needed;
    if (outdoes(counting, needed, best.counting, best.needed)) {
      best.counting = counting;
      best.needed = needed;
    }
    best.condemned = best.condemned || condemned;
    if (condemned || unmuted) (will_be_refuted(i, subject, condemned) ? best.suspected : best.needs_own_probe) = true;
    best.quorum = best.quorum || able >= needed;
  }
  best.needs_own_probe = best.needs_own_probe && !best.suspected;

  const auto clear = [&](const NodeId& id) {
    if (const auto slot = population_.find(id); slot != Population::kNone) marks_[slot] = 0;
  };
  for (const Witness& witness : witnesses) clear(witness.accuser);
  for (const NodeId& id : muted) clear(id);
  return best;
}

bool QuorumPolicy::accuses(Population::Slot slot, Epoch epoch, std::span<const Witness> witnesses) const noexcept {
  return std::any_of(witnesses.begin(), witnesses.end(),
                     [&](const Witness& w) { return w.accuser == population_.id(slot) && states(w, epoch); });
}

std::size_t QuorumPolicy::count(const Draw& draw, const NodeId& subject, std::span<const Witness> witnesses) const {
  std::size_t counting = 0;
  walk(draw, subject, [&](Population::Slot slot) {
    counting += accuses(slot, draw.epoch, witnesses) ? 1 : 0;
    return true;
  });
  return counting;
}

bool QuorumPolicy::is_worth_telling(const NodeId& subject, std::span<const Witness> held,
                                    const Witness& witness) const {
  return std::any_of(draws_.begin(), draws_.end(), [&](const Draw& draw) {
    const std::size_t enough = draw.committee.threshold + kObserverSlack;
    return states(witness, draw.epoch) && (held.size() < enough || count(draw, subject, held) < enough);
  });
}

std::optional<Ballot> QuorumPolicy::ballot(const NodeId& subject, std::span<const Witness> witnesses) const {
  if (draws_.empty()) return std::nullopt;
  const Draw* best = &newest();
  std::size_t best_counting = 0;
  for (auto draw = draws_.rbegin(); draw != draws_.rend(); ++draw) {  // as `judge`
    const std::size_t counting = count(*draw, subject, witnesses);
    if (!outdoes(counting, draw->committee.threshold, best_counting, best->committee.threshold)) continue;
    best = &*draw;
    best_counting = counting;
  }
  std::size_t left = walk(*best, subject, [](Population::Slot) { return true; });
  Ballot out{best->epoch, best->observers->seed(), n(), best->committee.threshold, {}};
  for (const Observers::Ranked& ranked : best->observers->best(subject, best->worth)) {
    if (left == 0) break;
    const bool skipped = population_.is_out_of_reach(ranked.slot);
    out.ranked.push_back({population_.id(ranked.slot), skipped, accuses(ranked.slot, best->epoch, witnesses)});
    left -= skipped ? 0 : 1;
  }
  return out;
}

bool QuorumPolicy::may_count(const NodeId& subject, const Witness& witness) const {
  const auto slot = population_.find(witness.accuser);
  if (slot == Population::kNone || witness.accuser == subject) return false;
  if (subject == own_ && refutes_any_accuser()) return true;
  return std::any_of(draws_.begin(), draws_.end(), [&](const Draw& draw) {
    if (!states(witness, draw.epoch) || draw.observers->is_far(subject, witness.accuser, draw.worth)) return false;
    const auto ranked = draw.observers->best(subject, draw.worth);
    return std::any_of(ranked.begin(), ranked.end(), [&](const Observers::Ranked& r) { return r.slot == slot; });
  });
}

bool QuorumPolicy::is_worth_holding(const NodeId& subject, const Witness& witness) const {
  if (witness.accuser == subject || population_.find(witness.accuser) == Population::kNone) return false;
  if (subject == own_ && refutes_any_accuser()) return true;
  return std::any_of(draws_.begin(), draws_.end(), [&](const Draw& draw) {
    return states(witness, draw.epoch) && !draw.observers->is_far(subject, witness.accuser, draw.worth);
  });
}

bool QuorumPolicy::is_near(const NodeId& subject, const NodeId& member) const {
  if (member == subject || population_.find(member) == Population::kNone) return false;
  return std::any_of(draws_.begin(), draws_.end(),
                     [&](const Draw& draw) { return !draw.observers->is_far(subject, member, draw.worth); });
}

std::size_t QuorumPolicy::hashes_to_rank(const NodeId& subject) const {
  std::size_t out = 0;
  for (const Draw& draw : draws_) out += draw.observers->hashes_to_rank(subject, draw.worth);
  return out;
}

std::optional<unsigned> QuorumPolicy::rank_under(const Draw& draw, const NodeId& subject, const NodeId& member) const {
  const auto sought = population_.find(member);
  if (sought == Population::kNone || draw.observers->is_far(subject, member, draw.worth)) return std::nullopt;
  bool found = false;
  const std::size_t visited = walk(draw, subject, [&](Population::Slot slot) {
    found = slot == sought;
    return !found;
  });
  if (!found) return std::nullopt;
  return static_cast<unsigned>(visited - 1);
}

std::optional<unsigned> QuorumPolicy::rank_of(const NodeId& subject, const NodeId& member, Epoch epoch) const {
  std::optional<unsigned> best;
  for (const Draw& draw : draws_) {
    if (draw.epoch != epoch) continue;
    const auto rank = rank_under(draw, subject, member);
    if (rank && (!best || *rank < *best)) best = rank;
  }
  return best;
}

EpochList QuorumPolicy::epochs_to_accuse_under(const NodeId& subject) const {
  EpochList out;
  for (const Draw& draw : draws_) {
    const bool is_named = !out.empty() && out.back() == draw.epoch;
    if (!is_named && rank_under(draw, subject, own_)) out.push_back(draw.epoch);
  }
  return out;
}

void QuorumPolicy::observers_of(const NodeId& subject, std::vector<NodeId>& out) const {
  out.clear();
  if (draws_.empty()) return;
  walk(newest(), subject, [&](Population::Slot slot) {
    if (population_.id(slot) != own_) out.push_back(population_.id(slot));
    return true;
  });
}

unsigned QuorumPolicy::expected_confirmations() const {
  return draws_.empty() ? 0 : static_cast<unsigned>(newest().committee.threshold - 1);
}

// The next death can be agreed on: besides this node and whoever dies, there are k live ones; or this node's own word
// is enough.
QuorumView QuorumPolicy::quorum() const {
  QuorumView view;
  view.basis = n();
  view.quorum = false;
  if (draws_.empty()) return view;
  const Committee& committee = newest().committee;
  const bool self = population_.find(own_) != Population::kNone;
  const std::size_t others = population_.live() - (self && population_.live() > 0 ? 1 : 0);
  view.observers = committee.observers;
  view.threshold = committee.threshold;
  view.tolerated = committee.tolerated;
  view.protection = newest().in_force;
  view.quorum = committee.threshold == 1 || others >= committee.threshold;
  return view;
}

}  // namespace quorumor
