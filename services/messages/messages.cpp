// The service's hooks, and the receiving side. sending.cpp has the other side.
#include "services/messages/messages.h"

#include "membership/parts/names.h"
#include "membership/spread/sender.h"
#include "services/events/events.h"
#include "services/events/forwarding.h"
#include "services/payloads/chunk_set.h"

namespace quorumor {
namespace {

constexpr Budget kLetterBudgets[] = {{"messages", budgets::always<Messages::kBudget>}};
constexpr MessageRule kLetterRules[] = {{kLetterMessage, &kLetterBudgets[0]}};

// kFrames is the budget for all datagrams of one member.
static_assert(Messages::kBudget.burst() < budgets::kFrames.burst(), "probes must still get through");

}  // namespace

constexpr ServiceDeclaration Messages::kDeclaration{.name = "messages",
                                                    .make = make_service<Messages>,
                                                    .messages = kLetterRules,
                                                    .budgets = kLetterBudgets,
                                                    .counters = kCounters,
                                                    .interface = messages_interface};

Messages::Messages(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      sender_(host.sender),
      payloads_(host.services.get<Payloads>()),
      gate_(host.services.get<Events>().gate) {
  payloads_.listen([this](const Manifest& manifest, const Payload& payload) { on_payload(manifest, payload); });
  gate_.inbox.on_message_end = [this](const NodeId& sender, EventPosition id, Inbox::Outcome outcome) {
    on_taken(sender, {id.generation, id.sequence.value}, outcome);
  };
}

bool Messages::send_letter(Member& to, Bytes letter, const Sender::Options& options) {
  Message& message = sender_.blank(kLetterMessage);
  message.payload = letter;
  return sender_.send(to, message, options);
}

MessageResult Messages::on_message(Member& sender, const Endpoint& from, const Message& message) {
  const auto letter = decode_letter(message.payload);
  if (!letter) return MessageResult::unexpected;
  if (letter->type == Letter::Type::receipt) {
    on_receipt(sender, *letter);
    return MessageResult::prove_sender;
  }
  // Only the generation in the sender's claim counts. Otherwise the thief of a key could name a future generation, and
  // block the slots after the owner's restart. This also drops an honest letter that overtakes the new claim.
  if (!sender.core || letter->id.generation != sender.core->core.at.generation) return MessageResult::taken;
  Letter receipt{Letter::Type::receipt, letter->id, letter->slot};
  const bool was_in_progress = is_in_progress(sender, *letter);
  if (letter->type != Letter::Type::knock) receipt.status = receive(sender, from, *letter);
  // The letter that starts a fetch or an offer gets its receipt when the message has a result.
  if (!was_in_progress && is_in_progress(sender, *letter)) return MessageResult::taken;
  if (letter->type == Letter::Type::large) {
    receipt.chunks = static_cast<std::uint16_t>(payloads_.fetched(letter->manifest, sender.id()));
  }
  send_letter(sender, encode_letter(receipt), Sender::bare(from));
  return MessageResult::taken;
}

bool Messages::is_in_progress(const Member& from, const Letter& letter) const {
  if (untaken_.contains({from.id(), letter.id})) return true;
  const auto fetch = fetches_.find({from.id(), letter.slot});
  return fetch != fetches_.end() && fetch->second.id == letter.id;
}

// Delivers the message, or fetches its payload, unless its slot has a result already. Returns the status for the
// receipt.
Letter::Status Messages::receive(const Member& from, const Endpoint& address, const Letter& letter) {
  if (letter.receiver != s_.generation) return Letter::Status::restarted;
  std::vector<Slot>& slots = slots_.own(from);
  if (slots.size() <= letter.slot) slots.resize(letter.slot + 1U);
  Slot& slot = slots[letter.slot];
  if (letter.id < slot.id) return Letter::Status::pending;  // a delayed copy: its sender no longer waits
  if (letter.id > slot.id) slot = {letter.id};
  if (slot.status != Letter::Status::pending || untaken_.contains({from.id(), letter.id})) return slot.status;

  const std::pair key(from.id(), letter.slot);
  const auto earlier = fetches_.extract(key);
  const bool is_repeated = earlier && earlier.mapped().id == letter.id;
  Signatory sender = is_repeated ? earlier.mapped().sender : gate_.access.rights.signatory_of(from);
  // If this node lacks a large payload, `fetch` returns null, and `on_payload` gets it later.
  Payload payload;
  if (letter.type == Letter::Type::small) {
    payload = make_payload(letter.payload);
  } else if (would_accept(from, letter.name) || letter.name == kForwardedAnswerName) {
    const Instant until = s_.now + kFetchFor;
    payload = payloads_.fetch(letter.manifest, {/*owner=*/from.id(), /*peer=*/from.id(), until});
    if (!payload) {
      fetches_[key] = {letter.id, std::string(letter.name), letter.manifest, until, std::move(sender)};
      keep_earlier(wake_at_, until);
      return Letter::Status::pending;
    }
  }
  slot.status =
      deliver(from, std::move(sender), letter.id, letter.name, payload, letter.manifest, {letter.slot, address});
  return slot.status;
}

// Predicts whether `deliver` accepts this name from this member, so that no payload is fetched in vain.
bool Messages::would_accept(const Member& from, std::string_view name) const {
  // `any_member`: the name is not refused, and needs no quorum of signers.
  return !is_own_name(name) && gate_.rules.rule_of(name) == EventRules::Rule::any_member &&
         !gate_.access.clearance_of(from).refusing(AllowKind::message, name);
}

// Offers the message to the application. `payload` is null for a large message that was not fetched because its name is
// refused.
Letter::Status Messages::deliver(const Member& from, Signatory sender, const LetterId& id, std::string_view name,
                                 const Payload& payload, const Manifest& manifest, const Untaken& reply) {
  // An answer for another pool goes to the federation service instead of the application.
  if (name == kForwardedAnswerName && gate_.forwarding != nullptr && payload) {
    gate_.forwarding->on_answer_message(payload);
    return Letter::Status::delivered;
  }
  if (is_own_name(name)) return Letter::Status::refused;  // the name is reserved for quorumor itself
  Delivery event;
  event.kind = kMessageNotice;
  event.id = from.id();
  event.name = reported_name(from);
  set_sender(event, std::move(sender));
  event.generation = id.generation;
  event.sequence = Sequence{id.number};
  event.sent_at = s_.wall_now();
  event.topic = name;
  if (bytes_of(payload).size() > limits::kEventPayload) {
    event.large = payload;
    event.manifest = manifest;
  } else {
    event.payload = to_vector(bytes_of(payload));
  }
  // A message that will be refused need not wait for room.
  if (!gate_.inbox.has_room(event) && would_accept(from, name)) return Letter::Status::pending;
  // The payload is complete, so this only extends its lease.
  if (event.large && &from != s_.self)
    payloads_.fetch(manifest, {/*owner=*/from.id(), /*peer=*/from.id(), s_.now + kKeptFor});
  if (!gate_.deliver(std::move(event))) return Letter::Status::refused;
  if (gate_.inbox.awaits_take()) {
    untaken_[{from.id(), id}] = reply;
    return Letter::Status::pending;
  }
  ++counters_["direct_messages_delivered"];
  return Letter::Status::delivered;
}

void Messages::on_taken(const NodeId& sender, const LetterId& id, Inbox::Outcome outcome) {
  const auto entry = untaken_.extract({sender, id});
  if (!entry) return;  // no handler may run for it, so it was refused at once
  const bool is_taken = outcome == Inbox::Outcome::taken;
  if (is_taken) ++counters_["direct_messages_delivered"];
  if (sender == s_.id()) {
    if (const auto own = open_.find(id); own != open_.end())
      finish(own, is_taken ? Ending::delivered : Ending::refused);
    return;
  }
  const Untaken& reply = entry.mapped();
  Member* const from = s_.table.find(sender);
  if (from == nullptr || from->state == MemberState::evicted || slots_[*from].size() <= reply.slot) return;
  Slot& slot = slots_.own(*from)[reply.slot];
  if (slot.id != id) return;  // the sender has given up, and uses the slot for a later message
  Letter receipt{Letter::Type::receipt, id, reply.slot};
  receipt.status = slot.status = is_taken ? Letter::Status::delivered : Letter::Status::refused;
  send_letter(*from, encode_letter(receipt), reply.from ? Sender::bare(*reply.from) : Sender::bare());
}

// A fetch is complete: offers each message that has waited for this payload.
void Messages::on_payload(const Manifest& manifest, const Payload& payload) {
  std::erase_if(fetches_, [&](const auto& entry) {
    const auto& [sender_id, slot] = entry.first;
    const Fetch& fetch = entry.second;
    // The payload must have come from this sender. Otherwise a receipt would tell it that another member has sent the
    // same bytes to this node.
    if (fetch.manifest != manifest || payloads_.fetched(manifest, sender_id) < chunk_count(manifest.size)) return false;
    Member* const from = s_.table.find(sender_id);
    if (from == nullptr || from->state == MemberState::evicted || slots_[*from].size() <= slot) return true;
    Letter receipt{Letter::Type::receipt, fetch.id, slot};
    receipt.status = deliver(*from, fetch.sender, fetch.id, fetch.name, payload, manifest, {.slot = slot});
    slots_.own(*from)[slot] = {fetch.id, receipt.status};
    if (!untaken_.contains({sender_id, fetch.id})) send_letter(*from, encode_letter(receipt), Sender::bare());
    return true;
  });
}

void Messages::on_timer() {
  if (!wake_at_ || s_.now < *wake_at_) return;
  wake_at_.reset();
  std::erase_if(fetches_, [this](const auto& entry) { return entry.second.until <= s_.now; });
  for (const auto& [key, fetch] : fetches_) keep_earlier(wake_at_, fetch.until);
  for (auto it = open_.begin(); it != open_.end();) {
    const auto result = advance(it->first, it->second);
    it = result ? finish(it, *result) : std::next(it);
  }
}

// Fails all open messages once they cannot end otherwise. A node that has stopped sending (`silent`) runs no timers,
// and members close their channels to a node once its claim says that it leaves.
void Messages::on_call_end() {
  if (open_.empty() || (!s_.silent && !s_.self->core->core.leaving)) return;
  if (!s_.silent) {
    counters_["direct_messages_abandoned"] += open_.size();
    s_.event(Event::Kind::undeliverable, *s_.self,
             "this node leaves with " + std::to_string(open_.size()) +
                 " messages that their receivers have not acknowledged; raise leave_linger");
  }
  while (!open_.empty()) finish(open_.begin(), Ending::timed_out);
}

}  // namespace quorumor
