#include "services/views/view_outbox.h"

#include "crypto/primitives/hash.h"
#include "membership/load/waits.h"
#include "membership/parts/routing/paths.h"
#include "membership/spread/sender.h"
#include "services/views/view_roles.h"

#include <algorithm>

namespace quorumor {
namespace {

// Between introductions to a member without a proven address, which may not know this node yet.
constexpr Duration kViewIntroductionPause = 10s;
constexpr Duration kRelayedRepeatPauseMax = 2s;

// A check without a reply counts towards its member's removal, so it is not paced. The replies to a backlog of checks
// must leave room for votes.
SendPriority priority_of_view_message(const ViewMessage& message) {
  if (std::holds_alternative<ViewMessage::Check>(message.body)) return SendPriority::probe;
  if (std::holds_alternative<ViewMessage::Reply>(message.body)) return SendPriority::reply;
  return message.kind() == kViewPartMessage ? SendPriority::low : SendPriority::normal;
}

bool has_limited_repeats(const ViewMessage& message) {
  return !std::holds_alternative<ViewMessage::Reply>(message.body) &&
         !std::holds_alternative<ViewMessage::Request>(message.body);
}

// A few relays carry the votes between all pairs of hidden voters. One repeat is about 1 KB for each pair, which takes
// 1 ms of a relay's default bandwidth.
Duration relayed_repeat_pause(std::size_t voters) {
  return std::min<Duration>(1ms * static_cast<Duration::rep>(voters * voters), kRelayedRepeatPauseMax);
}

}  // namespace

void ViewOutbox::send(std::span<const NodeId> to, const ViewMessage::Body& body) {
  enqueue(to, {view_ ? view_->number : ViewNumber{}, body});
}

void ViewOutbox::enqueue(std::span<const NodeId> to, const ViewMessage& message) {
  const auto bytes = std::make_shared<const ByteVector>(encode_view_message(message));
  for (const NodeId& id : to) {
    if (id == s_.id() || queue_.size() >= kQueuedMax || (filter_ && !filter_(id, message))) continue;
    queue_.push_back({id, message.kind(), bytes, priority_of_view_message(message), has_limited_repeats(message)});
  }
}

void ViewOutbox::send_to_voters(const ViewMessage::Body& body) {
  std::vector<NodeId> ids;
  ids.reserve(view_->voters.size());
  for (const ViewVoter& voter : view_->voters) ids.push_back(voter.id);
  send(ids, body);
}

void ViewOutbox::send_unfiltered(const NodeId& to, const ViewMessage& message) {
  queue_.push_back(
      {to, message.kind(), std::make_shared<const ByteVector>(encode_view_message(message)), std::nullopt});
}

bool ViewOutbox::claims_to_go() const noexcept { return s_.self->core->core.leaving || has_retired(*s_.self); }

void ViewOutbox::on_belief(const Member& member, const Belief& belief) {
  const Coordinate& own = s_.self->core->core.at;
  const bool holds_own = belief.generation == own.generation && belief.incarnation == own.incarnation;
  if (claims_to_go()) claims_held_.own(member) = holds_own ? own : Coordinate{};
}

void ViewOutbox::flush() {
  flushed_at_ = s_.now;
  for (std::size_t sent = 0; sent < kBatch && !queue_.empty() && s_.out.room(); ++sent) {
    transmit(queue_.front());
    queue_.pop_front();
  }
}

void ViewOutbox::transmit(const Queued& queued) {
  Member* const to = s_.table.find(queued.to);
  if (to == nullptr || to == s_.self) return;
  Duration pause = s_.services.get<Waits>().between_view_repeats();
  const bool may_be_relayed =
      (has_relays(*to) || has_relays(*s_.self)) && s_.contacts[*to].answers != AnswerPath::direct;
  // Checks and parts are exempt from this pause, because their tries are counted.
  if (may_be_relayed && view_ && queued.priority == SendPriority::normal) {
    pause = std::max(pause, relayed_repeat_pause(view_->voters.size()));
  }
  if (sent_at_.size() == kCopiesMax) sent_at_.clear();
  std::optional<Copy> copy;
  if (pause > Duration::zero() && queued.is_limited) copy.emplace(queued.to, siphash({}, *queued.bytes));
  const auto earlier = copy ? sent_at_.find(*copy) : sent_at_.end();
  if (earlier != sent_at_.end() && s_.now < earlier->second + pause) return;
  Message& message = sender_.blank(queued.kind);
  message.payload = *queued.bytes;
  Sender::Options options = Sender::bare(queued.priority.value_or(SendPriority::normal));
  options.is_paced = queued.priority.has_value();
  const Contact& contact = s_.contacts[*to];
  options.introduce =
      !contact.proven && (!contact.introduced_at || s_.now >= *contact.introduced_at + kViewIntroductionPause);
  // Voters need the signed leave sooner than gossip brings it. It triples a message's size, so it is sent only until
  // the member holds it. A named voter's checks always have it, because its body says whether it keeps its vote.
  const bool needs_body = view_ && view_->voting == Voting::named && queued.priority == SendPriority::probe;
  options.with_own_core = claims_to_go() && (needs_body || claims_held_[*to] != s_.self->core->core.at);
  if (!sender_.send(*to, message, options)) return;
  counters_["view_bytes_out"] += queued.bytes->size();
  if (copy) sent_at_[*copy] = s_.now;
}

std::optional<Instant> ViewOutbox::next_deadline() const {
  return queue_.empty() ? std::nullopt : std::optional(flushed_at_ + 1ms);
}

}  // namespace quorumor
