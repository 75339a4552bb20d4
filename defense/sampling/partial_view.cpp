#include "defense/sampling/partial_view.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_before(const Member* a, const Member* b) noexcept { return a->slot < b->slot; }

}  // namespace

PartialView::PartialView(const MemberTable& table, std::size_t slots)
    : BesideTable(table), all_(table), slots_(slots) {}

void PartialView::on_period(Rng& secret_rng, const Member& self) {
  if (slots_ == 0 || self.credential->credential.admitted_itself) return;
  const bool is_due = periods_ == 0;
  periods_ = (periods_ + 1) % kPeriods;
  const bool has_gap = std::any_of(members_.begin(), members_.end(), [](const Member* m) { return !m->counts(); });
  if (!is_due && !has_gap) return;
  if (view_.slots() == 0) {
    secret_rng.fill(secret_);
    view_.restart(secret_rng, slots_);
  } else if (is_due) {
    view_.renew(turn_, secret_rng);
    turn_ = (turn_ + 1) % slots_;
  }
  find_stale();
  fill(self);
}

void PartialView::find_stale() {
  stale_.clear();
  for (std::size_t slot = 0; slot < slots_; ++slot) {
    if (view_[slot] != nullptr && (*view_[slot])->counts()) continue;
    view_.empty(slot);
    stale_.push_back(slot);
  }
}

void PartialView::fill(const Member& self) {
  std::size_t others = 0;
  for (Member* const m : all_.all()) {
    if (offered_.size() <= m->slot) offered_.resize(m->slot + 1);
    const bool was_offered = offered_[m->slot];
    offered_[m->slot] = m != &self && m->counts();
    if (!offered_[m->slot]) continue;
    ++others;
    const NetworkHashes hashes{siphash(secret_, m->id())};
    if (!was_offered) {
      view_.offer(m, hashes);
    } else {
      for (const std::size_t slot : stale_) view_.offer_to(slot, m, hashes);
    }
  }
  members_.clear();
  if (others <= slots_) return;
  for (std::size_t slot = 0; slot < slots_; ++slot) members_.push_back(*view_[slot]);
  std::sort(members_.begin(), members_.end(), is_before);
  members_.erase(std::unique(members_.begin(), members_.end()), members_.end());
}

bool PartialView::has(const Member& member) const noexcept {
  return std::binary_search(members_.begin(), members_.end(), &member, is_before);
}

// The member is still whole, and its slot in the table may soon be another's.
void PartialView::erase(Member::Slot slot) noexcept {
  if (slot < offered_.size()) offered_[slot] = false;
  std::erase_if(members_, [slot](const Member* m) { return m->slot == slot; });
  for (std::size_t i = 0; i < view_.slots(); ++i) {
    if (view_[i] != nullptr && (*view_[i])->slot == slot) view_.empty(i);
  }
}

}  // namespace quorumor
