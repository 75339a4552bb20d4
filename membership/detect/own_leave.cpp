#include "membership/detect/own_leave.h"

#include "membership/parts/peers/sampler.h"
#include "membership/parts/services/leave_confirmations.h"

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

bool OwnLeave::is_delayed(LeaveStep step) const noexcept {
  return std::ranges::any_of(s_.services.all(),
                             [step](const auto& entry) { return entry.service->delays_leave(step); });
}

// When all members have been drawn, they take turns as the newest.
void OwnLeave::draw_heir() {
  draw_at_ = s_.now + kHeirEvery;
  const auto fits = [this](const Member& m) {
    return &m != s_.self && is_staying(&m) && std::ranges::count(heirs_, m.id()) == 0;
  };
  const Member* const drawn = s_.sampler.draw_one(s_.table.all(), fits);
  if (drawn == nullptr && heirs_.empty()) return;
  const NodeId next = drawn != nullptr ? drawn->id() : heirs_.front();
  if (drawn == nullptr || heirs_.size() == kHeirsMax) heirs_.erase(heirs_.begin());
  heirs_.push_back(next);
}

void OwnLeave::hand_over() {
  ping_at_ = std::min(s_.now + kPingAgain, claim_by_.value_or(*until_));
  if (s_.now >= draw_at_) draw_heir();
  boost::container::static_vector<const Member*, kHeirsMax> heirs;
  for (const NodeId& id : heirs_) {
    const Member* const heir = s_.table.find(id);
    if (heir != nullptr && heir->is_live()) heirs.push_back(heir);
  }
  for (const Services::Entry& entry : s_.services.all()) {
    if (entry.service->delays_leave(LeaveStep::claim)) entry.service->hand_over({heirs.data(), heirs.size()});
  }
}

void OwnLeave::on_timer() {
  if (!until_) return;
  if (claim_by_) {
    if (s_.now < *claim_by_ && is_delayed(LeaveStep::claim)) {
      if (s_.now >= ping_at_) hand_over();
      return;
    }
    claim_by_.reset();
    ping_at_ = s_.now;
    s_.services.tell(&Service::on_leave_step, LeaveStep::claim);
    self_.leave();
  }
  // A member that has failed early is still live. If all others have failed, this node may be the one that is cut off.
  const auto is_answering = [this](const Member* m) { return m != s_.self && is_staying(m); };
  const auto answering = static_cast<std::size_t>(std::ranges::count_if(s_.table.all(), is_answering));
  const bool is_heard = acked_.size() >= std::min({kAcksEnough, s_.live - 1, std::max<std::size_t>(answering, 1)});
  // The member that held this node's data may have left at the same moment.
  if (is_heard && s_.now < *until_ - s_.config.leave_linger * 2 / 5 && is_delayed(LeaveStep::claim)) {
    if (s_.now >= ping_at_) hand_over();
    return;
  }
  if ((is_heard && !is_delayed(LeaveStep::end)) || s_.now >= *until_) {
    until_.reset();
    s_.services.tell(&Service::on_leave_step, LeaveStep::end);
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
