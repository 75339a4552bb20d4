#include "services/state/state_handover.h"

#include "membership/streams/channels.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void StateHandover::on_held(const Member& holder, const StateRank& rank) {
  if (peers_[holder].held_tag != rank.tag_low) peers_.own(holder).held_tag = rank.tag_low;
}

void StateHandover::on_answer(const Member& holder, const StateRank& rank) {
  on_held(holder, rank);
  if (rank.tag_low == offered_tag_) confirmations_.on_confirmed(holder.id());
}

void StateHandover::on_lost(const Member& member) { on_held(member, /*rank=*/{}); }

void StateHandover::offer(const Member& peer) {
  if (store_.find(s_.id()) == nullptr) return;  // the first change is still being written
  const StateRank newest = store_.rank(s_.id());
  if (std::exchange(offered_tag_, newest.tag_low) != newest.tag_low) confirmations_.on_change();
  // With a rank of zero, the answer has any head that the peer holds. `after` tells the peer the newest version.
  const auto sent = requests_.send(peer, /*buckets=*/{}, {StateHolding{s_.id(), {}, newest.version}});
  if (s_.leaving && sent == StateRequests::Sent::yes) confirmations_.on_asked(peer, s_.now);
}

bool StateHandover::is_offer(const Member& peer, const StateRequest& request) noexcept {
  return request.buckets.none() && request.holdings.size() == 1 && request.holdings[0].owner == peer.id();
}

void StateHandover::on_request(const Member& peer, const StateRequest& request) {
  if (!is_offer(peer, request) || !peer.core) return;
  const StateRank held = store_.rank(peer.id());
  if (held.generation == peer.core->core.at.generation && held.version >= request.holdings[0].after) return;
  if (!peers_[peer].offers.allows(s_.now, kOffers)) return;
  if (requests_.send(peer, /*buckets=*/{}, {store_.holding(peer.id())}) != StateRequests::Sent::yes) return;
  peers_.own(peer).offers.take(s_.now, kOffers);
  ++counters_["state_pulls"];
}

bool StateHandover::is_inbound_full() const {
  const Channels& channels = s_.services.channels();
  // This is the share of connections that Channels accepts from other members.
  const std::size_t inbound_max = std::max<std::size_t>(1, s_.config.streams_max / 4);
  const auto has_dialled = [&channels](const Member* member) {
    const Connection* const connection = channels.connection_to(member->id());
    return connection != nullptr && connection->is_inbound();
  };
  return channels.size() >= inbound_max &&
         std::cmp_greater_equal(std::ranges::count_if(s_.table.all(), has_dialled), inbound_max);
}

void StateHandover::on_probe_acked(const Member& member) {
  if (!holds_newest(member) && is_inbound_full()) offer(member);
}

// A node that is alone has nobody to wait for, and its state is on its disk.
bool StateHandover::is_unconfirmed() const noexcept {
  // A state with only the results of health checks needs no handover, because they end with the leave.
  if (own_.has_checks() && own_.accepted().last() == 0) return false;
  const bool is_unsigned = own_.needs_head() || own_.accepted().last() != own_.image().last();
  if (!is_unsigned && store_.find(s_.id()) == nullptr) return false;
  const bool has_offered_newest = !is_unsigned && offered_tag_ == store_.rank(s_.id()).tag_low;
  // `count` includes only the confirmations of members that still run and have announced no leave.
  if (has_offered_newest && confirmations_.count(s_.table) > 0) return false;
  const auto is_other = [this](const Member* member) { return member != s_.self && member->is_live(); };
  return std::ranges::any_of(s_.table.all(), is_other);
}

void StateHandover::report() {
  if (!is_unconfirmed()) return;
  // When all members stop together, none confirms again what it already holds.
  const auto has_held = [this](const Member* m) { return holds_newest(*m); };
  const bool is_signed = !own_.needs_head() && own_.accepted().last() == own_.image().last();
  if (is_signed && std::ranges::any_of(s_.table.all(), has_held)) return;
  ++counters_["state_not_handed_over"];
  s_.event(Event::Kind::undeliverable, *s_.self,
           "this node leaves with a state that no staying member has confirmed; start it again to publish that state");
}

}  // namespace quorumor
