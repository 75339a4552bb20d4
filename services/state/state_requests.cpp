#include "services/state/state_requests.h"

#include "crypto/identity/record.h"
#include "membership/streams/channels.h"

namespace quorumor {

StateRequests::Sent StateRequests::send(const Member& peer, StateBuckets::Set buckets,
                                        std::vector<StateHolding> holdings) {
  const auto earlier = open_.find(peer.id());
  if (earlier != open_.end() && s_.now < earlier->second.expires_at) return Sent::busy;
  const StateMessage message{StateMessage::Type::request,
                             {buckets, static_cast<std::uint32_t>(state_max(s_.config)), std::move(holdings)}};
  const SendResult result = s_.services.channels().send(peer, kStateStream, encode_state_message(message));
  if (result != SendResult::queued) return Sent::failed;
  open_.insert_or_assign(peer.id(), OpenRequest{s_.now + kIdleTimeout});
  return Sent::yes;
}

// Starts to reassemble the next state. Returns false if its head is malformed, the previous state is incomplete, the
// owners do not ascend, or the delta is longer than such a state can need.
bool StateRequests::begin_state(OpenRequest& open, const StateMessage& message) const {
  const auto head = decode_state_head(content_of(message.record));
  if (!head || open.missing_bytes > 0 || (open.last_owner && !(*open.last_owner < head->owner))) return false;
  if (message.delta_size > state_delta_max(std::min<std::size_t>(head->size, state_max(s_.config)))) return false;
  open.last_owner = head->owner;
  open.state = {Step::Kind::state, *head, to_vector(message.record)};
  open.missing_bytes = message.delta_size;
  return true;
}

StateRequests::Step StateRequests::on_answer(const NodeId& peer, const StateMessage& message) {
  const auto found = open_.find(peer);
  if (found == open_.end()) return {};
  OpenRequest& open = found->second;
  const bool continues_answer = message.type == StateMessage::Type::more ||
                                (message.type == StateMessage::Type::begin && begin_state(open, message));
  if (!continues_answer || message.part.size() > open.missing_bytes) {
    open_.erase(found);
    return {Step::Kind::end};
  }
  open.expires_at = s_.now + kIdleTimeout;
  open.state.delta.insert(open.state.delta.end(), message.part.begin(), message.part.end());
  open.missing_bytes -= message.part.size();
  return open.missing_bytes == 0 ? std::exchange(open.state, {}) : Step{};
}

}  // namespace quorumor
