#include "membership/detect/own_leave.h"

#include "membership/parts/sampler.h"

#include <algorithm>

namespace quorumor {

void OwnLeave::begin() {
  if (s_.leaving) return;
  s_.leaving = true;
  until_ = s_.now + s_.config.leave_linger;
  claim_by_ = s_.now + s_.config.leave_linger * 3 / 5;
  on_timer();
}

void OwnLeave::on_ack(const Member& from) {
  if (!until_ || claim_by_ || acked_.size() == acked_.capacity()) return;
  if (std::find(acked_.begin(), acked_.end(), from.id()) == acked_.end()) acked_.push_back(from.id());
}

void OwnLeave::on_timer() {
  if (!until_) return;
  const auto delays = [](const Services::Entry& entry) { return entry.service->delays_leave(); };
  if (claim_by_) {
    if (s_.now < *claim_by_ && std::ranges::any_of(s_.services.all(), delays)) {
      if (s_.now >= ping_at_) ping_at_ = std::min(s_.now + kPingAgain, *claim_by_);
      return;
    }
    claim_by_.reset();
    ping_at_ = s_.now;
    self_.leave();
  }
  // A member that has failed early is still live. If all others have failed, this node may be the one that is cut off.
  const auto is_answering = [this](const Member* m) { return m != s_.self && m->counts() && !m->is_failed(); };
  const auto answering = static_cast<std::size_t>(std::ranges::count_if(s_.table.all(), is_answering));
  const bool is_heard = acked_.size() >= std::min({kAcksEnough, s_.live - 1, std::max<std::size_t>(answering, 1)});
  if ((is_heard && std::ranges::none_of(s_.services.all(), delays)) || s_.now >= *until_) {
    until_.reset();
    const char* const outcome = is_heard ? "acknowledged" : "not acknowledged in time";
    return s_.event(Event::Kind::left, *s_.self, s_.joined ? outcome : kLeftWithoutJoining);
  }
  if (s_.now < ping_at_) return;
  ping_at_ = s_.now + kPingAgain;
  if (is_heard) return;
  const auto hearers = s_.sampler.draw(s_.table.all(), kAcksEnough, [this](const Member& m) {
    return &m != s_.self && m.is_live() && endpoint_of(s_, m);
  });
  Sender::Options options;
  options.with_own_core = true;
  for (Member* const m : hearers) probes_.ping(*m, options);
}

std::optional<Instant> OwnLeave::next_deadline() const {
  if (!until_) return std::nullopt;
  return std::min(*until_, ping_at_);
}

}  // namespace quorumor
