#include "membership/load/triage.h"

#include "membership/load/waits.h"
#include "membership/table/suspicion.h"

#include <algorithm>
#include <cstddef>

namespace quorumor {
namespace {

// A mass loss is the loss of one member in kMembersPerLoss. That threshold stays within these limits.
constexpr std::size_t kMembersPerLoss = 16, kLossThresholdMin = 3, kLossThresholdMax = 16;
// Losses can continue, so a member is called again after this many shortest suspicion windows without a frame.
constexpr int kRollCallWindows = 12, kSubjectCallWindows = 1;
constexpr int kVerifiedWindows = 2;

}  // namespace

constexpr ServiceDeclaration Triage::kDeclaration{.name = "triage", .make = make_service<Triage>};

Duration Triage::window_min() const noexcept {
  return suspicion_timeout_min(s_.config.suspicion_mult, s_.live, s_.config.probe_interval);
}

// --- silence ---

// The time of the oldest ping that no frame has followed.
std::optional<Instant> Triage::unanswered_since(const Member& member) const noexcept {
  const Contact& contact = s_.contacts[member];
  return contact.unanswered_since >= contact.last_heard ? contact.unanswered_since : std::nullopt;
}

std::optional<Instant> Triage::probed_at(const Member& member) const noexcept {
  const Silence* const silence = s_.contacts.silence(member);
  return silence != nullptr ? silence->probed_at : std::nullopt;
}

bool Triage::is_silent(const Member& member) const noexcept {
  return member.state != MemberState::alive || member.is_failed() || has_outlasted_patience(member) ||
         probed_at(member);
}

bool Triage::is_answering(const Member& member) const noexcept {
  const Instant heard = s_.contacts[member].last_heard;
  return heard != Instant{} && s_.now < heard + window_min() && !unanswered_since(member);
}

bool Triage::avoids_relay(const Member& relay, ProbeKind kind) const noexcept {
  return avoids(relay) && (kind != ProbeKind::last || relay.is_failed() || probed_at(relay));
}

bool Triage::has_outlasted_patience(const Member& member) const noexcept {
  const auto since = unanswered_since(member);
  return since && s_.now >= *since + std::max(s_.config.probe_timeout,
                                              s_.services.get<Waits>().for_member(member, /*is_triage=*/true));
}

bool Triage::is_overdue(const Member& member) const noexcept { return is_on() && has_outlasted_patience(member); }

bool Triage::needs_roll_call(const Member& member, bool is_subject) const noexcept {
  if (!since_ || !has_cause_ || unanswered_since(member)) return false;
  const int windows = is_subject ? kSubjectCallWindows : kRollCallWindows;
  return s_.contacts[member].last_heard < std::max(*since_, s_.now - windows * window_min());
}

// --- start and end ---

// A member that is Unreachable and failed causes no more work, unless a quorum accuses it.
bool Triage::awaits_verdict(const Member& member, MemberTest has_last_probe) const {
  if (!member.met || member.lapsed || is_answering(member)) return false;
  if (member.state == MemberState::alive) return member.is_failed() || has_outlasted_patience(member);
  if (member.state != MemberState::unreachable) return member.state == MemberState::suspect;
  return !member.is_failed() || has_last_probe(member);
}

bool Triage::is_mass_loss(MemberTest has_last_probe) const {
  const auto count =
      std::ranges::count_if(s_.table.all(), [&](const Member* m) { return awaits_verdict(*m, has_last_probe); });
  return static_cast<std::size_t>(count) >= std::clamp(s_.live / kMembersPerLoss, kLossThresholdMin, kLossThresholdMax);
}

// Triage itself can remove the lag, so a recent lag is enough to continue.
void Triage::on_period(MemberTest has_last_probe) {
  const Overload& overload = s_.services.get<Overload>();
  has_cause_ = (is_on() || overload.is_on()) && overload.was_slowed() && is_mass_loss(has_last_probe);
  if (has_cause_) {
    until_ = s_.now + kHold * s_.config.probe_interval;
    if (!since_) since_ = s_.now;
  }
  if (s_.now >= until_) since_.reset();

  // Additive increase and multiplicative decrease, as in TCP. A burst of probes would lengthen the lag, and with it
  // every timeout.
  if (!is_on() || overload.patience() > s_.config.probe_interval) {
    budget_ /= 2;
  } else if (is_budget_spent()) {
    budget_ += kDialCost;
  }
  budget_left_ = budget_ = std::clamp(budget_, kBudgetMin, kBudgetMax);
}

// --- probes ---

// If the member's last answer came by stream, only a dial can reach it.
bool Triage::has_dialled(const Member& member) const noexcept {
  const Silence* const silence = is_on() ? s_.contacts.silence(member) : nullptr;
  if (silence == nullptr || silence->was_by_stream || !silence->dialled_at) return false;
  return s_.now < *silence->dialled_at + kDialMemory * s_.config.probe_interval;
}

bool Triage::is_verified(const Member& member) const noexcept {
  return has_dialled(member) && probed_at(member) > s_.now - kVerifiedWindows * window_min();
}

bool Triage::admit_probe(const Member& member) noexcept {
  if (!is_on()) return true;
  if (is_budget_spent() || is_answering(member)) return false;
  if (unanswered_since(member) && !is_overdue(member)) return false;  // its answer may still come
  if (probed_at(member) > s_.now - window_min()) return false;
  budget_left_ -= has_dialled(member) ? 1 : kDialCost;
  return true;
}

}  // namespace quorumor
