#include "services/state/state_requests.h"

#include "crypto/identity/record.h"
#include "membership/streams/channels.h"

namespace quorumor {

StateRequests::Sent StateRequests::send(const Member& peer, StateBuckets::Set buckets,
                                        std::vector<StateHolding> holdings) {
  const auto earlier = open_.find(peer.id());
  if (earlier != open_.end() && s_.now < earlier->second.until) return Sent::busy;
  const StateMessage message{StateMessage::Type::request,
                             {buckets, static_cast<std::uint32_t>(state_max(s_.config)), std::move(holdings)}};
  const SendResult result = s_.services.channels().send(peer, kStateStream, encode_state_message(message));
  if (result != SendResult::queued) return Sent::failed;
  open_.insert_or_assign(peer.id(), Open{s_.now + kPatience});
  return Sent::yes;
}

bool StateRequests::begin(Open& open, const StateMessage& message) const {
  const auto head = decode_state_head(content_of(message.record));
  if (!head || open.missing > 0 || (open.last_owner && !(*open.last_owner < head->owner))) return false;
  if (message.delta_size > state_delta_max(std::min<std::size_t>(head->size, state_max(s_.config)))) return false;
  open.last_owner = head->owner;
  open.state = {Step::Kind::state, *head, to_vector(message.record)};
  open.missing = message.delta_size;
  return true;
}

StateRequests::Step StateRequests::on_answer(const NodeId& peer, const StateMessage& message) {
  const auto found = open_.find(peer);
  if (found == open_.end()) return {};
  Open& open = found->second;
  const bool goes_on =
      message.type == StateMessage::Type::more || (message.type == StateMessage::Type::begin && begin(open, message));
  if (!goes_on || message.part.size() > open.missing) {
    open_.erase(found);
    return {Step::Kind::end};
  }
  open.until = s_.now + kPatience;
  open.state.delta.insert(open.state.delta.end(), message.part.begin(), message.part.end());
  open.missing -= message.part.size();
  return open.missing == 0 ? std::exchange(open.state, {}) : Step{};
}

}  // namespace quorumor
