// The part of `Federation` that handles replies to forwarded queries. A reply is a member's answer, or a gateway's
// *roster*: the names of the members that are asked in its pool, which tells the asker whom to wait for.
#include "services/federation/federation.h"

#include <algorithm>

namespace quorumor {
namespace {

struct OpenedReply {
  Envelope envelope{};
  QueryReply reply{};
  Digest key{};  // detects copies: each signer may send one answer and one roster
};

// Checks no signature.
std::optional<OpenedReply> decode_reply(Bytes message) {
  // A loose bound before decoding, with room for the envelope. The payload's exact limit is checked below.
  if (message.size() > 2 * Federation::kAnswerBytesMax) return std::nullopt;
  auto envelope = decode_envelope(message);
  if (!envelope || envelope->records.size() != 1 || envelope->records.front().credential.empty()) return std::nullopt;
  const auto reply = decode_query_reply(content_of(envelope->records.front().record));
  const auto signer = decode_credential(content_of(envelope->records.front().credential));
  if (!reply || !signer || envelope->payload.size() > Federation::kAnswerBytesMax) return std::nullopt;
  // query_digest only serves as a hash here, of the pool, the signer and the kind of reply.
  const Digest key = query_digest(envelope->pool, {signer.value().id, {{}, Sequence{reply->status ? 1U : 0U}}});
  return OpenedReply{std::move(*envelope), *reply, key};
}

}  // namespace

// This node asks a query. If a gateway forwards it, the result names the other pools' gateways, whose rosters the query
// waits for.
ForeignAnswers Federation::on_ask(const Question& question, Sequence sequence) {
  const bool stays = !question.of.zone.empty() || is_own_name(question.name) || pools_.all().size() == 1;
  if (stays || !sites_.is_forwarded(question.name)) return {};
  const Digest query = query_digest(tag(), {s_.id(), {s_.generation, sequence}});
  routes_.open(query, s_.now + question.timeout, s_.id()).own = sequence;
  std::set<ForeignAnswers::Gateway> gateways;
  for (const auto& [signer, report] : sites_.reports()) {
    if (signer.first != tag()) gateways.emplace(pools_.find(signer.first)->given.name, signer.second);
  }
  return ForeignAnswers(std::move(gateways));
}

void Federation::answer_foreign(const Delivery& query, AnswerStatus status, Bytes payload) {
  const bool is_truncated = payload.size() > kAnswerBytesMax;
  for (const auto& [pool_of_asker, pool] : pools_.all()) {
    if (pool.given.name != query.origin_pool) continue;
    const Digest digest = query_digest(pool_of_asker, {query.id, {query.generation, query.sequence}});
    send_reply({digest, status, is_truncated}, is_truncated ? truncate_answer(payload) : payload);
  }
}

void Federation::send_roster(const Digest& query, Bytes question) {
  const auto opened = decode_question(question);
  if (!opened) return;
  std::vector<std::string> names;
  std::size_t size = 0;
  for (const Member* const member : s_.table.all()) {
    if (!member->counts() || !is_asked(opened->of, *member)) continue;
    size += 1 + member->credential->credential.name.size();
    if (size <= kAnswerBytesMax) names.emplace_back(member->credential->credential.name);
  }
  send_reply({query}, encode_roster(names));
}

void Federation::send_reply(QueryReply reply, Bytes payload) {
  if (routes_.find(reply.query) == nullptr) return;
  reply.payload = event_payload_digest(payload);
  Envelope envelope = sign(encode_query_reply(reply));
  envelope.payload = to_vector(payload);
  carry_back(make_payload(Bytes(encode_envelope(envelope))));
}

void Federation::carry_back(const Payload& reply) {
  const auto opened = decode_reply(bytes_of(reply));
  AnswerRoutes::Route* const route = opened ? routes_.find(opened->reply.query) : nullptr;
  if (route == nullptr) return;
  routes_.pass(*route, opened->key, reply);
  if (route->ends_here) on_answer_message(reply);
}

// Verifies a reply whose route ends at this node. The asker passes it to its query, and a gateway exports it towards
// the asker's pool.
void Federation::on_answer_message(const Payload& message) {
  const auto opened = decode_reply(bytes_of(message));
  if (!opened) return void(++counters_["forwarded_refused"]);
  const Envelope& envelope = opened->envelope;
  const QueryReply& reply = opened->reply;
  AnswerRoutes::Route* const route = routes_.find(reply.query);
  const TrustedPools::Pool* const pool = pools_.find(envelope.pool);
  if (route == nullptr || !route->ends_here || route->taken.contains(opened->key) || pool == nullptr) return;
  if (route->own && envelope.pool == tag()) return;  // members of this pool answer directly
  const auto signer = pools_.verify(envelope, envelope.records.front(), s_.wall_now());
  if (!signer || event_payload_digest(envelope.payload) != reply.payload) return void(++counters_["forwarded_refused"]);
  if (!routes_.take(*route, opened->key)) return;
  if (!route->own) return add_export({.kind = Export::Kind::reply, .id = reply.query, .attached = message});
  if (reply.status) {
    QueryNews news;
    news.pool = pool->given.name;
    news.member = signer->name;
    news.status = *reply.status;
    news.is_truncated = reply.is_truncated;
    queries_.take_foreign_answer(*route->own, std::move(news), envelope.payload);
  } else if (const auto members = decode_roster(envelope.payload)) {
    queries_.take_roster(*route->own, {pool->given.name, signer->id}, *members);
  }
}

}  // namespace quorumor
