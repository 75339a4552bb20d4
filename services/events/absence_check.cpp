#include "services/events/absence_check.h"

#include "membership/parts/peers/sampler.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void AbsenceCheck::on_restored() {
  if (s_.table.size() > 1) begin();
  for (const Member* const member : s_.table.all()) cursors_.on_claim(*member);
}

void AbsenceCheck::note_return() {
  if (std::exchange(returned_at_, syncs_.returned_at()) != syncs_.returned_at() && (s_.joined || s_.rejoins)) begin();
}

void AbsenceCheck::begin() {
  is_returning_ = true;
  caught_up_at_.reset();
  for (const Member* const member : s_.table.all()) {
    if (member != s_.self) add(*member, member->omitted);
  }
}

void AbsenceCheck::add(const Member& member, bool was_gone) {
  cursors_.count_all_of(member);
  doubts_.try_emplace(member.id(), Doubt{cursors_.last_known(member.id()), was_gone});
}

// A sync can bring members before any frame has ended the absence.
void AbsenceCheck::on_listed(const Member& member) {
  const bool is_absent = s_.joined && syncs_.has_lost_touch();
  if ((is_returning_ || is_absent) && &member != s_.self && !member.core) add(member, /*was_gone=*/false);
}

void AbsenceCheck::on_heard(const Member& member) {
  if (!member.body) return;  // it tells whether the numbers have started again
  if (const auto doubt = doubts_.extract(member.id())) check_numbers(member, doubt.mapped());
}

// A member that has forgotten an event that this node knows of may have sent further ones. Only its body tells.
void AbsenceCheck::check_numbers(const Member& member, const Doubt& doubt) {
  if (!doubt.last || !member.core) return;
  const auto& claim = member.core->core;
  const auto [generation, sequence] = *doubt.last;
  if (claim.at.generation <= generation || sequence == Sequence{}) return;
  const auto kept =
      member.body ? FormerEvents(member.body->fields().former_events).last_through(generation) : std::nullopt;
  const bool has_forgotten =
      kept && kept->sequence != sequence && (kept->sequence < sequence || kept->generation < generation);
  if (has_forgotten || !member.body || claim.next_event <= sequence) missed_.report(member.id(), Loss::unknown);
}

// After a long absence, this node forgets a gone member before it can ask, and the others have forgotten it too.
void AbsenceCheck::on_erase(const Member& member) {
  const auto doubt = doubts_.extract(member.id());
  if (doubt && member.core && (doubt.mapped().last || !doubt.mapped().was_gone)) {
    missed_.report(member.id(), Loss::unknown);
  }
}

void AbsenceCheck::on_timer() {
  note_return();
  if (s_.now < look_at_ || (doubts_.empty() && !is_returning_)) return;
  look_at_ = s_.now + 1s;
  // The last survivor has nobody to catch up with. A node that has woken without a network has not returned yet.
  const auto is_heard = [this](const Member* m) { return s_.contacts[*m].last_heard > syncs_.returned_at(); };
  const bool is_last = syncs_.is_alone() && std::ranges::any_of(s_.table.all(), is_heard);
  if (!s_.joined || ((syncs_.is_catching_up() || syncs_.is_cut_off()) && !is_last)) return;
  if (!caught_up_at_) caught_up_at_ = s_.now;
  const Duration waited = s_.now - *caught_up_at_;
  is_returning_ = waited < kAskAfter;
  unsigned asks = 0;
  for (auto at = doubts_.begin(); at != doubts_.end();) {
    Member* const member = s_.table.find(at->first);
    Doubt& doubt = at->second;
    // All members seem gone to the last survivor, so it names only those that are known to send events.
    if (member == nullptr || ((!is_last || doubt.last) && is_over(*member, doubt, waited))) {
      s_.snapshot_dirty = s_.snapshot_dirty || (member != nullptr && member->omitted);  // it is now stored as gone
      at = doubts_.erase(at);
      continue;
    }
    const bool may_ask = waited >= kAskAfter && doubt.asks < kAsksMax && asks < kAsksASecondMax;
    // An answer with the claim of a member that has died would make that member seem alive.
    const bool is_askable = member->is_live() || (member->core && member->core->core.leaving);
    if (may_ask && is_askable && cursors_.last_known(at->first) && ask(*member)) {
      ++doubt.asks;
      ++asks;
    }
    ++at;
  }
}

bool AbsenceCheck::may_owe_notice_of(const Member& member) const {
  const auto doubt = doubts_.find(member.id());
  if (doubt == doubts_.end() || syncs_.is_cut_off()) return false;  // a lone node's doubts may never end
  return !doubt->second.was_gone && member.core && !member.core->core.leaving;
}

bool AbsenceCheck::is_over(const Member& member, Doubt& doubt, Duration waited) {
  if (!member.core) return waited >= kWaitForGone;
  cursors_.on_claim(member);  // no hook tells of a departed member's claim
  if (member.is_live() && !member.is_failed()) {
    doubt.was_gone = false;
    if (waited >= kWaitForLive) check_numbers(member, doubt);
    return waited >= kWaitForLive;
  }
  const bool is_unknown = member.state == MemberState::unknown && !member.omitted;
  const bool has_last_word = member.core->core.leaving && !doubt.was_gone;
  const bool awaits_body = doubt.last && !member.body;
  if ((!has_last_word || awaits_body) && waited < (is_unknown ? kWaitForUnknown : kWaitForGone)) return false;
  if (has_last_word || doubt.was_gone) {
    check_numbers(member, doubt);
  } else {
    missed_.report(member.id(), Loss::unknown);
  }
  return true;
}

// The member's own answer is a frame. Another member answers with the newest claim that it holds.
bool AbsenceCheck::ask(Member& member) {
  const auto fits = [this](const Member& peer) {
    return is_peer(s_, peer) && sender_.pacer().allows(peer, MessageKind::want, SendPriority::low);
  };
  Member* const to = member.is_live() ? &member : s_.sampler.draw_one(s_.table.all(), fits);
  if (to == nullptr) return false;
  Message& question = sender_.blank(MessageKind::want);
  question.wants.push_back({RumorKind::core, member.id(), 0});
  if (!member.is_live() || !member.body) question.wants.push_back({RumorKind::body, member.id(), 0});
  return sender_.send(*to, question, Sender::bare());
}

}  // namespace quorumor
