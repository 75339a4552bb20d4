// The sending side of direct messages. messages.h has the rules.
#include "base/backoff.h"
#include "membership/parts/names.h"
#include "membership/parts/routing/paths.h"
#include "services/events/commands.h"
#include "services/events/forwarding.h"
#include "services/messages/messages.h"
#include "services/payloads/content.h"
#include "wire/event_names.h"

namespace quorumor {
namespace {

bool has_ended(const Member& member) noexcept {
  return !member.core || member.state == MemberState::dead || member.state == MemberState::left ||
         member.state == MemberState::evicted;
}

Fallible<void> check_direct_message(const DirectMessage& message) {
  static_assert(limits::kLargePayload == 16U << 20 && Messages::kTimeoutMax == 1h, "the messages below say so");
  if (!is_event_name(message.name)) return misuse(std::string("a message's name must be ") + kEventNameRule);
  BOOST_OUTCOME_TRYV(check_application_name(message.name));
  if (const std::size_t size = bytes_of(message.payload).size(); size > limits::kLargePayload) {
    return misuse("the payload has " + std::to_string(size) + " bytes, and a message carries 16 MiB at most; split it");
  }
  if (message.timeout() < 1ms || message.timeout() > Messages::kTimeoutMax) {
    return misuse("a message's timeout must be between 1ms and 1h");
  }
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (message.member.empty() || !std::ranges::all_of(message.member, is_visible)) {
    return misuse("the receiver must be a member's name or id; see `quorumor members`");
  }
  return success();
}

}  // namespace

Fallible<void> Messages::send(const DirectMessage& message, Ticket ticket) {
  BOOST_OUTCOME_TRYV(check_direct_message(message));
  if (s_.leaving || s_.silent) return to_failure(BroadcastError::ending);
  if (!s_.joined) return to_failure(BroadcastError::not_joined);
  BOOST_OUTCOME_TRY(Member* const to, find_receiver(message.member));
  const Caller caller{ticket, message.member};
  return to == s_.self ? send_to_self(message, caller) : open_message(*to, message, caller);
}

// Offers the message at once, without a letter or a slot. It is open until the application takes it.
Fallible<void> Messages::send_to_self(const DirectMessage& message, const Caller& caller) {
  BOOST_OUTCOME_TRYV(check_open_limit());
  const Member& self = *s_.self;
  Manifest manifest;
  if (bytes_of(message.payload).size() > limits::kEventPayload) {
    // Clients of the API read a large payload from the payload service. If that has no room, the message is delivered
    // anyway.
    const auto kept = payloads_.publish(message.payload, {/*owner=*/s_.id(), /*peer=*/s_.id(), s_.now + kKeptFor});
    manifest = kept ? *kept : PayloadContent(message.payload).manifest();
  }
  const LetterId id{s_.generation, next_number_++};
  const auto status =
      deliver(self, gate_.access.rights.signatory_of(self), id, message.name, message.payload, manifest, {});
  const bool is_offered = untaken_.contains({s_.id(), id});
  if (status == Letter::Status::pending && !is_offered) {
    return fail(ErrorCode::busy, "this node's own queue of messages is full; wait until some have been handled");
  }
  ++counters_["direct_messages_sent"];
  if (is_offered) {
    const Instant expires_at = s_.now + message.timeout();
    open_.emplace(id, OpenMessage{.caller = caller, .to = s_.id(), .expires_at = expires_at, .send_at = expires_at});
    keep_earlier(wake_at_, expires_at);
  } else {
    report(caller, status == Letter::Status::delivered ? Ending::delivered : Ending::refused);
  }
  return success();
}

Fallible<void> Messages::check_open_limit() const {
  if (open_.size() < kOpenMax) return success();
  return fail(ErrorCode::busy,
              std::to_string(kOpenMax) + " messages of this node are open; wait until some have ended");
}

bool Messages::send_forwarded_answer(const NodeId& to, const Payload& payload, std::chrono::milliseconds timeout) {
  Member* const member = s_.table.find(to);
  if (member == nullptr || has_ended(*member)) return true;  // nobody waits for it
  return open_message(*member, {/*member=*/"", std::string(kForwardedAnswerName), payload, timeout},
                      /*caller=*/std::nullopt)
      .has_value();
}

Fallible<Member*> Messages::find_receiver(const std::string& name) {
  const Member* const meant = find_by_name_or_id(s_, name);
  if (meant == nullptr) return not_found("there is no member '" + name + "'; see `quorumor members`");
  // Only in a cluster with a shared secret can several members hold one name.
  if (name != to_hex(meant->id()) && shares_name(s_, *meant)) {
    return not_found("several members are named '" + name +
                     "'; give the id of one, from `quorumor members --detailed`");
  }
  Member* const found = s_.table.find(meant->id());
  if (found == s_.self) return found;
  if (has_ended(*found))
    return fail(ErrorCode::unavailable, name + " is not running as a member; see `quorumor why " + name + "`");
  return found;
}

Fallible<void> Messages::open_message(Member& to, const DirectMessage& message, std::optional<Caller> caller) {
  if (outboxes_[to].used_slots.all()) {
    return fail(ErrorCode::busy,
                std::to_string(kSlots) + " messages to " + message.member + " are open; wait until some have ended");
  }
  BOOST_OUTCOME_TRYV(check_open_limit());
  OpenMessage open{std::move(caller), to.id(), to.core->core.at.generation};
  Letter letter{.receiver = open.generation, .name = message.name};
  if (bytes_of(message.payload).size() <= limits::kEventPayload) {
    letter.payload = bytes_of(message.payload);
  } else {
    // The payload lease has no end, because `finish` releases it.
    open.manifest = payloads_.publish(message.payload, {/*owner=*/s_.id(), /*peer=*/to.id(), Instant::max()});
    if (!open.manifest) return to_failure(BroadcastError::payloads_full);
    letter.type = Letter::Type::large;
    letter.manifest = *open.manifest;
  }
  auto& used = outboxes_.own(to).used_slots;
  while (used[open.slot]) ++open.slot;
  used.set(open.slot);
  letter.id = {s_.generation, next_number_++};
  letter.slot = open.slot;
  open.letter = encode_letter(letter);
  open.timeout = message.timeout();
  open.expires_at = s_.now + open.timeout;
  open.send_at = s_.now;
  if (open.caller) ++counters_["direct_messages_sent"];
  const auto at = open_.emplace(letter.id, std::move(open)).first;
  if (const auto result = advance(at->first, at->second)) finish(at, *result);
  return success();
}

// Does what is due, and plans the next call. Returns the result if the message has ended.
std::optional<Messages::Ending> Messages::advance(const LetterId& id, OpenMessage& message) {
  if (s_.now >= std::min(message.send_at, message.expires_at)) {
    if (message.to == s_.id()) return Ending::not_taken;
    Member* const to = s_.table.find(message.to);
    if (to == nullptr || has_ended(*to) || to->core->core.at.generation != message.generation) {
      return Ending::receiver_gone;
    }
    if (message.letter.empty()) return Ending::sender_reset;
    if (s_.now >= message.expires_at) return message.is_pending ? Ending::not_taken : Ending::timed_out;
    if (id.generation == s_.generation) {
      transmit(*to, id, message);
    } else {  // the receiver would drop a repetition, but it may still fetch and acknowledge
      message.letter.clear();
      message.send_at = s_.now + (message.manifest ? kFetchFor : kRepeatPause);
    }
  }
  keep_earlier(wake_at_, std::min(message.send_at, message.expires_at));
  return std::nullopt;
}

// A receiver may forget this node at the change of term, and would then deliver a repetition again.
void Messages::on_term(const Succession& /*succession*/) {
  for (auto& entry : open_) entry.second.letter.clear();
}

// Sends the letter if the rate limits allow it, and sets the time of the next attempt.
void Messages::transmit(Member& to, const LetterId& id, OpenMessage& message) {
  const Sender::Options options = Sender::bare(SendPriority::bulk);
  message.send_at = sender_.pacer().ready_at(to, kLetterMessage, options.priority);
  if (message.send_at > s_.now) return;
  // The first repeat is no sign of a loss: the path may be long, and the letter that starts a fetch gets no receipt.
  if (!message.unanswered_since) message.unanswered_since = s_.now;
  if (s_.now >= *message.unanswered_since + s_.config.probe_timeout / 2) sender_.change_relay(to);
  const auto path = path_to(s_, to);
  const bool is_path_validated = path && is_validated(s_, to, *path);
  Outbox& outbox = outboxes_.own(to);
  if (!is_path_validated && !outbox.knocks.take(s_.now, kKnockRate)) {
    message.send_at = s_.now + kRepeatPause;
    return;
  }
  constexpr Backoff::Range kPauses{kRepeatPause, kRepeatPauseMax};
  const Duration pause = message.backoff.pause(kPauses);
  // After two repetitions this node dials too (a payload knock). The receiver's own dial fails while attackers occupy
  // this node's accepted connections, or the receiver's dialled ones.
  if (message.manifest && pause > 2 * kRepeatPause) payloads_.knock(*message.manifest, to);
  // Receipts report progress, so several must fit in one timeout.
  message.send_at = s_.now + std::min(pause, std::max(message.timeout / 4, kRepeatPause / 4));
  if (send_letter(to, message.letter, options) || is_path_validated) {
    message.backoff.grow(kPauses);
    return;
  }
  // The letter may have been too long for an address that is not validated.
  message.knocked_at = s_.now;
  send_letter(to, encode_letter({Letter::Type::knock, id, message.slot}), options);
}

void Messages::on_receipt(const Member& from, const Letter& receipt) {
  const auto found = open_.find(receipt.id);
  if (found == open_.end() || found->second.to != from.id()) return;
  OpenMessage& message = found->second;
  message.unanswered_since.reset();
  if (message.manifest && receipt.status == Letter::Status::delivered) restart_large_timeouts(message.to);
  switch (receipt.status) {
    case Letter::Status::delivered: finish(found, Ending::delivered); return;
    case Letter::Status::refused: finish(found, Ending::refused); return;
    case Letter::Status::restarted: finish(found, Ending::receiver_gone); return;
    case Letter::Status::pending: break;
  }
  if (!message.knocked_at) {
    message.is_pending = !message.manifest || receipt.chunks == chunk_count(message.manifest->size);
  }
  if (const auto knocked_at = std::exchange(message.knocked_at, std::nullopt)) {
    // The knock has measured one round trip, and validating the address takes another. The letter is repeated after
    // twice that time, with a margin for very short round trips.
    message.send_at = std::min(message.send_at, s_.now + 2 * (s_.now - *knocked_at) + 5ms);
    keep_earlier(wake_at_, message.send_at);
  }
  if (message.manifest && receipt.chunks > message.chunks_fetched &&
      receipt.chunks <= chunk_count(message.manifest->size)) {
    message.chunks_fetched = receipt.chunks;
    restart_large_timeouts(message.to);
  }
}

// Large messages to one member may wait for each other, so the progress of one counts for all.
void Messages::restart_large_timeouts(const NodeId& to) {
  for (auto& [id, message] : open_) {
    if (message.manifest && message.to == to) message.expires_at = s_.now + message.timeout;
  }
}

Messages::OpenMap::iterator Messages::finish(OpenMap::iterator message, Ending result) {
  const OpenMessage ended = std::move(message->second);
  const auto next = open_.erase(message);
  if (const Member* const to = s_.table.find(ended.to)) outboxes_.own(*to).used_slots.reset(ended.slot);
  const auto shares_lease = [&](const auto& other) {
    return other.second.manifest == ended.manifest && other.second.to == ended.to;
  };
  if (ended.manifest && std::ranges::none_of(open_, shares_lease)) payloads_.release(ended.manifest->root, ended.to);
  if (ended.caller) report(*ended.caller, result);
  return next;
}

void Messages::report(const Caller& caller, Ending result) {
  if (result == Ending::delivered) return s_.out.push(OperationNews{caller.ticket, NoResult{}});
  ++counters_["direct_messages_failed"];
  ErrorCode code = ErrorCode::interrupted;
  std::string why = " has stopped or restarted before it acknowledged the message, and may or may not have got it";
  if (result == Ending::refused) {
    code = ErrorCode::refused;
    why =
        " refuses this message; this node needs the role ops, or [[allow]] rules and [events] settings there that "
        "admit it";
  }
  if (result == Ending::sender_reset) {
    why =
        " did not acknowledge the message before this node began a new generation or term, and may or may not have got "
        "it";
  }
  if (result == Ending::timed_out) {
    code = ErrorCode::timed_out;
    why = " has not acknowledged the message in time, and may or may not have it; check with `quorumor why " +
          caller.member + " --dir NODEDIR`, or allow more time";
  }
  if (result == Ending::not_taken) {
    code = ErrorCode::timed_out;
    why =
        " has not acknowledged the message in time, and may or may not handle it; its program is not receiving, or its "
        "queue or disk is full; check that member, or allow more time";
  }
  s_.out.push(OperationNews{.ticket = caller.ticket, .failure = fail(code, caller.member + why)});
}

}  // namespace quorumor
