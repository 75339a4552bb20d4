#include "node/core/own_events.h"

#include "membership/parts/names.h"

namespace quorumor {

OwnEvents::OwnEvents(const Needs& needs, SelfClaim& self, Probes& probes)
    : s_(needs), self_(self), probes_(probes), events_(s_.services.get<Events>()) {
  // The gate decides which queries reach the application. It calls the first function for one that the node answers
  // itself, and the second for one that an access rule refuses.
  events_.gate.answer_itself = [this](const Delivery& query) {
    const auto [status, text] = answer(query);
    s_.services.get<Queries>().answer(query, status, as_bytes(text));
  };
  events_.gate.answer_refused = [this](const Delivery& query) {
    s_.services.get<Queries>().answer(query, AnswerStatus::failed, as_bytes(kRefusedAnswer));
  };
}

std::pair<AnswerStatus, std::string> OwnEvents::answer(const Delivery& query) const {
  // The payload of kRoundTripQuery names a member. The answer is the mean round trip to it, in microseconds.
  if (query.topic != kRoundTripQuery) return {AnswerStatus::received, ""};
  const Member* const member = find_by_name_or_id(s_, as_text(query.payload));
  if (member == nullptr) return {AnswerStatus::failed, "it knows no such member"};
  if (member == s_.self) return {AnswerStatus::failed, "that is itself"};
  const RoundTrips& trips = probes_.round_trips(*member);
  if (trips.samples() == 0) return {AnswerStatus::failed, "it has measured too few round trips to that member yet"};
  const auto mean = std::chrono::duration_cast<std::chrono::microseconds>(trips.mean());
  return {AnswerStatus::answered, std::to_string(mean.count())};
}

void OwnEvents::on_timer() {
  constexpr std::chrono::minutes kTtl{5};  // how long the event may still be delivered
  if (!next_deadline() || s_.now < announce_at_) return;
  announce_at_ = s_.now + kRetry;
  // `check` returns an error if an event with 0 bytes of payload cannot be sent now.
  if (events_.check(kClonedName, 0, kTtl)) return;
  events_.broadcast(kClonedName, /*payload=*/{}, kTtl);
  clones_announced_ = self_.clones_outbid();
  announce_at_ = s_.now + kPause;
}

std::optional<Instant> OwnEvents::next_deadline() const noexcept {
  if (clones_announced_ == self_.clones_outbid()) return std::nullopt;
  return announce_at_;
}

}  // namespace quorumor
