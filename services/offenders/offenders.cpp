#include "services/offenders/offenders.h"

#include "membership/detect/probes.h"
#include "services/offenders/offender_report.h"

#include <algorithm>

namespace quorumor {
namespace {

// Pings, hints, relay requests and wants together. Liars can make an observer verify a member 16 times in a period,
// with a few pings each.
constexpr std::uint32_t kRequestsPerPeriodMax = 100;
// Added to each burst, because frames that follow an ack can be as old as its probe.
constexpr Duration kProbeAgeAllowance = 10s;
// In a large cluster, the probe cycle reaches a member only once in many minutes.
constexpr Rate kAccountProbes{1, 1min, 16};

}  // namespace

constexpr ServiceDeclaration Offenders::kDeclaration{.name = "offenders",
                                                     .make = make_service<Offenders>,
                                                     .interface = offenders_interface};

Rate Offenders::rate_of(Limit limit) const {
  // The sender may count fewer members than this node, and may use the default period.
  const Crowd own = s_.quotas.crowd();
  const Crowd smallest{std::min(own.period, Crowd{}.period), /*live=*/1, own.event_rate};
  switch (limit) {
    case Limit::requests: return {kRequestsPerPeriodMax, smallest.period, kRequestsPerPeriodMax};
    case Limit::hints: return budgets::hints(smallest);
    case Limit::relays: return budgets::relays(smallest);
    case Limit::wants: return budgets::wants(smallest);
    case Limit::frames: break;
  }
  // Twice the budget, because senders never hold back probes and gossip.
  const Rate frames = budgets::frames(smallest);
  return {2, frames.time_of(1), frames.burst()};
}

void Offenders::on_flooder_frame(const Member& sender, const Message* message) {
  Account& account = accounts_.own(sender);
  if (!has_account(sender)) {
    account = {};
    account.paid_until.fill(s_.now);
  }
  account.open_until = s_.now + kReportedFor;
  charge(sender, Limit::frames);
  if (message == nullptr) return;

  const MessageKind kind = message->kind;
  // A want without items only carries rumors, and a relay message without a sequence carries an answer.
  const bool is_want = kind == MessageKind::want && !message->wants.empty();
  const bool is_relay = kind == MessageKind::relay && message->sequence != Sequence{};
  const bool is_hint = kind == MessageKind::hint;
  if (is_want || is_relay || is_hint || kind == MessageKind::ping) charge(sender, Limit::requests);
  if (is_want) charge(sender, Limit::wants);
  if (is_relay) charge(sender, Limit::relays);
  if (is_hint) charge(sender, Limit::hints);
}

void Offenders::charge(const Member& sender, Limit limit) {
  const Rate rate = rate_of(limit);
  Instant& paid_until = accounts_.own(sender).paid_until[static_cast<std::size_t>(limit)];
  if (paid_until >= s_.now + rate.time_of(rate.burst()) + kProbeAgeAllowance) return on_excess(sender, limit);
  paid_until += rate.time_of(1);
}

void Offenders::on_excess(const Member& sender, Limit limit) {
  Account& account = accounts_.own(sender);
  if (!account.has_answered) {
    account.needs_probe = true;
    return;
  }
  Series& series = account.current;
  series = {s_.now > series.last + kExcessGapMax ? s_.now : series.first, s_.now, limit};
  if (series.last - series.first < kExcessMin) return;
  account.reported = series;
  last_reported_ = s_.now;
}

void Offenders::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& /*message*/) {
  if (!accounts_[sender].needs_probe || !has_account(sender) || !sender.is_live()) return;
  Gcra& probes = accounts_.own(sender).probes;
  if (probes.allows(s_.now, kAccountProbes) && s_.services.probes().begin(sender, ProbeKind::check))
    probes.take(s_.now, kAccountProbes);
}

// In a flood of frames, the rate limit drops most direct acks. An ack through a relay dates later frames as well. An
// answer to a TLS probe does not, because it is no frame.
void Offenders::on_effect(const Effect& effect) {
  const auto* const result = std::get_if<ProbeResult>(&effect);
  const Member* const member = result != nullptr && result->answered ? s_.table.find(result->target) : nullptr;
  if (member != nullptr && s_.contacts[*member].answers == AnswerPath::relay) on_answer(*member);
}

void Offenders::on_answer(const Member& member) {
  if (!has_account(member)) return;
  Account& account = accounts_.own(member);
  // The first answer also cancels the debts, because the frames before it may have been of any age.
  for (Instant& paid_until : account.paid_until)
    paid_until = account.has_answered ? std::max(paid_until, s_.now) : s_.now;
  account.has_answered = true;
  account.needs_probe = false;
}

std::vector<Offenders::Offender> Offenders::list() const {
  std::vector<Offender> out;
  if (s_.now >= last_reported_ + kReportedFor) return out;
  for (const Member* const member : s_.table.all()) {
    const Series& series = accounts_[*member].reported;
    // A leave ends no report, because the offender can return with the same credential.
    if (member->state == MemberState::evicted || s_.now >= series.last + kReportedFor) continue;
    out.push_back({member, kLimitNames[static_cast<std::size_t>(series.limit)], series.last - series.first,
                   s_.now - series.last});
  }
  return out;
}

}  // namespace quorumor
