#include "membership/spread/pacer.h"

#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {
namespace {

const Budget& membership_budget(Channel channel) noexcept {
  return budgets::kOfMembership[static_cast<std::size_t>(channel)];
}

// A Want without items only carries rumors, and a Relay without a sequence carries an answer. The receiver charges both
// as frames only.
bool is_carrier_only(const Message& message) noexcept {
  return (message.kind == MessageKind::want && message.wants.empty()) ||
         (message.kind == MessageKind::relay && message.sequence == Sequence{});
}

}  // namespace

void Pacer::Mirror::resize(Instant now, const Crowd& crowd, const MemberTable& table) {
  const Rate rate = budget_->rate(crowd);
  const int shares = is_bulk_ ? 2 : 1;
  const Credit capacity_before = capacity_;
  capacity_ = std::max(kMessage, kMessage * rate.burst() * 3 / 4 / shares);  // 75 % of the burst
  if (capacity_ < capacity_before) limit_debts(now, table);
  const Duration refill_time = rate.time_of(1) * shares * 5 / 4;  // 80 % of the rate
  if (refill_time == refill_time_) return;
  if (refill_time_ != Duration::zero()) counted_ = earned(now);
  counted_at_ = now;
  refill_time_ = refill_time;
}

// The burst has shrunk, and a receiver counts no more than the new one.
void Pacer::Mirror::limit_debts(Instant now, const MemberTable& table) {
  if (earned(now) < -debt_at_restart()) restart(now);
  const Credit empty = earned(now) + capacity_;
  for (const Member* const member : table.all()) {
    if (spent_[*member] > empty) spent_.own(*member) = empty;
  }
}

// A negative total puts all buckets in debt at once.
void Pacer::Mirror::restart(Instant at) noexcept {
  counted_at_ = at;
  counted_ = -debt_at_restart();
}

// Whole messages are counted apart, to avoid an overflow.
Pacer::Mirror::Credit Pacer::Mirror::earned(Instant now) const noexcept {
  const Duration passed = now - counted_at_;
  return counted_ + passed / refill_time_ * kMessage + passed % refill_time_ * kMessage / refill_time_;
}

Instant Pacer::Mirror::ready_at(Instant now, const Member& to, bool keeps_reserve) const noexcept {
  const Credit usable = std::max(kMessage, keeps_reserve ? capacity_ * 3 / 4 : capacity_);
  const Credit missing = spent_[to] - earned(now) + kMessage - usable;
  const Duration time_of_credit = refill_time_ / kMessage + 1ns;  // rounded up
  return now + time_of_credit * std::max<Credit>(missing, 0);
}

// Messages that are never held back can overdraw a bucket, but the receiver counts no more than one whole burst.
void Pacer::Mirror::charge(Instant now, const Member& to) {
  const Credit full = earned(now);
  Credit& spent = spent_.own(to);
  spent = std::min(std::max(spent, full) + kMessage, full + capacity_ * 4 / 3);
}

const Budget* Pacer::budget_of(MessageKind kind) const noexcept {
  switch (kind) {
    case MessageKind::hint: return &membership_budget(Channel::hints);
    case MessageKind::relay: return &membership_budget(Channel::relays);
    case MessageKind::want: return &membership_budget(Channel::wants);
    case MessageKind::epoch_key_request: return &membership_budget(Channel::keys);
    default: return s_.services.budget_of(kind);
  }
}

// Counting the members that are gone takes a pass over them, so the crowd shrinks only once in a period.
void Pacer::update_crowd() {
  Crowd crowd = s_.quotas.crowd();
  if (s_.now >= recount_at_) {
    recount_at_ = s_.now + crowd.period;
    const auto is_gone_lately = [](const Member* member) { return !member->counts() && !member->omitted; };
    gone_lately_ = static_cast<std::size_t>(std::ranges::count_if(s_.table.unsettled(), is_gone_lately));
    crowd_.live = 0;
  }
  crowd.live = std::max(crowd_.live, crowd.live + gone_lately_ + kMembersUnheardOf);
  if (crowd.live == crowd_.live && crowd.event_rate == crowd_.event_rate) return;
  crowd_ = crowd;
  for (Mirror& mirror : mirrors_) mirror.resize(s_.now, crowd_, s_.table);
}

Pacer::Mirror& Pacer::mirror_of(const Budget& budget, bool is_bulk) {
  for (Mirror& mirror : mirrors_) {
    if (mirror.stands_for(budget, is_bulk)) return mirror;
  }
  Mirror& made = mirrors_.emplace_front(s_.table, budget, is_bulk);
  made.resize(s_.now, crowd_, s_.table);
  if (restarted_at_) made.restart(*restarted_at_);
  return made;
}

void Pacer::assume_earlier_process() noexcept {
  restarted_at_ = s_.now;
  mirrors_.clear();
}

Instant Pacer::ready_at(const Member& to, MessageKind kind, SendPriority priority) {
  Instant ready = s_.now;
  if (priority == SendPriority::probe || s_.quotas.is_lifted()) return ready;
  update_crowd();
  const bool keeps_reserve = priority != SendPriority::normal;
  const bool keeps_frames_reserve = keeps_reserve && priority != SendPriority::reply;
  // The answer to a query is a service's message too, although it has one of the core's kinds.
  if (is_service_kind(kind) || kind == MessageKind::answer)
    ready = mirror_of(membership_budget(Channel::frames)).ready_at(s_.now, to, keeps_frames_reserve);
  const Budget* const budget = budget_of(kind);
  if (budget == nullptr) return ready;
  if (priority == SendPriority::bulk)
    ready = std::max(ready, mirror_of(*budget, /*is_bulk=*/true).ready_at(s_.now, to, /*keeps_reserve=*/false));
  return std::max(ready, mirror_of(*budget).ready_at(s_.now, to, keeps_reserve));
}

bool Pacer::holds_back(const Member& to, const Message& message, SendPriority priority) {
  return !is_carrier_only(message) && !allows(to, message.kind, priority);
}

void Pacer::on_sent(const Member& to, const Message& message, SendPriority priority) {
  update_crowd();
  mirror_of(membership_budget(Channel::frames)).charge(s_.now, to);
  const Budget* const budget = is_carrier_only(message) ? nullptr : budget_of(message.kind);
  if (budget == nullptr) return;
  mirror_of(*budget).charge(s_.now, to);
  if (priority == SendPriority::bulk) mirror_of(*budget, /*is_bulk=*/true).charge(s_.now, to);
}

}  // namespace quorumor
