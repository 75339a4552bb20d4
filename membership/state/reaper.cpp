#include "membership/state/reaper.h"

#include "membership/parts/service.h"
#include "membership/state/way_back.h"
#include "wire/records.h"

#include <algorithm>

namespace quorumor {

bool Reaper::is_shown_gone(const Member& member) const noexcept {
  const bool is_out_of_reach = member.state == MemberState::dead || member.state == MemberState::unreachable;
  return is_out_of_reach && member.core && !member.omitted;
}

void Reaper::on_timer() {
  if (s_.now < period_at_) return;
  period_at_ = s_.now + s_.config.probe_interval;
  repeat_denials();
  for (Member* const m : s_.table.unsettled()) {
    if (is_shown_gone(*m) && is_omission_due(*m)) set_omitted(*m, true);
  }
  if (s_.now >= floors_at_ && !is_clock_past_credential()) {
    floors_at_ = s_.now + kFloorsInterval;
    s_.floors.expire(s_.wall_now() - kClockTolerance);
  }
  const auto& all = s_.table.all();
  for (std::size_t i = std::min(kLookedAt, all.size()); i > 0; --i) {
    next_ = next_ + 1 < all.size() ? next_ + 1 : 0;
    if (is_over(*all[next_])) s_.effects.post(MemberForgotten{all[next_]->id()});
  }
}

void Reaper::set_omitted(Member& member, bool omitted) {
  s_.table.set_omitted(member, omitted);
  s_.snapshot_dirty = true;
}

void Reaper::restore(const SnapshotRecord& record) {
  if (!record.gone || record.core.size() <= limits::kSignature) return;
  const auto claim = decode_core(Rumor{RumorKind::core, record.core, {}}.content());
  const Member* const member = claim ? s_.table.find(claim.value().id) : nullptr;
  if (member != nullptr && member->omitted)
    stored_.own(*member) = StoredDeparture{record.gone->since, member->state_since};
}

// Empty if this process has learnt anything newer about the member.
std::optional<WallTime> Reaper::stored_departure(const Member& member) const {
  const std::optional<StoredDeparture>& stored = stored_[member];
  if (!stored || stored->state_since != member.state_since) return std::nullopt;
  if (std::max(s_.contacts[member].last_heard, objected_at_[member]) != Instant{}) return std::nullopt;
  return stored->at;
}

bool Reaper::is_clock_past_credential() const {
  return s_.wall_now() - kClockTolerance > s_.self->credential->credential.not_after;
}

// A time from the snapshot can be before the clock's zero, which the other two times use for "never".
Instant Reaper::gone_since(const Member& member) const {
  if (const auto stored = stored_departure(member)) {
    if (is_clock_past_credential()) return started_at_;
    return std::min(started_at_, Instant{stored->time_since_epoch() - s_.wall_offset});
  }
  const Instant last_sign = std::max(s_.contacts[member].last_heard, objected_at_[member]);
  return last_sign == Instant{} ? member.state_since : std::max(member.state_since, last_sign);
}

std::optional<SnapshotRecord::Gone> Reaper::gone(const Member& member) const {
  if (!member.omitted || member.is_live()) return std::nullopt;
  const auto since = gone_since(member).time_since_epoch() + s_.wall_offset;
  WallTime at{std::chrono::duration_cast<std::chrono::milliseconds>(since)};
  if (const auto stored = stored_departure(member); stored && *stored != at) {
    if (check_validity(s_.self->credential->whole(), s_.wall_now()) != Validity::valid) at = *stored;
  }
  const bool is_known = member.state != MemberState::unknown;  // else others have said that it is gone
  return SnapshotRecord::Gone{is_known ? member.state : MemberState::unreachable,
                              std::clamp(at, WallTime{}, kRecordTimeMax)};
}

bool Reaper::is_omission_due(const Member& member) const {
  const Duration step = s_.config.rank_after / 10;
  const auto steps = [&](Instant at) { return (at.time_since_epoch() + s_.wall_offset) / step; };
  return steps(s_.now) > steps(gone_since(member) + s_.config.rank_after);
}

bool Reaper::is_over(const Member& member) const {
  if (&member == s_.self || member.is_live() || (member.core && !member.omitted)) return false;
  const bool is_out = member.state == MemberState::left || member.state == MemberState::evicted;
  return s_.now >= gone_since(member) + (is_out ? s_.config.reap_left_after : s_.config.reap_after) &&
         !s_.services.keep(member);
}

bool Reaper::follows(const Member& peer, std::uint64_t digest) {
  const auto is_without = [&](const DigestSum& beside) {
    return s_.table.pair_digest(s_.id(), peer.id(), beside) == digest;
  };
  DigestSum without_all = s_.verdicts.sum();
  std::size_t tried = 0;
  for (Member* const m : s_.table.unsettled()) {
    if (!is_shown_gone(*m)) continue;
    if (++tried > kFollowed) return false;
    DigestSum without_one = s_.verdicts.sum();
    without_one.remove(m->core->leaf());
    if (is_without(without_one)) return set_omitted(*m, true), true;
    without_all.remove(m->core->leaf());
  }
  if (tried < 2 || !is_without(without_all)) return false;
  for (Member* const m : s_.table.unsettled()) {
    if (is_shown_gone(*m)) set_omitted(*m, true);
  }
  return true;
}

bool Reaper::agrees(Member& member) {
  const bool objects = member.is_live() && member.met;
  if (!objects) set_omitted(member, true);
  if (objects && &member != s_.self) pass_on_denial(member);
  return !objects;
}

void Reaper::pass_on_denial(const Member& member) {
  const auto is_about_it = [&](const Denial& denial) { return denial.member == member.id(); };
  if (denials_.size() == denials_.capacity() || std::ranges::any_of(denials_, is_about_it)) return;
  denials_.push_back({member.id(), s_.now});
  s_.effects.post(MemberDenied{member.id()});
}

// A member acts on a belief only when the same peer states it again.
void Reaper::repeat_denials() {
  for (Denial& denial : denials_) {
    if (s_.now < denial.at + 2 * WayBack::kRound || std::exchange(denial.is_repeated, true)) continue;
    s_.effects.post(MemberDenied{denial.member});
  }
  const auto is_recent = [this](const Denial& d) { return s_.now < d.at + kDenialPeriods * s_.config.probe_interval; };
  denials_.erase(denials_.begin(), std::ranges::find_if(denials_, is_recent));
}

void Reaper::on_objection(Member& member) {
  if (!member.omitted || member.state == MemberState::left || member.state == MemberState::evicted) return;
  objected_at_.own(member) = s_.now;
  set_omitted(member, false);
}

}  // namespace quorumor
