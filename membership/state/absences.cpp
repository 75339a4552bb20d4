#include "membership/state/absences.h"

#include <algorithm>

namespace quorumor {

void Absences::restore(Instant now, std::size_t n, const StoredAbsences& stored) {
  if (stored.empty() && n > 1) restored_.assign(std::min(n - 1, kMembersMax), now + kSilent);
  for (const StoredAbsence& group : stored) {
    const Instant until = now + std::min<Duration>(std::chrono::seconds{group.seconds_left}, kSilent);
    if (group.kind == Kind::silent) {
      restored_.insert(restored_.end(), std::min<std::size_t>(group.members, kMembersMax - restored_.size()), until);
      continue;
    }
    for (std::size_t i = 0; i < group.members && absent_.size() < kMembersMax; ++i) {
      NodeId placeholder{};  // real ids are random, so none of them is a small number
      store_le<std::uint64_t>(placeholder.data(), absent_.size());
      absent_[placeholder] = {until, group.kind};
      released_ += group.kind == Kind::released ? 1 : 0;
    }
    next_end_ = std::min(next_end_, until);
  }
  std::sort(restored_.begin(), restored_.end());
}

// Absences of one kind that end within one minute are stored together, with the latest end among them.
StoredAbsences Absences::save(Instant now, std::size_t live) const {
  if (absent_.empty() && restored_.empty()) return {};
  // Each of the three kinds has one group for each minute.
  constexpr std::size_t kMinutes = kStoredAbsencesMax / 3;
  static_assert(kSilent < std::chrono::minutes{kMinutes});
  StoredAbsences out(kStoredAbsencesMax);
  const auto add = [&](std::size_t count, Instant until, Kind kind) {
    const auto left = std::chrono::ceil<std::chrono::seconds>(std::clamp<Duration>(until - now, 0s, kSilent));
    StoredAbsence& group = out[static_cast<std::size_t>(kind) * kMinutes + static_cast<std::size_t>(left / 1min)];
    group.members = static_cast<std::uint16_t>(std::min(group.members + count, kMembersMax));
    group.seconds_left = std::max(group.seconds_left, static_cast<std::uint16_t>(left.count()));
    group.kind = kind;
  };
  add(live, now + kSilent, Kind::silent);
  for (const Instant until : restored_) add(1, until, Kind::silent);
  for (const auto& [id, absence] : absent_) add(1, absence.until, absence.kind);
  std::erase_if(out, [](const StoredAbsence& group) { return group.members == 0; });
  return out;
}

Absences::Map::iterator Absences::erase(Map::iterator at) {
  released_ -= at->second.kind == Kind::released ? 1 : 0;
  return absent_.erase(at);
}

void Absences::on_gone(Instant now, const NodeId& id) {
  // The new absence replaces any earlier one of this member.
  on_live(id, /*expected=*/false);
  // A released entry is dropped first, because that does not lower n.
  if (absent_.size() == kMembersMax) {
    const auto key = [](const Map::value_type& a) {
      return std::pair(a.second.kind != Kind::released, a.second.until);
    };
    erase(std::min_element(absent_.begin(), absent_.end(), [&](auto& a, auto& b) { return key(a) < key(b); }));
  }
  absent_[id] = {now + kSilent};
  next_end_ = std::min(next_end_, now + kSilent);
}

void Absences::on_left(Instant now, const NodeId& id) {
  const auto found = absent_.find(id);
  if (found == absent_.end() || found->second.kind != Kind::silent) return;
  found->second = {std::min(found->second.until, now + kLeft), Kind::left};
  next_end_ = std::min(next_end_, found->second.until);
}

// An expected member was most likely live when this node stopped, so its stored absence is among the longest.
void Absences::on_live(const NodeId& id, bool expected) {
  if (const auto found = absent_.find(id); found != absent_.end()) erase(found);
  if (expected && !restored_.empty()) restored_.pop_back();
}

void Absences::expire(Instant now) {
  restored_.erase(restored_.begin(), std::upper_bound(restored_.begin(), restored_.end(), now));
  if (now < next_end_) return;
  next_end_ = Instant::max();
  for (auto it = absent_.begin(); it != absent_.end();) {
    Absence& absence = it->second;
    if (absence.until <= now && absence.kind == Kind::left) {
      absence = {now + kSilent, Kind::released};
      ++released_;
    }
    if (absence.until <= now) {
      it = erase(it);
      continue;
    }
    next_end_ = std::min(next_end_, absence.until);
    ++it;
  }
}

}  // namespace quorumor
