#include "membership/detect/relayer.h"

#include <algorithm>

namespace quorumor {

namespace {

bool is_accused(const Member& target) noexcept {
  return target.state != MemberState::alive || !target.evidence().witnesses().empty();
}

}  // namespace

bool Relayer::forward(Member& asker, const Endpoint& from, const Message& message) {
  Member* target = s_.table.find(message.peer);
  // What a target sends back to an asker is the answer that was asked for.
  const bool answers = target != nullptr && is_awaited(target->id(), asker.id());
  // A member that was paused answers its whole backlog. Those late answers must not make it a flooder.
  const bool is_late = !answers && message.sequence == Sequence{};
  if (is_late && s_.quotas.is_nearly_used(s_.now, asker, Channel::relays)) return false;
  if (!answers && !serves(asker, target)) return false;
  const bool carried = target != nullptr && carry(asker, *target, message, answers);
  const bool promised = carried && note_forward(asker, *target, message.sequence);
  if (!promised && message.sequence != Sequence{}) decline(asker, from, message.sequence);
  return carried;
}

bool Relayer::serves(const Member& asker, const Member* target) {
  if (!s_.quotas.take(s_.now, asker, Channel::relays)) return false;
  return !s_.quotas.floods(s_.now, asker) || (target != nullptr && is_accused(*target));
}

bool Relayer::carry(const Member& asker, Member& target, const Message& message, bool answers) {
  if (&target == s_.self || &target == &asker || !s_.contacts[target].proven || s_.leaving) return false;
  if (!answers && !budget_.take(s_.now, asker, target, is_accused(target))) return false;
  Message& relayed = sender_.blank(MessageKind::relayed);
  relayed.peer = asker.id();
  relayed.sealed = message.sealed;
  return sender_.send(target, relayed, {});
}

bool Relayer::is_awaited(const NodeId& asker, const NodeId& target) const noexcept {
  return std::any_of(awaited_.begin(), awaited_.end(),
                     [&](const Awaited& a) { return a.asker == asker && a.target == target; });
}

bool Relayer::note_forward(const Member& asker, const Member& target, Sequence sequence) {
  std::erase_if(awaited_, [&](const Awaited& a) { return a.asker == target.id() && a.target == asker.id(); });
  if (sequence == Sequence{}) return true;
  if (awaited_.size() >= kAwaitedMost) return false;
  awaited_.push_back({s_.now + s_.config.probe_timeout * 4 / 5, asker.id(), target.id(), sequence});
  return true;
}

void Relayer::decline(Member& asker, const Endpoint& to, Sequence sequence) {
  if (!sender_.send(asker, sender_.blank(MessageKind::nack, sequence), Sender::bare(to))) return;
  ++s_.counters.nacks_sent;
  ++s_.counters.relays_declined;
}

void Relayer::on_timer() {
  while (!awaited_.empty() && awaited_.front().nack_at <= s_.now) {
    const Awaited due = awaited_.front();
    awaited_.erase(awaited_.begin());
    Member* asker = s_.table.find(due.asker);
    if (asker == nullptr || !s_.contacts[*asker].proven) continue;
    if (sender_.send(*asker, sender_.blank(MessageKind::nack, due.sequence), {})) ++s_.counters.nacks_sent;
  }
}

std::optional<Instant> Relayer::next_deadline() const {
  if (awaited_.empty()) return std::nullopt;
  return awaited_.front().nack_at;
}

bool Relayer::accept(Member& relay, const Endpoint& relay_from, const Message& message) {
  Member* sender = s_.table.find(message.peer);
  if (sender == nullptr || sender == s_.self || sender->state == MemberState::evicted) return false;
  const auto opened = frames_.open(parse_head(message.sealed), message.sealed, plain_);
  if (!opened || opened.value().sender != sender || !decode_message(opened.value().plain, inner_)) return false;
  // It is from its sender, whoever carried it; only where it came from says nothing about the sender's endpoint.
  const Sender::Answering answering(sender_, *sender, opened.value().under);
  const WayBack::Answer answer = frames_.take(opened.value(), inner_, std::nullopt);
  if (inner_.kind == MessageKind::ack) {
    probes_.on_ack(*sender, inner_.sequence, false);
    return true;
  }
  if (inner_.kind != MessageKind::ping) return inner_.is_unknown;
  const Bytes ack = sender_.seal_bare(*sender, sender_.blank(MessageKind::ack, inner_.sequence), sealed_,
                                      answer != WayBack::Answer::nothing);
  if (ack.empty()) return false;
  Message& back = sender_.blank(MessageKind::relay);
  back.peer = sender->id();
  back.sealed = ack;
  Sender::Options options;
  options.to = relay_from;
  return sender_.send(relay, back, options);
}

}  // namespace quorumor
