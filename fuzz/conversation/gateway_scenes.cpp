#include "fuzz/conversation/gateway_scenes.h"

#include "fuzz/conversation/conversation.h"
#include "services/federation/federation.h"
#include "services/federation/operations.h"
#include "sim/cast/inspect.h"
#include "sim/world/foreign_site.h"
#include "term_peer.h"

namespace quorumor::fuzz {
namespace {

// All members accept the pool, but only the liar's peer knows its root.
sim::ForeignSite accepted_site(Conversation& c) {
  Drbg rng{ByteArray<32>{}, "foreign site"};
  sim::ForeignSite site(rng, 2, c.world().wall_of(kLiar));
  for (Conversation::Index i = 0; i < c.world().size(); ++i) {
    ForeignPool pool = site.pool();
    pool.name = "site";
    if (i == kLiarsPeer) pool.root = root_keys().root.fingerprint();
    const auto accept = [&pool](Federation& federation) { federation.accept({&pool, 1}); };
    c.operate(i, GatewayStep{accept});
  }
  return site;
}

void broadcast_as_gateway(Conversation& c, std::string_view name, Bytes payload) {
  sim::with_core(c.world(), kLiar, [&](CoreAccess::Impl& liar) {
    auto& events = liar.state.services.get<Events>();
    const bool is_refused = events.check(name, payload.size(), 60s).has_value();  // a lie may have evicted the liar
    if (!is_refused) events.broadcast(name, payload, 60s);
  });
  c.wait(40ms);
}

void answer_as_gateway(Conversation& c, const Envelope& reply) {
  const Payload payload = make_payload(Bytes(encode_envelope(reply)));
  sim::with_core(c.world(), kLiar, [&](CoreAccess::Impl& liar) {
    liar.state.services.get<Messages>().send_forwarded_answer(c.world().id(kLiarsPeer), payload, 1s);
  });
  c.wait(60ms);
}

}  // namespace

void play_carried_events(Conversation& c) {
  const sim::ForeignSite site = accepted_site(c);
  const WallTime now = c.world().wall_of(kLiar);
  const auto carry = [&c](const Envelope& envelope) {
    broadcast_as_gateway(c, kCarrierName, encode_envelope(envelope));
  };
  carry(site.event(0, 1, "fresh", now));
  carry(site.event(0, 2, "expired", now - 1h));
  carry(site.envelope({site.statement(0, 3, "agreed", now), site.statement(1, 1, "agreed", now)}, "agreed"));

  Envelope unaccepted = site.event(0, 4, "unaccepted", now);
  ++unaccepted.pool;
  carry(unaccepted);

  const ByteVector question = encode_question({}, {}).value_or(ByteVector{});
  const EventHeader header = site.header(0, 5, as_text(question), now, EventPolicy::question);
  carry(site.envelope({site.sign(0, encode_event(header))}, as_text(question)));
  c.wait(100ms);
}

// The liar's peer asks the other pool, and gets a roster, a small answer and a large one.
void play_carried_answers(Conversation& c) {
  const sim::ForeignSite site = accepted_site(c);
  const ByteVector report = encode_site_report({c.world().wall_of(kLiar), 2, 0});
  broadcast_as_gateway(c, kBulletinName, encode_bulletin({{"*"}, {site.envelope({site.sign(0, report)})}}));
  c.wait(60ms);

  const NodeParts& asker = sim::look_into(c.world(), kLiarsPeer);
  const Digest query = query_digest(pool_tag(asker.cluster), {asker.id(), {asker.generation, asker.next_event}});
  c.ask(kLiarsPeer, "small");
  const auto reply = [&](std::size_t member, std::optional<AnswerStatus> status, Bytes payload) {
    const ByteVector content = encode_query_reply({query, status, false, event_payload_digest(payload)});
    answer_as_gateway(c, site.envelope({site.sign(member, content)}, as_text(payload)));
  };
  reply(0, std::nullopt, encode_roster({"f0", "f1"}));
  reply(0, AnswerStatus::answered, ByteVector(8));
  reply(1, AnswerStatus::answered, ByteVector(limits::kAnswer + 1));
}

// The other pool revokes a member, and then its root replaces its authority.
void play_carried_orders(Conversation& c) {
  const sim::ForeignSite site = accepted_site(c);
  Envelope news = site.revocation(1, c.world().wall_of(kLiar));
  broadcast_as_gateway(c, kRevokedName, encode_envelope(news));
  attach_orders(news, test::order_of(root_keys(), test::first_term(site.authority, "far", root_keys().root))->head());
  broadcast_as_gateway(c, kRevokedName, encode_envelope(news));
  c.wait(200ms);
}

}  // namespace quorumor::fuzz
