#include "membership/detect/failure_watch.h"

#include "membership/load/triage.h"
#include "membership/load/waits.h"
#include "membership/parts/peers/sampler.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

bool can_fail(const Member& member) noexcept {
  return member.core && (member.is_live() || member.state == MemberState::unreachable);
}

}  // namespace

bool FailureWatch::is_unheard(const Member& member) const {
  const Instant heard = s_.contacts[member].last_heard;
  return heard == Instant{} || s_.now >= heard + transitions_.window_min();
}

// A member's addresses are in its body, which can come later than its core. A node that is cut off never gets it.
bool FailureWatch::is_address_overdue(const Member& member) const {
  constexpr int kWaits = 4;
  const Duration wait = transitions_.window_min() + s_.services.get<Waits>().for_member(member);
  return !member.body && s_.now >= member.state_since + kWaits * wait;
}

SilenceStep FailureWatch::step_of(const Member& member, const Silence& silence) const {
  if (!s_.policy->probes_itself() || !can_fail(member)) return SilenceStep::wait;
  const bool has_address = endpoint_of(s_, member).has_value();
  return decide_step(silence, {member.state, member.is_failed(), has_address, s_.now, transitions_.window_min()});
}

void FailureWatch::watch(const Member& member) {
  if (can_fail(member) && &member != s_.self) s_.contacts.own_silence(member).wants_recheck = member.is_failed();
}

void FailureWatch::on_missed(Member& member, const ProbeResult& result, bool doubts) {
  Silence& silence = s_.contacts.own_silence(member);
  if (result.kind != ProbeKind::first) {  // triage must not base an accusation on such a probe
    silence.probed_at = s_.now;
    if (result.by_stream) silence.dialled_at = s_.now;
  }
  // Without a stream the miss may only mean that UDP is blocked, which is no reason to doubt other members.
  const bool is_whole =
      result.by_stream || ((!s_.config.stream_probe || has_relays(member)) && result.kind != ProbeKind::first);
  const bool is_first = is_whole && !std::exchange(silence.is_whole, true);
  // If not even a relay has answered, this node may be cut off, or many members may have crashed.
  const bool is_isolated = is_first && !result.relay_answered;
  // By the second miss an ordinary crash has accusers. Without them, other crashes may have gone unreported too.
  // A member whose state has changed within 6 W may be one that keeps refuting, and says nothing about the others.
  const auto& history = transitions_.history(member);
  const bool is_settled = history.empty() || s_.now >= history.back().at + 6 * transitions_.window_min();
  const bool is_unaccused =
      silence.misses == 1 && silence.is_whole && is_settled && member.evidence().witnesses().empty();
  if ((is_isolated || is_unaccused) && can_fail(member) && !member.is_failed()) {
    if (is_isolated && result.kind == ProbeKind::check) widen_sweep();
    sweep_left_ = std::min(sweep_left_ + kSweepEach, s_.table.size());
    sweep_until_ = s_.now + 2 * transitions_.window_min();
  }
  count_miss(member, doubts);
}

void FailureWatch::count_miss(Member& member, bool doubts) {
  Silence& silence = s_.contacts.own_silence(member);
  if (silence.misses++ == 0) silence.first_miss_at = s_.now;
  silence.last_miss_at = s_.now;
  if (doubts && member.is_live() && !silence.doubted_since) silence.doubted_since = s_.now;
  if (step_of(member, silence) == SilenceStep::failed) transitions_.on_failed(member);
}

void FailureWatch::widen_sweep() {
  if (s_.now < widen_at_) return;
  sweep_left_ = std::max(sweep_left_, kSweepWide);
  widen_at_ = sweep_until_ = s_.now + 2 * transitions_.window_min();
}

void FailureWatch::on_gap() {
  for (auto& [slot, silence] : s_.contacts.silences()) {
    silence.misses = 0;
    silence.is_whole = false;
    silence.probed_at.reset();
    if (silence.doubted_since) silence.doubted_since = s_.now;
  }
  // A pause of two periods may have lost gossip about crashes.
  if (s_.now < period_at_ + 2 * s_.config.probe_interval) return;
  widen_at_ = s_.now;
  widen_sweep();
}

// A quarter of the probes stays free for the cycle and for last probes.
bool FailureWatch::may_probe() const {
  return probes_begun_ < kProbesPerPeriod && !s_.services.get<Triage>().is_budget_spent() && probes_.has_room() &&
         probes_.running() < Probes::kProbesMost * 3 / 4;
}

// A member without an address or a key cannot be probed, which counts as a miss.
void FailureWatch::probe(Member& member, ProbeKind kind) {
  if (probes_.is_running(member.id(), kind) || !probes_.admit(member)) return;
  ++probes_begun_;
  Silence& silence = s_.contacts.own_silence(member);
  if (std::exchange(silence.wants_recheck, false)) silence.recheck_at = s_.now + 2 * transitions_.window_min();
  if (!probes_.begin(member, kind)) count_miss(member, /*doubts=*/false);
}

void FailureWatch::on_period() {
  period_at_ = s_.now;
  probes_begun_ = 0;
  if (!s_.policy->probes_itself()) return s_.contacts.silences().clear();
  // An ordinary crash is a death by then, so that not every member has to probe every suspect.
  // A node whose minimum protection needs more accusers than the others provide cannot expect that death.
  const Duration patience =
      s_.policy->overrides_epoch() ? Duration::zero() : transitions_.window_min() + 2 * s_.config.probe_interval;
  for (const Member* const m : s_.table.unsettled()) {
    const bool is_overdue = m->state == MemberState::suspect && s_.now >= m->state_since + patience;
    if ((is_overdue || m->state == MemberState::unreachable) && !m->is_failed() && is_unheard(*m)) watch(*m);
  }
  // The probes go round the members, so that the first ones cannot use them all.
  const Member::Slot first_turn = next_turn_;
  for (const auto& [slot, silence] : s_.contacts.silences()) {
    Member& member = s_.table.at(slot);
    const SilenceStep step = step_of(member, silence);
    if (step == SilenceStep::failed) transitions_.on_failed(member);
    if (step == SilenceStep::unreachable) transitions_.on_unheard(member);
    if ((step != SilenceStep::check && step != SilenceStep::verify) || slot < first_turn || !may_probe()) continue;
    next_turn_ = slot + 1;
    probe(member, step == SilenceStep::check ? ProbeKind::check : ProbeKind::verify);
  }
  if (may_probe()) next_turn_ = 0;
  sweep();
  // `recoveries` counts the frames from members that had stopped answering.
  if (std::exchange(recoveries_seen_, transitions_.recoveries()) != transitions_.recoveries()) recall();
}

void FailureWatch::sweep() {
  if (s_.now > sweep_until_) sweep_left_ = 0;
  if (cycle_credit_ > 0) {
    --cycle_credit_;
  } else if (sweep_left_ == 0) {
    sweep_left_ = 1;
    sweep_until_ = s_.now;
  }
  if (sweep_left_ == 0) return;
  unheard_.clear();
  for (Member* const m : s_.table.all()) {
    const bool is_open = m != s_.self && can_fail(*m) && !m->is_failed() && s_.contacts.silence(*m) == nullptr;
    if (is_open && is_unheard(*m) && (endpoint_of(s_, *m) || is_address_overdue(*m))) unheard_.push_back(m);
  }
  const auto count = static_cast<std::ptrdiff_t>(std::min({sweep_left_, kProbesPerPeriod, unheard_.size()}));
  const auto key = [this](const Member* m) { return std::pair(s_.contacts[*m].last_heard, m->number); };
  std::partial_sort(unheard_.begin(), unheard_.begin() + count, unheard_.end(),
                    [&](const Member* a, const Member* b) { return key(a) < key(b); });
  for (auto m = unheard_.begin(); m != unheard_.begin() + count; ++m) {
    watch(**m);
    --sweep_left_;
    if (may_probe()) probe(**m, ProbeKind::check);
  }
}

// Members that failed lately come first: a fleet may remember thousands that are gone for good.
void FailureWatch::recall() {
  std::size_t left = kRecalls;
  for (const bool lapsed : {false, true}) {
    const auto drawn = s_.sampler.draw(s_.table.all(), left, [&](const Member& m) {
      return m.is_failed() && m.lapsed == lapsed && s_.now >= recall_at_[m] && endpoint_of(s_, m);
    });
    for (Member* const member : drawn) {
      recall_at_.own(*member) = s_.now + transitions_.window_min();
      Sender::Options options;
      options.introduce = probes_.may_introduce(*member);
      probes_.ping(*member, options);
    }
    left -= drawn.size();
  }
}

}  // namespace quorumor
