#include "services/state/state_server.h"

#include "membership/streams/channels.h"

namespace quorumor {

void StateServer::on_request(const Member& peer, const StateRequest& request) {
  const auto holdings_cost = static_cast<std::uint32_t>(request.holdings.size() / kHoldingsPerKib);
  const auto buckets = static_cast<std::uint32_t>(request.buckets.count());
  Answer answer{.size_max = request.size_max};
  // Above the rate limit, the answer is only `done`.
  if (serve_limits_.own(peer).take(s_.now, kServeRate, kRequestCost + holdings_cost + kBucketCost * buckets)) {
    answer.planned = plan(request);
  }
  answers_.insert_or_assign(peer.id(), std::move(answer));
  resume(peer);
}

// The owners that the request covers: those that it lists, and the others in its buckets, of which the peer has
// nothing.
std::deque<StateHolding> StateServer::plan(const StateRequest& request) const {
  if (request.buckets.none()) return {request.holdings.begin(), request.holdings.end()};
  std::deque<StateHolding> planned;
  auto listed = request.holdings.begin();
  for (const auto& [owner, held] : store_.all()) {
    while (listed != request.holdings.end() && listed->owner < owner) ++listed;
    if (listed != request.holdings.end() && listed->owner == owner) {
      planned.push_back(*listed);
    } else if (request.buckets[StateBuckets::of(owner)] && store_.is_compared(owner)) {
      planned.push_back({owner});
    }
  }
  return planned;
}

// Encodes the next planned state that is newer than the peer's, unless a state is still being sent.
void StateServer::load_next(const Member& peer, Answer& answer) {
  while (answer.record.empty() && !answer.planned.empty()) {
    const StateHolding theirs = answer.planned.front();
    answer.planned.pop_front();
    const StateStore::Held* const held = store_.find(theirs.owner);
    if (held == nullptr || held->rank <= theirs.rank) continue;
    // An owner that asks for its own state only wants to see which head this node holds.
    const bool has_delta = !held->is_too_large && held->head.size <= answer.size_max && theirs.owner != peer.id();
    const std::size_t size = has_delta ? held->image.delta_size(theirs.after) : 0;
    if (!serve_limits_.own(peer).take(s_.now, kServeRate, static_cast<std::uint32_t>(1 + size / 1024))) {
      return answer.planned.clear();
    }
    answer.record = held->record;
    answer.delta = has_delta ? held->image.delta(theirs.after) : ByteVector{};
    answer.sent_bytes = 0;
  }
}

void StateServer::resume(const Member& peer) {
  const auto found = answers_.find(peer.id());
  if (found == answers_.end()) return;
  Answer& answer = found->second;
  for (;;) {
    load_next(peer, answer);
    StateMessage message;  // its type stays `done` if no state is left
    if (!answer.record.empty()) {
      message.type = answer.sent_bytes == 0 ? StateMessage::Type::begin : StateMessage::Type::more;
      message.record = answer.record;
      message.delta_size = static_cast<std::uint32_t>(answer.delta.size());
      const Bytes rest = Bytes(answer.delta).subspan(answer.sent_bytes);
      message.part = rest.first(std::min(rest.size(), StateMessage::kPartMax));
    }
    const SendResult result = s_.services.channels().send(peer, kStateStream, encode_state_message(message));
    if (result == SendResult::full) return;
    if (result != SendResult::queued || message.type == StateMessage::Type::done) break;
    answer.sent_bytes += message.part.size();
    if (answer.sent_bytes == answer.delta.size()) answer.record.clear();
  }
  answers_.erase(found);
}

}  // namespace quorumor
