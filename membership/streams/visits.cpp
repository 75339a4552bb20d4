#include "membership/streams/visits.h"

#include "crypto/primitives/hash.h"
#include "membership/parts/services/cluster_features.h"

#include <algorithm>

namespace quorumor {
namespace {

Digest hash_token(const VisitToken& token) noexcept { return hash("quorumor visit", {token}); }

}  // namespace

bool Visits::admits(const Credential& peer, const Hello& /*hello*/) {
  std::erase_if(visits_, [&](const Visit& visit) { return s_.now >= visit.until; });
  return visits_.size() < kVisitorsMax || std::ranges::find(visits_, peer.id, &Visit::visitor) != visits_.end();
}

void Visits::on_open(Connection& connection, const Hello& /*hello*/) {
  if (!connection.endpoint.is_ip()) return connections_.refuse(connection, Refusal::malformed);
  VisitTicket ticket{.features = cluster_features(s_), .observed = connection.endpoint};
  s_.secret_rng.fill(ticket.token);
  const auto held = std::ranges::find(visits_, connection.peer.id, &Visit::visitor);
  Visit& visit = held != visits_.end() ? *held : visits_.emplace_back();
  visit.visitor = connection.peer.id;
  visit.token = hash_token(ticket.token);
  visit.until = s_.now + kLifetime;

  Hello wishes;
  wishes.visit = true;
  connections_.append_hello(connection, wishes);
  append_visit_ticket(ticket, connection.out);
  connections_.send(connection);
  connections_.close(connection);
}

bool Visits::on_datagram(const Endpoint& from, Bytes datagram) {
  if (visits_.empty() || s_.silent) return false;
  const auto request = decode_echo(datagram);
  // Only a reply states an observed address, and replies are never echoed.
  if (!request || request->observed || !from.is_ip() || from.is_unusable()) return false;
  const auto visit = std::ranges::find(visits_, hash_token(request->token), &Visit::token);
  if (visit == visits_.end() || s_.now >= visit->until) return false;

  ++s_.counters.datagrams_in;
  s_.counters.bytes_in += datagram.size();
  if (!s_.out.room() || !visit->echoes.take(s_.now, kEchoes)) {
    ++s_.counters.dropped.at(static_cast<std::size_t>(DropReason::over_limit));
    return true;
  }
  encode_echo({request->token, from}, s_.out.datagram_space().first(datagram.size()));
  s_.out.transmit(from, datagram.size());
  ++s_.counters.datagrams_out;
  s_.counters.bytes_out += datagram.size();
  return true;
}

}  // namespace quorumor
