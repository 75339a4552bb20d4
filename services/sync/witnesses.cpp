#include "services/sync/witnesses.h"

#include "membership/parts/peers/sampler.h"
#include "membership/spread/sender.h"
#include "membership/streams/handshake.h"
#include "services/keys/epoch_rules.h"
#include "services/keys/grafts.h"
#include "services/keys/provisional.h"
#include "services/sync/newer_chain.h"
#include "services/sync/ring_exchange.h"
#include "services/sync/sessions.h"

#include <algorithm>

namespace quorumor {
namespace {

// An asker can start a poll with each sync, so this serves six askers at once even if all polls reach the same member.
constexpr Rate kTestimoniesRate{4, 1s, 32};
constexpr Budget kWitnessBudgets[] = {{"testimonies", budgets::always<kTestimoniesRate>}};
constexpr MessageRule kWitnessMessages[] = {{kTestimonyRequestMessage, &kWitnessBudgets[0]},
                                            {kTestimonyMessage, &kWitnessBudgets[0]}};

}  // namespace

constexpr ServiceDeclaration Witnesses::kDeclaration{.name = "witnesses",
                                                     .make = make_service<Witnesses>,
                                                     .messages = kWitnessMessages,
                                                     .budgets = kWitnessBudgets,
                                                     .interface = newer_chain_interface};

bool Witnesses::can_dial(const Member& member) const {
  if (!endpoint_of(s_, member)) return false;
  if (!has_relays(member) || !reach_of(member).is_hidden) return true;
  const auto is_usable = [this](const NodeId& relay) { return relay == s_.id() || recent_.contains(relay); };
  return recent_.is_full() || recent_.contains(member.id()) || std::ranges::any_of(reach_of(member).relays, is_usable);
}

// --- the asker ---

void Witnesses::append_request(const Digest& announcement, ByteVector& out) {
  if (!nonce()) {
    nonce_ = OwnNonce{.drawn_at = s_.now};
    s_.public_rng.fill(nonce_->value);
  }
  auto& requested = nonce_->announcements;
  std::erase(requested, announcement);
  if (requested.size() == Grafts::kCandidatesMax) requested.erase(requested.begin());
  requested.push_back(announcement);
  const EncodedTestimonyRequest record = encode_testimony_request({s_.id(), nonce_->value, announcement});
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors.push_back({kTestimonyRequestRecord, record, {}});
  append_stream_message(message, out);
}

void Witnesses::on_testimony_record(Bytes record) {
  const auto testimony = decode_testimony(record);
  if (!testimony || testimony->request.asker != s_.id() || testimony->request.nonce != nonce()) return;
  if (std::ranges::count(nonce_->announcements, testimony->request.announcement) == 0) return;
  const Member* const witness = s_.table.find(testimony->witness);
  if (witness == nullptr || witness == s_.self) return;
  if (witness->state == MemberState::left || witness->state == MemberState::evicted) return;
  const Credential credential = witness->credential->whole();
  if (credential_refusal(s_, credential)) return;
  ++s_.counters.signature_checks;
  if (testimony->is_signed_by(credential.identity, s_.cluster))
    accept_testimony(s_.services.get<Sessions>().state(), *testimony, nonce_->drawn_at);
}

// --- the intermediary ---

void Witnesses::on_request_record(const NodeId& asker, Bytes record) {
  const auto request = decode_testimony_request(record);
  if (!request || request->asker != asker || s_.table.find(asker) == nullptr) return;
  const Keyring::Entry* const entry = find_held(request->announcement);
  if (entry == nullptr) return;
  std::erase_if(polls_, [this](const auto& other) { return s_.now >= other.second.began + kRequestLifetime; });
  Poll& poll = polls_[asker] = Poll{*request, s_.now};
  const auto may_testify = [&](const Member& m) {
    return is_peer(s_, m) && !m.is_failed() && m.id() != asker && s_.contacts[m].stated.epoch >= entry->epoch();
  };
  for (Member* const member : s_.sampler.draw(s_.table.all(), kPolledMax, may_testify)) {
    if (send(*member, kTestimonyRequestMessage, record)) poll.awaited.push_back(member->id());
  }
}

void Witnesses::collect(const Testimony& testimony) {
  const auto found = polls_.find(testimony.request.asker);
  if (found == polls_.end() || found->second.request != testimony.request) return;
  Poll& poll = found->second;
  const auto awaited = std::find(poll.awaited.begin(), poll.awaited.end(), testimony.witness);
  if (awaited == poll.awaited.end()) return;
  poll.awaited.erase(awaited);
  poll.testimonies.push_back(encode_testimony(testimony));
}

void Witnesses::append_testimonies(const NodeId& asker, ByteVector& out) {
  const auto found = polls_.find(asker);
  if (found == polls_.end() || found->second.testimonies.empty()) return;
  StreamMessage message;
  message.kind = StreamKind::rumors;
  for (const EncodedTestimony& record : found->second.testimonies)
    message.rumors.push_back({kTestimonyRecord, record, {}});
  append_stream_message(message, out);
  polls_.erase(found);
}

// --- the witness ---

// nullptr unless this node would show that epoch's key in a sync.
const Keyring::Entry* Witnesses::find_held(const Digest& announcement) const {
  for (const Keyring::Entry& entry : s_.ring.entries()) {
    if (!entry.has_key()) continue;
    if (!holds_revocations(s_.verdicts, entry.announcement.announcement)) break;
    if (entry.announcement.digest() == announcement) return &entry;
  }
  return nullptr;
}

void Witnesses::testify(Member& intermediary, const TestimonyRequest& request) {
  if (find_held(request.announcement) == nullptr) return;
  const bool is_provisional = !s_.services.get<Sessions>().state().provisional.is_witness(s_.now);
  Testimony testimony{request, s_.id(), is_provisional};
  testimony.sign(s_.identity, s_.cluster);
  send(intermediary, kTestimonyMessage, encode_testimony(testimony));
}

// --- datagrams ---

MessageResult Witnesses::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  if (message.kind == kTestimonyRequestMessage) {
    const auto request = decode_testimony_request(message.payload);
    if (!request) return MessageResult::unexpected;
    testify(sender, *request);
    return MessageResult::taken;
  }
  const auto testimony = decode_testimony(message.payload);
  if (!testimony || testimony->witness != sender.id()) return MessageResult::unexpected;
  collect(*testimony);
  return MessageResult::taken;
}

bool Witnesses::send(Member& to, MessageKind kind, Bytes payload) {
  Message& message = sender_.blank(kind);
  message.payload = payload;
  return sender_.send(to, message, Sender::bare());
}

}  // namespace quorumor
