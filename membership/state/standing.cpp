#include "membership/state/standing.h"

namespace quorumor {
namespace {

bool is_out_of_reach(MemberState state) noexcept {
  return state == MemberState::unreachable || state == MemberState::dead;
}

void move(std::size_t& count, bool before, bool after) noexcept {
  if (before && !after) --count;
  if (after && !before) ++count;
}

}  // namespace

Standing::Part Standing::part_of(const Member& m) noexcept {
  Part out;
  out.counted = m.counts();
  out.met_live = m.is_live() && m.met;
  out.heard_live = m.is_live() && m.heard;
  out.unanswering = m.is_live() && m.lapsed;
  out.gone = is_out_of_reach(m.state) && !m.lapsed;
  out.dead = m.state == MemberState::dead && !m.lapsed;
  return out;
}

void Standing::on_state(Member& member, const Part& before) {
  if (is_out_of_reach(member.state)) {
    if (!member.met && s_.policy->probes_itself()) member.lapsed = true;
    plan(member, s_.now + s_.config.rank_after);
  } else if (member.state == MemberState::left) {
    plan(member, s_.now + s_.config.rank_after);
  } else {
    member.lapsed = member.lapsed && member.is_live() && !member.met;
  }
  adjust(member, before);
  if (has_left_first_hand(member)) absences_.on_left(s_.now, member.id());
  make_room();
}

// A member's new process resets `last_frame`, so this node has heard the very process that signed the leave.
bool Standing::has_left_first_hand(const Member& member) const noexcept {
  return member.state == MemberState::left && member.core && member.core->core.leaving &&
         s_.contacts[member].last_frame.epoch != Epoch{};
}

void Standing::restore(std::size_t n, const StoredAbsences& stored) {
  for (Member* const m : s_.table.all()) m->expected = !m->met && m->state == MemberState::unknown;
  absences_.restore(s_.now, n, stored);
  tell_live();
}

void Standing::meet(Member& member) {
  if (member.met) return;
  const Part before = part_of(member);
  member.met = true;
  if (member.is_live()) {
    member.lapsed = false;
    s_.table.set_omitted(member, false);  // a peer that lacks it may have said otherwise (reaper.h)
  }
  adjust(member, before);
}

void Standing::hear(Member& member) {
  meet(member);
  if (member.heard) return;
  member.heard = true;
  if (!member.is_live()) return;
  ++heard_live_;
  tell_census();
}

void Standing::set_copied(Member& member, bool copied) {
  if (member.copied == copied) return;
  member.copied = copied;
  adjust(member, part_of(member));
}

void Standing::on_failed_probe(Member& member) {
  if (member.met || member.lapsed || !member.is_live() || !s_.policy->probes_itself()) return;
  lapse(member);
}

void Standing::adopt(Member& member) {
  schedule_.add(member.slot, s_.secret_rng);
  ++met_live_;
  ++heard_live_;
}

void Standing::adjust(Member& member, const Part& before) {
  const Part after = part_of(member);
  s_.policy->on_state(member.id(), member.lapsed || member.copied ? MemberState::unknown : member.state);
  move(gone_, before.gone, after.gone);
  move(dead_, before.dead, after.dead);
  move(met_live_, before.met_live, after.met_live);
  if (before.met_live && !after.met_live) absences_.on_gone(s_.now, member.id());
  if (after.met_live && !before.met_live) {
    absences_.on_live(member.id(), member.expected);
    member.expected = false;
  }
  move(heard_live_, before.heard_live, after.heard_live);
  move(s_.unanswering, before.unanswering, after.unanswering);
  move(s_.live, before.counted, after.counted);
  if (before.counted && !after.counted) schedule_.remove(member.slot);
  if (after.counted && !before.counted) schedule_.add(member.slot, s_.secret_rng);
  if (before.counted != after.counted || before.met_live != after.met_live) tell_live();
}

// Without a quorum the count is a timer's, and of all: plain SWIM knows no candidates.
void Standing::tell_live() {
  s_.policy->on_absent(absences_.count());
  s_.policy->on_live(s_.policy->probes_itself() ? met_live_ : s_.live, s_.now);
  tell_census();
}

void Standing::tell_census() {
  if (heard_live_ > s_.census.most_heard()) s_.snapshot_dirty = true;
  s_.census.on_live(heard_live_, s_.live);
}

void Standing::lapse(Member& member) {
  const Part before = part_of(member);
  member.lapsed = true;
  adjust(member, before);
}

void Standing::plan(Member& member, Instant at) {
  if (member.lapse_planned || member.lapsed) return;
  member.lapse_planned = true;
  due_.push({at, member.id(), member.number});
}

// Who was heard meanwhile, or came back and is gone again, has its time anew.
void Standing::lapse_if_due(Member& member) {
  member.lapse_planned = false;
  if (member.lapsed || (!is_out_of_reach(member.state) && member.state != MemberState::left)) return;
  const Instant heard_at = s_.contacts[member].last_heard;
  const bool was_heard = member.state == MemberState::unreachable && heard_at != Instant{};
  const Instant since = was_heard ? std::max(member.state_since, heard_at) : member.state_since;
  if (s_.now < since + s_.config.rank_after) return plan(member, since + s_.config.rank_after);
  lapse(member);
}

void Standing::on_period() {
  while (!due_.empty() && due_.top().at <= s_.now) {
    const Due due = due_.top();
    due_.pop();
    Member* const member = s_.table.find(due.id);
    if (member != nullptr && member->number == due.number) lapse_if_due(*member);
  }
  const std::size_t absent = absences_.count();
  absences_.expire(s_.now);
  if (absent != absences_.count() || (absent > 0 && s_.now >= store_at_)) {
    store_at_ = s_.now + 1min;
    s_.snapshot_dirty = true;
  }
  tell_live();
  make_room();
}

void Standing::make_room() {
  while (dead_ > 0 && s_.policy->probes_itself() && s_.live + gone_ > s_.policy->quorum().basis) {
    Member* longest = nullptr;
    for (Member* const m : s_.table.unsettled()) {
      if (m->state != MemberState::dead || m->lapsed) continue;
      if (longest == nullptr || m->state_since < longest->state_since) longest = m;
    }
    if (longest == nullptr) return;
    lapse(*longest);
  }
}

}  // namespace quorumor
