#include "services/events/event_rates.h"

#include "services/events/budgets.h"

#include <string_view>
#include <vector>

namespace quorumor {
namespace {

constexpr std::string_view kGatewayRole = "gateway";

// The shares of bytes count in KiB.
std::uint32_t kibibytes_of(std::size_t bytes) noexcept { return static_cast<std::uint32_t>((bytes + 1023) / 1024); }

// When a bucket has given `units`, which may be more than its burst.
Instant paid_out_at(const Gcra& bucket, Instant now, const Rate& rate, std::size_t units) {
  const auto at_once = static_cast<std::uint32_t>(std::min<std::size_t>(units, rate.burst()));
  const Instant first = std::max(bucket.ready_at(rate, at_once), at_once < units ? now : Instant::min());
  return first + rate.time_of(1) * static_cast<std::int64_t>(units - at_once);
}

// Such as "0.4".
std::string per_second_text(const Rate& rate) {
  const auto hundredths = (Duration{100s} + rate.time_of(1) / 2) / rate.time_of(1);
  std::string text = std::to_string(hundredths / 100) + "." + std::to_string(100 + hundredths % 100).substr(1);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text;
}

}  // namespace

bool EventRates::is_trusted(const HeldCredential& origin) const {
  const Principal member{.roles = origin.credential.has_role ? origin.whole().roles : std::vector<std::string>()};
  return access_.is_trusted(member) || std::ranges::find(member.roles, kGatewayRole) != member.roles.end();
}

Crowd EventRates::crowd_of(const HeldCredential& origin) const {
  Crowd crowd = s_.quotas.crowd();
  if (is_trusted(origin)) crowd.live = 1;
  return crowd;
}

// --- this node's own events ---

Crowd EventRates::own_crowd() const {
  Crowd crowd = s_.quotas.crowd();
  if (is_trusted(*s_.self->credential)) crowd.live = std::min(crowd.live, sending_.size() + 1);
  return crowd;
}

Rate EventRates::own_rate(bool uses_reserve) const {
  return budgets::own_events(own_crowd(), uses_reserve ? kReserve : 0);
}

// A bucket counts in time. The rate of a trusted origin changes with the other senders, and the number of signatures
// that it has used must not.
Gcra EventRates::own_signatures_at(const Rate& rate) const {
  if (rate.time_of(1) == signed_every_ || signed_every_ == 0s || !is_trusted(*s_.self->credential))
    return own_signatures_;
  const Duration debt = own_signatures_.ready_at(rate, rate.burst()) - signed_at_;
  Gcra out;
  out.take(signed_at_ + 1us * (debt / 1us * (rate.time_of(1) / 1us) / (signed_every_ / 1us)), rate, 0);
  return out;
}

Instant EventRates::signatures_ready_at(std::size_t count, bool uses_reserve) const {
  const Rate rate = own_rate(uses_reserve);
  return paid_out_at(own_signatures_at(rate), s_.now, rate, count);
}

Instant EventRates::bytes_ready_at(std::size_t bytes) const {
  if (bytes == 0 || is_trusted(*s_.self->credential)) return s_.now;
  return paid_out_at(own_bytes_, s_.now, budgets::own_event_kibibytes(s_.quotas.crowd()), kibibytes_of(bytes));
}

void EventRates::on_signed() {
  const Rate rate = own_rate(/*uses_reserve=*/true);
  own_signatures_ = own_signatures_at(rate);
  own_signatures_.take(s_.now, rate);
  signed_at_ = s_.now;
  signed_every_ = rate.time_of(1);
}

void EventRates::on_offered(std::size_t bytes) {
  own_bytes_.take(s_.now, budgets::own_event_kibibytes(s_.quotas.crowd()), kibibytes_of(bytes));
}

void EventRates::resume() {
  const EventStore::Origin* const own = store_.origin(s_.id());
  if (own == nullptr) return;
  const Rate rate = own_rate(/*uses_reserve=*/false);
  Gcra used;  // runs ahead by kEventTtlMax, because the events may precede the origin of this process's clock
  own_bytes_ = {};
  for (const auto& [at, event] : own->events) {
    const Duration age = std::clamp<Duration>(s_.wall_now() - event.at, 0s, kEventTtlMax);
    used.take(s_.now + kEventTtlMax - age, rate);
    const std::size_t bytes = store_.delivery_of({s_.id(), at}).manifest.size;
    if (bytes > 0) on_offered(cost_of(bytes, event.count));
  }
  const Instant paid_until = used.ready_at(rate, rate.burst()) - kEventTtlMax;
  signed_every_ = 0s;
  own_signatures_ = {};
  own_signatures_.take(paid_until, rate, 0);
}

std::string EventRates::own_limit_text() const {
  const Rate rate = own_rate(/*uses_reserve=*/false);
  return std::to_string(rate.burst()) + " at once and " + per_second_text(rate) + " a second";
}

std::string EventRates::own_bytes_text() const {
  const Rate rate = budgets::own_event_kibibytes(s_.quotas.crowd());
  return std::to_string(rate.burst() / 1024) + " MiB at once and " + per_second_text(rate) + " KiB a second";
}

// --- other origins ---

bool EventRates::allows_excess(bool is_fresh) const {
  const Crowd crowd = s_.quotas.crowd();
  return all_excess_.allows(s_.now, budgets::excess_backlog(crowd)) &&
         (!is_fresh || fresh_excess_.allows(s_.now, budgets::excess_events(crowd)));
}

void EventRates::take_excess(bool is_fresh) {
  all_excess_.take(s_.now, budgets::excess_backlog(s_.quotas.crowd()));
  if (is_fresh) fresh_excess_.take(s_.now, budgets::excess_events(s_.quotas.crowd()));
}

void EventRates::on_fresh_event(const HeldCredential& origin) {
  const NodeId& id = origin.credential.id;
  if (id != s_.id() && is_trusted(origin)) sending_[id] = s_.now + kSendingFor;
}

bool EventRates::may_fetch(const EventKey& key, const Manifest& manifest) {
  if (key.origin == s_.id() || s_.quotas.is_lifted() || charged_.contains({key, manifest.root})) return true;
  if (is_trusted(*store_.origin(key.origin)->credential)) return true;
  const std::uint32_t cost = kibibytes_of(cost_of(manifest.size, store_.find(key)->count));
  if (!bytes_[key.origin].take(s_.now, budgets::event_kibibytes(s_.quotas.crowd()), cost)) return false;
  charged_.emplace(key, manifest.root);
  return true;
}

void EventRates::on_drop(const EventKey& key) {
  auto at = charged_.lower_bound({key, {}});
  while (at != charged_.end() && at->first == key) at = charged_.erase(at);
}

void EventRates::on_timer() {
  if (s_.now < prune_at_) return;
  prune_at_ = s_.now + 1s;
  std::erase_if(sending_, [this](const auto& entry) { return entry.second <= s_.now; });
  const Rate rate = budgets::event_kibibytes(s_.quotas.crowd());
  // When the cluster shrinks, a burst takes less time. Taking nothing cuts a bucket's debt to one burst.
  on_offered(0);
  for (auto& [origin, bucket] : bytes_) bucket.take(s_.now, rate, 0);
  std::erase_if(bytes_, [&](const auto& entry) { return entry.second.allows(s_.now, rate, rate.burst()); });
}

}  // namespace quorumor
