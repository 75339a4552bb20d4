#include "services/succession/term_exchange.h"

#include "services/succession/root_endorsements.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr std::size_t kBodyPartBytes = limits::kStreamMessage / 2;

}  // namespace

TermExchange::TermExchange(const Needs& needs, Connections& connections, Listener listener)
    : s_(needs), connections_(connections), listener_(std::move(listener)) {
  connections.add_user(*this);
  connections.set_term_exchange(*this);  // this user may be allowed to run while the node is silent
}

std::size_t TermExchange::count(bool inbound) const noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(exchanges_, [inbound](const auto& entry) {
    return entry.second.outcome.dialed.has_value() != inbound;
  }));
}

bool TermExchange::dial(const Endpoint& to, bool is_seed) {
  const auto is_same = [&to](const auto& entry) { return entry.second.outcome.dialed == to; };
  if (!to.is_ip() || count(/*inbound=*/false) >= (is_seed ? 2 : 1) * kPerDirectionMax ||
      std::ranges::any_of(exchanges_, is_same))
    return false;
  Connection* const connection = connections_.dial(to, *this, /*may_tunnel=*/false);
  if (connection == nullptr) return false;
  connection->has_no_hellos = true;
  exchanges_[connection->id] = {connection, {.dialed = to}};
  return true;
}

// The oldest connection gives way, unless it carries the body to a listed key.
bool TermExchange::make_inbound_room() {
  if (count(/*inbound=*/true) < kPerDirectionMax) return true;
  const auto oldest = std::ranges::find_if(exchanges_, [](const auto& entry) {
    return !entry.second.outcome.dialed && !entry.second.given && !entry.second.outcome.has_taken;
  });
  if (oldest == exchanges_.end()) return false;
  connections_.close(*oldest->second.connection);
  return true;
}

void TermExchange::greet(Connection& connection) {
  // The proof covers this side's role and the TLS exporter, so it cannot be reflected or used on another connection.
  const auto proven = session_proof_content(connection.is_inbound(), connection.exporter);
  const ByteVector greeting =
      encode_term_greeting({.term = s_.authorities.term_id(),
                            .has_order = terms_.present() != nullptr,
                            .has_key = s_.ring.newest_with_key() != nullptr,
                            .id = s_.id(),
                            .identity = s_.identity.public_key(),
                            .proof = s_.identity.sign(SignDomain::session, s_.cluster, proven)});
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors.push_back({kGreetingRecord, greeting, {}});
  append_first_frame(message, s_.cluster, connection.is_inbound(), connection.exporter,
                     exchanges_.at(connection.id).unsent);
}

void TermExchange::on_connected(Connection& connection) {
  greet(connection);
  on_drained(connection);
}

bool TermExchange::on_petition(Connection& connection, std::span<const Rumor> records) {
  if (records.size() != 1 || records.front().kind != kGreetingRecord) return false;
  const auto peer = decode_term_greeting(records.front().record);
  if (!peer) return false;
  const auto proven = session_proof_content(!connection.is_inbound(), connection.exporter);
  if (!verify(peer->identity, SignDomain::session, s_.cluster, proven, peer->proof)) return false;
  if (connection.is_inbound() && (peer->id == s_.id() || !make_inbound_room())) {
    connections_.refuse(connection, Refusal::busy);
    return true;
  }
  Exchange& exchange = exchanges_[connection.id];
  exchange.connection = &connection;
  exchange.is_greeted = true;
  exchange.outcome.peer = *peer;
  connection.has_no_hellos = true;
  connection.reader.set_cap(limits::kStreamMessage);  // the body's frames exceed the limit for a first frame
  if (connection.is_inbound()) greet(connection);
  if (peer->term != s_.authorities.term_id() || !peer->has_order) exchange.shown = terms_.present();
  append_term_frame({TermFrame::Type::head, exchange.shown ? exchange.shown->encoded_head() : Bytes{}},
                    exchange.unsent);
  on_drained(connection);
  return true;
}

void TermExchange::on_frame(Connection& connection, Bytes frame) {
  Exchange& exchange = exchanges_.at(connection.id);
  const auto decoded = decode_term_frame(frame);
  if (!decoded) return connections_.close(connection);
  bool is_in_turn = exchange.has_head;
  switch (decoded->type) {
    case TermFrame::Type::head: is_in_turn = on_head(exchange, decoded->bytes); break;
    case TermFrame::Type::want: is_in_turn = is_in_turn && on_want(exchange); break;
    case TermFrame::Type::body: is_in_turn = on_body(exchange, decoded->bytes); break;
    case TermFrame::Type::want_endorsements: is_in_turn = is_in_turn && on_want_endorsements(exchange); break;
    case TermFrame::Type::endorsements: is_in_turn = on_endorsements(exchange, decoded->bytes); break;
    case TermFrame::Type::done: is_in_turn = is_in_turn && !std::exchange(exchange.is_peer_done, true); break;
    case TermFrame::Type::denied: is_in_turn = on_denied(exchange); break;
  }
  is_in_turn ? on_drained(connection) : connections_.close(connection);
}

bool TermExchange::on_denied(Exchange& exchange) {
  if (!exchange.wanted) return false;
  if (exchange.wanted->newest() != s_.authorities.term()) {
    terms_.on_left_out(*exchange.wanted,
                       "a peer says that it is not on the list; `quorumor apply FILE` tells for sure");
  }
  finish(exchange);
  return true;
}

void TermExchange::finish(Exchange& exchange) {
  exchange.wanted.reset();
  exchange.is_done = true;
  append_term_frame({TermFrame::Type::done}, exchange.unsent);
}

bool TermExchange::on_head(Exchange& exchange, Bytes encoded) {
  if (std::exchange(exchange.has_head, true)) return false;
  if (encoded.empty()) return finish(exchange), true;
  auto head = decode_succession_head(encoded);
  if (!head) return false;
  // An order that this node already holds is treated like an outdated one, so that its body is not fetched again.
  const bool holds_order = terms_.present() && head->newest() == terms_.present()->term();
  const HeadVerdict verdict = holds_order ? HeadVerdict::older : terms_.judge(*head);
  if (verdict == HeadVerdict::no_root && terms_.takes_named_root() && head->first_signature != Signature{}) {
    ask_for_endorsements(exchange, std::move(*head));
  } else {
    answer_head(exchange, std::move(*head), verdict);
  }
  return true;
}

void TermExchange::answer_head(Exchange& exchange, SuccessionHead head, HeadVerdict verdict) {
  if (verdict != HeadVerdict::next && verdict != HeadVerdict::present) {
    report_refusal(exchange.outcome, head, verdict);
    return finish(exchange);
  }
  exchange.wanted = std::move(head);
  append_term_frame({TermFrame::Type::want}, exchange.unsent);
}

// Only members and servers that this node has dialed are reported, so that strangers cannot raise alarms.
void TermExchange::report_refusal(const Outcome& outcome, const SuccessionHead& head, HeadVerdict verdict) {
  const Member* const member = s_.table.find(outcome.peer.id);
  if (member != nullptr && member->credential->credential.identity == outcome.peer.identity) {
    const std::string name(member->credential->credential.name);
    if (!is_revoked(*member)) terms_.on_refused_order(verdict, head, name);
  } else if (outcome.dialed) {
    terms_.on_refused_order(verdict, head, outcome.dialed->to_string());
  }
}

void TermExchange::ask_for_endorsements(Exchange& exchange, SuccessionHead head) {
  exchange.unendorsed = std::move(head);
  append_term_frame({TermFrame::Type::want_endorsements}, exchange.unsent);
}

bool TermExchange::on_want_endorsements(Exchange& exchange) {
  if (!exchange.shown || std::exchange(exchange.has_sent_endorsements, true)) return false;
  append_term_frame({TermFrame::Type::endorsements, s_.services.get<RootEndorsements>().list()}, exchange.unsent);
  return true;
}

bool TermExchange::on_endorsements(Exchange& exchange, Bytes list) {
  auto head = std::exchange(exchange.unendorsed, std::nullopt);
  if (!head) return false;
  s_.services.get<RootEndorsements>().take(*head, list);
  // A node that holds its order has fetched the list only to pass it on.
  if (terms_.present()) return finish(exchange), true;
  const HeadVerdict verdict = terms_.judge(*head);
  answer_head(exchange, std::move(*head), verdict);
  return true;
}

bool TermExchange::on_want(Exchange& exchange) {
  if (!exchange.shown || exchange.given) return false;
  const TermGreeting& peer = exchange.outcome.peer;
  const Member* const member = s_.table.find(peer.id);
  const bool is_member = member != nullptr && member->credential->credential.identity == peer.identity;
  const bool is_out = member != nullptr && is_revoked(*member);
  if (is_out || (!is_member && exchange.shown->find(peer.id, peer.identity) == nullptr)) {
    exchange.shown = nullptr;
    append_term_frame({TermFrame::Type::denied}, exchange.unsent);
    return true;
  }
  exchange.given = 0;
  exchange.connection->deadline = s_.now + s_.config.sync_deadline;  // a body gets as long as a sync
  return true;
}

bool TermExchange::on_body(Exchange& exchange, Bytes part) {
  if (!exchange.wanted || part.empty()) return false;
  const std::size_t size = exchange.wanted->orders.back().body_size;
  if (part.size() != std::min(size - exchange.body.size(), kBodyPartBytes)) return false;
  // Anybody can show a genuine head, so the deadline moves only when a full part of the body arrives. Each part
  // gets the time for a handshake (`stream_deadline`), and the whole connection the time for a sync.
  Connection& connection = *exchange.connection;
  connection.deadline = std::min(s_.now + s_.config.stream_deadline, connection.began + s_.config.sync_deadline);
  exchange.body.insert(exchange.body.end(), part.begin(), part.end());
  if (exchange.body.size() < size) return true;
  const SuccessionPtr whole = Succession::assemble(*std::exchange(exchange.wanted, std::nullopt), exchange.body);
  if (!whole) return false;
  // This node may have learnt a root since it judged the head.
  const HeadVerdict verdict = terms_.judge(whole->head());
  if ((verdict != HeadVerdict::next && verdict != HeadVerdict::present) || terms_.next()) return finish(exchange), true;
  if (const auto taken = terms_.take(whole); !taken) terms_.on_left_out(whole->head(), taken.error().message);
  // After taking a later term's order, this node sends no `done`. The change of term closes the connection, which tells
  // the peer that this node is ready for a sync.
  exchange.outcome.has_taken = terms_.next() != nullptr;
  if (terms_.present() == whole && s_.services.get<RootEndorsements>().are_missing_for(whole->head())) {
    ask_for_endorsements(exchange, whole->head());  // a newcomer passes them on with the order
  } else if (!exchange.outcome.has_taken) {
    finish(exchange);
  }
  // If a write fails, there is no change of term, and this deadline closes the connection.
  connection.deadline = std::min(connection.deadline, s_.now + s_.config.probe_interval);
  return true;
}

// Sends the next batch, or closes the connection when both sides are done.
void TermExchange::on_drained(Connection& connection) {
  if (connection.is_draining) return;  // the last batch is still being sent
  Exchange& exchange = exchanges_.at(connection.id);
  if (exchange.given && !exchange.outcome.has_given) {
    const Bytes rest = exchange.shown->body().subspan(*exchange.given);
    const Bytes part = rest.first(std::min(rest.size(), kBodyPartBytes));
    append_term_frame({TermFrame::Type::body, part}, exchange.unsent);
    *exchange.given += part.size();
    exchange.outcome.has_given = part.size() == rest.size();
  }
  if (!exchange.unsent.empty()) {
    connection.out = std::exchange(exchange.unsent, {});
    return connections_.send(connection);
  }
  if (exchange.is_done && exchange.is_peer_done) connections_.close(connection);
}

void TermExchange::on_closed(Connection& connection) {
  const auto ended = exchanges_.extract(connection.id);
  if (!ended || !ended.mapped().is_greeted) return;
  const Exchange& exchange = ended.mapped();
  if (exchange.unendorsed && !s_.authorities.trusted_root() && !terms_.next()) {
    report_refusal(exchange.outcome, *exchange.unendorsed, HeadVerdict::no_root);
  }
  listener_(exchange.outcome);
}

}  // namespace quorumor
