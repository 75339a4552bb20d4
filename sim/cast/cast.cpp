#include "sim/cast/cast.h"

#include <algorithm>

namespace quorumor::sim {

Cast::Index Cast::add() {
  roles_.emplace_back();
  return roles_.size() - 1;
}

Cast::Index Cast::add_twin() {
  Role& role = roles_.emplace_back();
  role.byzantine = role.is_twin = true;
  return roles_.size() - 1;
}

Cast::Index Cast::add_thief() {
  Role& role = roles_.emplace_back();
  role.byzantine = role.is_thief = true;
  return roles_.size() - 1;
}

void Cast::steal(std::uint32_t term) {
  stolen_term_ = term;
  for (Role& role : roles_) role.is_captive = true;
}

void Cast::corrupt(Index i) {
  if (!roles_[i].byzantine) ++byzantine_;
  roles_[i].byzantine = true;
}

void Cast::note_started(Index i, Instant at) {
  Role& role = roles_[i];
  role.running = true;
  role.paused = role.blocked = role.left = false;
  role.started_at = at;
  role.stopped_at.reset();
  role.resumed_at.reset();
  role.unblocked_at.reset();
  ++role.boots;
}

void Cast::note_stopped(Index i, Instant at, Fault why) {
  Role& role = roles_[i];
  role.running = role.paused = role.blocked = false;
  role.stopped_at = at;
  if (why == Fault::leave) {
    role.left = true;
  } else {
    role.at_fault = true;
    note_disturbed(i, at);
  }
}

void Cast::note_paused(Index i, bool paused, Instant at) {
  note_held_up(i, roles_[i].paused, roles_[i].resumed_at, paused, at);
}

void Cast::note_blocked(Index i, bool blocked, Instant at) {
  note_held_up(i, roles_[i].blocked, roles_[i].unblocked_at, blocked, at);
}

void Cast::note_held_up(Index i, bool& is, std::optional<Instant>& ended_at, bool will_be, Instant at) {
  if (is && !will_be) ended_at = at;
  is = will_be;
  roles_[i].at_fault = true;
  note_disturbed(i, at);
}

void Cast::end_attack(std::size_t attack, Instant at) {
  if (const auto found = attacks_.find(attack); found != attacks_.end()) found->second.ended_at = at;
}

bool Cast::is_attacked_since(Index i, Instant since) const {
  return std::ranges::any_of(attacks_, [&](const auto& entry) {
    const auto& [targets, ended_at] = entry.second;
    return (!ended_at || *ended_at > since) && (targets.empty() || std::ranges::count(targets, i) > 0);
  });
}

void Cast::note_disturbed(Index i, Instant at) {
  roles_[i].disturbed = true;
  roles_[i].disturbed_at = at;
}

}  // namespace quorumor::sim
