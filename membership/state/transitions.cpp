#include "membership/state/transitions.h"

#include "membership/parts/routing/paths.h"
#include "membership/parts/service.h"
#include "membership/table/suspicion.h"

#include <algorithm>
#include <string_view>

namespace quorumor {
namespace {

Event::Kind event_of(MemberState state) noexcept {
  switch (state) {
    case MemberState::suspect: return Event::Kind::member_suspect;
    case MemberState::unreachable: return Event::Kind::member_unreachable;
    case MemberState::dead: return Event::Kind::member_dead;
    case MemberState::left: return Event::Kind::member_left;
    case MemberState::evicted: return Event::Kind::member_evicted;
    case MemberState::unknown:
    case MemberState::alive: break;
  }
  return Event::Kind::member_alive;
}

bool is_accused_by(const Member& member, const NodeId& accuser) {
  return std::ranges::any_of(member.evidence().witnesses(), [&](const Witness& w) { return w.accuser == accuser; });
}

bool is_witnessed(const Member& member, const Doubt* doubt) {
  return !member.evidence().witnesses().empty() || (doubt != nullptr && doubt->has_forgotten_accuser);
}

}  // namespace

Tally Transitions::judge(const Member& member) const {
  muted_.clear();
  s_.muting[member].muted(s_.now, muted_);
  Tally tally = s_.policy->judge(member.id(), member.evidence().witnesses(), muted_);
  tally.suspected = tally.suspected || (tally.needs_own_probe && s_.contacts.has_missed(member));
  return tally;
}

Duration Transitions::window_min() const noexcept {
  return suspicion_timeout_min(s_.config.suspicion_mult, s_.live, s_.config.probe_interval);
}

// A node that has spoken with one member only may have been told one side of the story, and a node that knows a small
// part of its cluster the story of liars.
Hindrance Transitions::hindrance() const noexcept {
  if (!s_.joined) return Hindrance::not_joined;
  if (!may_judge(s_)) return Hindrance::too_few_heard;
  if (!holds_all(s_)) return Hindrance::table_full;
  return s_.synced_with.size() >= syncs_to_declare() || is_confirmed() ? Hindrance::none : Hindrance::too_few_syncs;
}

// Equal digests show that a sync would bring nothing, which matters where TCP is closed. Members that fall silent do
// not lower the number needed.
bool Transitions::is_confirmed() const noexcept {
  if (!lacks_confirmations()) return true;
  return std::all_of(s_.table.all().begin(), s_.table.all().end(), [this](const Member* m) {
    return m == s_.self || m->state == MemberState::left || m->state == MemberState::evicted ||
           std::find(confirmed_by_.begin(), confirmed_by_.end(), m->id()) != confirmed_by_.end();
  });
}

void Transitions::on_digest_confirmed(const NodeId& member) {
  const bool is_new = std::find(confirmed_by_.begin(), confirmed_by_.end(), member) == confirmed_by_.end();
  if (is_new && lacks_confirmations()) confirmed_by_.push_back(member);
}

StateInputs Transitions::inputs_of(const Member& member, const Tally& tally) const {
  StateInputs in;
  in.current = member.state;
  in.evicted = is_revoked(member) || speaks_revoked(member);
  in.leaving = member.core && (member.core->core.leaving || is_force_left(member));
  // Once begun, a suspicion rests on its accusations, not on how the view of who may accuse has changed since.
  const Doubt* const d = doubt(member);
  const bool doubted = (member.state == MemberState::suspect || member.state == MemberState::unreachable) &&
                       !(d != nullptr && d->unheard);
  in.accused = tally.suspected || (doubted && is_witnessed(member, d));
  const bool probed = !s_.policy->probes_itself() || (d != nullptr && d->probe == LastProbe::failed);
  in.condemned = tally.condemned && probed && may_declare() && !may_lack_session_key(member);
  in.seen_alive = member.state == MemberState::alive;
  // Unreachable means that the window is over and a condition was missing: it may still be met.
  in.window_over = member.state == MemberState::unreachable;
  return in;
}

void Transitions::on_new_core(Member& member) {
  judge_copies(member);
  if (Doubt* const d = doubt_of(member)) d->has_forgotten_accuser = false;
  // Observers are not ranked for whom nobody accuses: else to join n members would cost n * n.
  StateInputs in = inputs_of(member, member.evidence().witnesses().empty() ? Tally{} : judge(member));
  const bool restarted = member.state == MemberState::dead || member.state == MemberState::left ||
                         member.state == MemberState::evicted || member.state == MemberState::unreachable;
  if (member.state != MemberState::unknown) standing_.meet(member);
  in.current = MemberState::unknown;
  in.window_over = false;
  in.seen_alive = true;
  const char* reason = member.state == MemberState::unknown   ? "first seen"
                       : member.state == MemberState::suspect ? "refuted"
                       : restarted                            ? "it has returned"
                                                              : "newer claim";
  if (doubt(member) != nullptr) doubts_.own(member).reset();
  apply(member, in, member.core->core.leaving ? "left" : reason);
  names_.on_change(member);
}

void Transitions::on_confirmed(Member& member) {
  if (member.state != MemberState::unknown) return;
  // Observers are not ranked for whom nobody accuses, here neither: n claims that are known would cost n * n.
  StateInputs in = inputs_of(member, member.evidence().witnesses().empty() ? Tally{} : judge(member));
  in.seen_alive = true;
  apply(member, in, kKnownClaim);
}

void Transitions::on_failed(Member& member, const char* reason) {
  if (awaits(member)) return;
  const bool was_failed = member.is_failed();
  if (std::string_view(reason) == kNoAnswer && may_lack_session_key(member)) return;
  member.unanswering = true;
  // Unanswered probes leave their traces as suspicions. A member that fails early may return before any.
  if (!was_failed && std::string_view(reason) != kNoAnswer) note(member, std::string("failed: ") + reason);
  tell_failed(member, was_failed, reason);
}

void Transitions::tell_failed(Member& member, bool was_failed, const char* reason) {
  if (member.is_failed() == was_failed) return;
  names_.before_notice(member, false);
  s_.event(was_failed ? Event::Kind::member_recovered : Event::Kind::member_failed, member, reason);
  names_.on_change(member);
  s_.services.tell(&Service::on_member, member);
}

void Transitions::on_heard(Member& member) {
  const bool was_met = member.met;
  standing_.hear(member);
  revive(member);
  if (!was_met) names_.on_change(member);
  // The first frame of a member counts even if it was overtaken, but such a frame does not end a silence.
  if (!member.unanswering || s_.contacts.has_missed(member)) return;
  member.unanswering = false;
  ++recoveries_;
  tell_failed(member, true, "it answers again");
}

void Transitions::revive(Member& member) {
  // Its frame opened under the session key of the held core, so that core is current.
  if (member.state == MemberState::unknown && member.core) return on_confirmed(member);
  if (member.state != MemberState::unreachable) return;
  const Doubt* const d = doubt(member);
  const bool unheard = d != nullptr && d->unheard;
  const bool witnessed = is_witnessed(member, d);
  if (!unheard && witnessed) return;
  StateInputs in = inputs_of(member, witnessed ? judge(member) : Tally{});  // unaccused: nobody is ranked
  in.seen_alive = true;
  in.window_over = in.accused;
  apply(member, in, unheard ? "heard again" : "heard, and nobody accuses it any more");
}

// The doubt is there for accusations that may still come: then the last probe is due at once.
void Transitions::on_unheard(Member& member) {
  StateInputs in = inputs_of(member, judge(member));
  if (in.accused) return;
  in.unheard = true;
  Doubt& d = begin_doubt(member);
  d.unheard = true;
  d.until = s_.now;
  apply(member, in, kUnheard);
}

void Transitions::on_accused(Member& member, const Member& accuser) {
  const Tally tally = judge(member);
  if (tally.needs_own_probe && tally.condemned && !tally.suspected) s_.effects.post(ProbeWished{member.id()});
  const bool is_doubted = member.state == MemberState::suspect && doubt(member) != nullptr;
  StateInputs in = inputs_of(member, tally);
  if (in.accused && !is_doubted && decide_state(in) == MemberState::suspect) begin_doubt(member);
  // Held for Unreachable since before this node's own start (hold_gone): only a doubt has a last probe.
  if (in.accused && member.state == MemberState::unreachable && doubt(member) == nullptr)
    begin_doubt(member).until = s_.now;
  if (tally.suspected && doubt(member) != nullptr) doubt_of(member)->unheard = false;  // it rests on accusations now
  apply(member, in, "accused by " + std::string(accuser.credential->credential.name));
  if (doubt(member) != nullptr) plan(member, tally);
}

void Transitions::reconsider(Member& member) {
  if (member.evidence().witnesses().empty() || &member == s_.self) return;
  const Member* accuser = s_.table.find(member.evidence().witnesses().front().accuser);
  if (accuser != nullptr) on_accused(member, *accuser);
}

Doubt& Transitions::begin_doubt(const Member& member) {
  auto& held = doubts_.own(member);
  held = std::make_unique<Doubt>();
  Doubt& d = *held;
  d.since = s_.now;
  d.until = s_.now + window_min() * 6;
  d.probe_share = static_cast<std::uint32_t>(s_.secret_rng.below(65'536));
  d.expected = s_.without.shrinking_windows ? 0 : s_.policy->expected_confirmations();
  return d;
}

// Where the window ends, given the accusers so far, and when the probe before its end begins. The window counts from
// the moment at which this reader began to doubt; further accusers only shorten it.
void Transitions::plan(Member& member, const Tally& tally) {
  Doubt& d = *doubt_of(member);
  if (tally.condemned && !d.condemned_at) {
    d.condemned_at = s_.now;
    if (member.state == MemberState::unreachable) d.probe_at = d.until = s_.now;
  }
  if (member.state == MemberState::suspect && d.deferrals == 0) {
    const Duration min = window_min();
    const auto confirmations = static_cast<unsigned>(tally.counting > 0 ? tally.counting - 1 : 0);
    const Duration left = suspicion_remaining(confirmations, d.expected, s_.now - d.since, min, min * 6);
    d.until = std::min(d.until, s_.now + std::max(left, Duration::zero()));
  }
  if (s_.policy->probes_itself() && d.probe == LastProbe::none && member.state == MemberState::suspect) {
    // The last second of a window of one-second periods; scaled with them.
    const Duration spare = std::max<Duration>(s_.config.probe_interval - last_probe_timeout(), Duration::zero());
    d.probe_at = d.until - last_probe_timeout() - spare * d.probe_share / 65'536;
    if (d.probe_at < s_.now) d.probe_at = s_.now;
    if (tally.condemned) timers_.push({d.probe_at, member.id()});
  }
  // Nothing is due for an Unreachable member until a quorum accuses it.
  if (member.state == MemberState::suspect || tally.condemned) timers_.push({std::max(d.until, s_.now), member.id()});
  step(member, &tally);
}

// What is due now. Called whenever something that it depends on has changed; again does nothing.
void Transitions::step(Member& member, const Tally* judged) {
  Doubt& d = *doubt_of(member);
  const bool doubted = member.state == MemberState::suspect || member.state == MemberState::unreachable;
  if (!doubted || d.probe == LastProbe::due || d.probe == LastProbe::running) return;
  const Tally tally = judged != nullptr ? *judged : judge(member);
  if (s_.policy->probes_itself() && tally.condemned && d.probe == LastProbe::none && s_.now >= d.probe_at &&
      may_declare()) {
    d.probe = LastProbe::due;
    s_.effects.post(LastProbeDue{member.id()});
    return;
  }
  if (s_.now >= d.until) end_window(member, tally);
}

std::string Transitions::missing(const Member& member, const Tally& tally) const {
  if (!tally.quorum) return "no death quorum: too many of its observers are out of reach themselves";
  if (!tally.condemned) {
    return "no refutation in time, but only " + std::to_string(tally.counting) + " of the " +
           std::to_string(tally.needed) + " accusations that are needed";
  }
  if (!may_judge(s_)) {
    const std::string known = std::to_string(s_.census.heard()) + " live members of about ";
    return "accused by a death quorum, but this node has heard only " + known + std::to_string(s_.census.stated());
  }
  if (!holds_all(s_)) return "accused by a death quorum, but this node has no room for all members (members_max)";
  if (!may_declare()) return "accused by a death quorum, but this node has not synced with enough members yet";
  if (may_lack_session_key(member)) return "accused by a death quorum, but it may lack this node's new session key";
  const Doubt* const d = doubt(member);
  if (d != nullptr && d->probe == LastProbe::answered)
    return "accused by a death quorum, but it answered our last probe";
  return "no refutation in time";
}

void Transitions::end_window(Member& member, const Tally& tally) {
  Doubt& d = *doubt_of(member);
  // It spoke since enough have accused it: they may be wrong, or its refutation is still on its way.
  const Instant heard = d.probe == LastProbe::answered ? s_.contacts[member].last_heard : last_sign_of_life(s_, member);
  const bool spoke = d.condemned_at && heard > std::max(*d.condemned_at, d.deferred_at.value_or(d.since));
  if (s_.policy->probes_itself() && spoke && d.deferrals < Doubt::kDeferralsMost) {
    ++d.deferrals;
    d.deferred_at = s_.now;
    d.until = s_.now + window_min();
    d.probe = LastProbe::none;
    plan(member, tally);
    return;
  }
  StateInputs in = inputs_of(member, tally);
  in.window_over = true;
  const MemberState next = decide_state(in);
  const std::string why = next == MemberState::dead
                              ? "no refutation in time, accused by " + std::to_string(tally.counting) +
                                    (tally.counting == 1 ? " observer" : " observers") +
                                    (s_.policy->probes_itself() ? ", last probe unanswered" : "")
                              : missing(member, tally);
  apply(member, in, why);
  if (member.state == MemberState::unreachable && s_.policy->probes_itself()) {
    // As long as it is accused by enough, probe again.
    d.probe = LastProbe::none;
    d.probe_at = d.until = s_.now + window_min();
    if (tally.condemned) timers_.push({d.probe_at, member.id()});
  }
}

void Transitions::on_probed(Member& member, bool answered) {
  Doubt* const d = doubt_of(member);
  if (d == nullptr || (d->probe != LastProbe::running && d->probe != LastProbe::due)) return;
  d->probe = answered ? LastProbe::answered : LastProbe::failed;
  d->probe_ended = s_.now;
  step(member);
}

void Transitions::on_verdict(Member& member, const std::string& reason) {
  apply(member, inputs_of(member, judge(member)), reason);
}

void Transitions::on_accuser_gone(const NodeId& accuser, const char* reason) {
  for (Member* const m : s_.table.unsettled()) {
    if (!is_accused_by(*m, accuser)) continue;
    m->own_evidence().drop_witnesses([&](const Witness& w) { return w.accuser == accuser; });
    if (m != s_.self) apply(*m, inputs_of(*m, judge(*m)), reason);
  }
}

// Forgetting a departed member says nothing about those that it has accused. A live one is erased only if its admission
// is void.
void Transitions::on_erase(Member& member) {
  for (Member* const m : s_.table.unsettled()) {
    Doubt* const d = doubt_of(*m);
    if (d != nullptr && !member.is_live() && is_accused_by(*m, member.id())) d->has_forgotten_accuser = true;
  }
  on_accuser_gone(member.id(), "its accuser is a member no more");
  const Standing::Part before = Standing::part_of(member);
  s_.table.set_state(member, MemberState::unknown, s_.now);
  standing_.on_state(member, before);
}

void Transitions::hold_gone(Member& member, MemberState state, Instant since) {
  const Standing::Part before = Standing::part_of(member);
  s_.table.set_state(member, state, since);
  s_.table.set_omitted(member, true);
  member.unanswering = s_.policy->probes_itself() && (state == MemberState::dead || state == MemberState::unreachable);
  standing_.on_state(member, before);
  names_.on_change(member);
}

void Transitions::on_ring() {
  for (const auto& m : s_.table.all()) {
    if (m->evidence().witnesses().empty()) continue;
    m->own_evidence().drop_witnesses([&](const Witness& w) {
      return std::none_of(w.epochs.begin(), w.epochs.end(), [&](Epoch e) {
        return s_.ring.retired_floor() < e && (s_.ring.find(e) != nullptr || s_.ring.newest()->epoch() < e);
      });
    });
    // Some may count only now: those under an epoch that this node had not heard of.
    if (m == s_.self) continue;  // what others hold this node for is theirs to say: it would never leave Suspect
    if (!m->evidence().witnesses().empty()) {
      reconsider(*m);
    } else {
      apply(*m, inputs_of(*m, judge(*m)), "its accusations lapsed");
    }
  }
}

void Transitions::on_term() {
  truce_until_ = s_.now + kTrucePeriods * s_.config.probe_interval;
  confirmed_by_.clear();
  for (Member* const m : s_.table.all()) {
    if (m->evidence().witnesses().empty()) continue;
    m->own_evidence().drop_witnesses([](const Witness&) { return true; });
    if (m != s_.self) apply(*m, inputs_of(*m, judge(*m)), "its accusations lapsed");
  }
}

void Transitions::on_gap() {
  for (const auto& m : s_.table.all()) {
    const bool doubted = m->state == MemberState::suspect || m->state == MemberState::unreachable;
    Doubt* const d = doubt_of(*m);
    if (!doubted || d == nullptr) continue;
    d->since = s_.now;
    d->until = d->probe_at = s_.now + window_min() * 6;
    d->probe = LastProbe::none;
    d->deferrals = 0;
    plan(*m, judge(*m));
  }
}

// A clock that keeps moving must not prolong the wait.
void Transitions::on_session_key_replaced() {
  const Duration wait = kTrucePeriods * s_.config.probe_interval;
  if (new_key_until_ == Instant{} || s_.now >= new_key_until_ + wait) new_key_until_ = s_.now + wait;
}

void Transitions::on_unopened(const Member& sender) {
  if (s_.now < new_key_until_) unopened_at_.own(sender) = s_.now;
}

// A silent member is probed once in a window, so a running one answers within two.
bool Transitions::may_lack_session_key(const Member& member) const noexcept {
  const Instant at = unopened_at_[member];
  return at > s_.contacts[member].last_heard && s_.now < std::min(at + 2 * window_min(), new_key_until_);
}

void Transitions::apply(Member& member, const StateInputs& inputs, const std::string& reason) {
  const MemberState next = decide_state(inputs);
  if (next != member.state) set(member, next, reason);
}

void Transitions::note(const Member& member, const std::string& reason) {
  auto& history = history_.own(member);
  if (history.size() >= kHistory) history.erase(history.begin());
  history.push_back({s_.now, member.state, reason});
}

void Transitions::set(Member& member, MemberState state, const std::string& reason) {
  const Standing::Part before = Standing::part_of(member);
  const bool appeared = member.state == MemberState::unknown && state == MemberState::alive;
  Cause cause = causes_.note(member, state, doubt(member));
  const bool was_failed = member.is_failed();
  const bool is_out = state == MemberState::left || state == MemberState::evicted;
  s_.table.set_state(member, state, s_.now);
  member.unanswering = !is_out && (member.unanswering || (state == MemberState::dead && s_.policy->probes_itself()));
  standing_.on_state(member, before);
  if (!appeared) note(member, reason);
  names_.before_notice(member, state == MemberState::alive);
  // The notice of a superseded member has its id in place of its name, which an operator would not recognise.
  const std::string former_name = state == MemberState::evicted && member.superseded
                                      ? "; its name was " + std::string(member.credential->credential.name)
                                      : "";
  s_.event(event_of(state), member, reason + former_name, std::nullopt, std::move(cause));
  s_.services.tell(&Service::on_member, member);
  if (!is_out) tell_failed(member, was_failed, state == MemberState::dead ? "declared dead" : "it has returned");
  names_.on_change(member);
  // Nobody who hears of it from now on takes in what it said, the accused among them: it could not be refuted.
  if (state == MemberState::left) on_accuser_gone(member.id(), "its accuser has left");
}

void Transitions::on_timer() {
  while (!timers_.empty()) {
    const Timer next = timers_.top();
    Member* const member = s_.table.find(next.id);
    const Doubt* const d = member != nullptr ? doubt(*member) : nullptr;
    const bool is_due = next.at <= s_.now;
    // Each accusation that shortens a window leaves a stale timer, which must not wake the process.
    const bool is_stale = d == nullptr || (next.at != d->until && next.at != d->probe_at);
    if (!is_due && !is_stale) return;
    timers_.pop();
    if (is_due && d != nullptr) step(*member);
  }
}

std::optional<Instant> Transitions::next_deadline() const {
  if (timers_.empty()) return std::nullopt;
  return timers_.top().at;
}

}  // namespace quorumor
