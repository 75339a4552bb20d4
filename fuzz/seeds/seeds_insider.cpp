#include "authority.h"
#include "defense/proof/equivocation.h"
#include "insider.h"
#include "node/core/impl.h"
#include "seeds.h"
#include "services/events/selection.h"
#include "signing.h"
#include "sim/world/authority.h"
#include "sim/world/signing.h"
#include "wire/tags.h"

#include "wire/messages/message_samples.h"

namespace quorumor::fuzz {
namespace {

// What an honest member would write into each of its messages.
Message header_of(const NodeParts& s, MessageKind kind, const NodeId& listener) {
  Message m;
  m.kind = kind;
  const Keyring::Entry& epoch = *s.ring.newest_with_key();
  m.newest_epoch = m.epoch = epoch.epoch();
  m.newest_commitment = epoch.name().commitment;
  m.sequence = Sequence{1};
  const Core core = s.self->core->whole();
  m.belief = {core.at.generation, core.at.incarnation, MemberState::alive};
  m.generation = core.at.generation;
  m.incarnation = core.at.incarnation;
  m.peer = listener;
  m.next_event = 1;
  return m;
}

// `out`: what the liar says before the messages.
void save_said(const std::string& name, const std::vector<Message>& messages, Said::Way way = Said::Way::datagram,
               ByteVector out = {}) {
  for (const Message& m : messages) {
    test::DatagramBuffer space;
    const Bytes plain = encode_message(m, space.bytes());
    QUORUMOR_ASSERT(!plain.empty());
    append_said(out, {way, 0, plain});
  }
  save("insider/" + name, out);
}

Message with_rumors(Message m, std::initializer_list<Rumor> rumors) {
  m.rumors.assign(rumors);
  return m;
}

// The target adds the liar's signature, and the digest of a body beside a core.
ByteVector unsigned_record(Bytes content) { return join_record(content, Signature{}); }

Announcement next_epoch_of(const NodeParts& s) {
  Announcement a = s.ring.newest()->announcement.announcement;
  a.predecessor = s.ring.newest()->announcement.digest();
  a.epoch = Epoch{2};
  a.signer = s.id();
  a.generation = s.generation;
  a.signed_at = s.wall_now();
  a.link = *s.draws.link(s.self->credential->whole().draws, a.signed_at);
  return a;
}

void save_claims(const NodeParts& s, const Message& ping) {
  Core next = s.self->core->whole();
  next.at.incarnation.value += 1;
  const ByteVector core = unsigned_record(encode_core(next));
  Body body = decode_body(s.self->body->record).value();
  body.metadata = *encode_tags({{"role", "web"}});
  save_said("other_body", {with_rumors(ping, {{RumorKind::core, core, {}}, {RumorKind::body, encode_body(body), {}}})});
  Message ack = ping;
  ack.kind = MessageKind::ack;
  save_said("relayed", {with_rumors(ping, {{RumorKind::core, core, {}}}), ack}, Said::Way::relayed);

  const auto save_introduction = [&](const std::string& name) {
    test::DatagramBuffer space;
    const ByteVector record = unsigned_record(encode_core(next));
    ByteVector first;
    append_said(first, {Said::Way::introduction, 0,
                        encode_introduction({false, s.self->credential->record, record}, space.bytes())});
    save_said(name, {ping}, Said::Way::datagram, first);
  };
  save_introduction("introduction");
  next.at.generation.value += 1;
  next.session_key[0] ^= std::byte{1};  // then the frame behind the introduction does not open
  save_introduction("introduction_of_another_session");
}

// Proofs against the liar itself: it can sign no others.
void save_proofs(NodeParts& s, const Message& ping) {
  const auto save_proof = [&](const std::string& name, RumorKind kind, Bytes one, Bytes other) {
    const auto proof = prove(kind, unsigned_record(one), other.empty() ? ByteVector() : unsigned_record(other),
                             s.self->credential->record);
    QUORUMOR_ASSERT(proof);
    save_said("proof_" + name, {with_rumors(ping, {{RumorKind::proof, encode_proof(*proof), {}}})});
  };
  const Core core = s.self->core->whole();
  Core other = core;
  other.leaving = true;
  save_proof("cores", RumorKind::core, encode_core(core), encode_core(other));
  other.session_key[0] ^= std::byte{1};
  save_proof("copy", RumorKind::core, encode_core(core), encode_core(other));
  const ByteVector record = sim::sign_event(s, {}, 60s);
  EventHeader event = decode_event(content_of(record)).value();
  event.name = "other";
  save_proof("events", RumorKind::event, content_of(record), encode_event(event));
  Announcement a = next_epoch_of(s);
  const ByteVector first = encode_announcement(a);
  a.link[0] ^= std::byte{1};
  save_proof("epochs", RumorKind::announcement, first, encode_announcement(a));
  save_proof("draw", RumorKind::announcement, encode_announcement(a), {});
}

// The liar passes on what an authority has signed: a force-leave, and a standby's endorsement and revocation.
void save_orders(sim::World& world, const Message& ping) {
  save_said("force_leave",
            {with_rumors(ping, {{RumorKind::force_leave, sim::sign_force_leave(world, 2, kListener), {}}})});
  const SigningKey& standby = authority();
  const ByteVector endorsement =
      sign_endorsement(world.authority(), world.cluster(), {standby.public_key(), wall_from_seconds(1)});
  const ByteVector revocation =
      sign_content(standby, world.cluster(), RumorKind::revocation, content_of(sim::sign_revocation(world, 2)));
  save_said("endorsement",
            {with_rumors(ping, {{RumorKind::endorsement, endorsement, {}}, {RumorKind::revocation, revocation, {}}})});
}

// The liar passes on what an honest member has signed. The target cannot sign for that member, so each mutation of
// these records is a forgery.
void save_hearsay(sim::World& world, const Message& ping) {
  NodeParts& third = CoreAccess::impl(world.core(2)).state;
  const Member& self = *third.self;
  const auto save_rumor = [&](const std::string& name, const Rumor& rumor) {
    save_said("hearsay_" + name, {with_rumors(ping, {rumor})});
  };
  const Bytes payload = as_bytes("payload");
  const NodeId accused[] = {world.id(kInsider)};
  save_rumor("credential", {RumorKind::credential, self.credential->record, {}});
  save_rumor("core", {RumorKind::core, self.core->record, {}});
  save_rumor("body", {RumorKind::body, self.body->record, {}});
  save_rumor("accusation", {RumorKind::accusation, sim::sign_accusation(third, accused, third.generation), {}});
  save_rumor("event", {RumorKind::event, sim::sign_event(third, payload, 60s), payload});
}

// Gossip of the liar's next epoch.
void save_announcements(const NodeParts& s, Message gossip) {
  ByteVector record = unsigned_record(encode_announcement(next_epoch_of(s)));
  gossip.rumors = {{RumorKind::announcement, record, {}}};
  save_said("next_epoch", {gossip});
  store_le<std::uint64_t>(&record[42], 13'569'465'600'000);  // signed in the year 2400
  save_said("next_epoch_in_centuries", {gossip});
}

}  // namespace

void make_insider_seeds() {
  sim::World world(kInsiderSeed, sim::kChainLinksShort);
  form_insiders_cluster(world);
  NodeParts& s = CoreAccess::impl(world.core(kInsider)).state;
  const NodeId listener = world.id(kListener), third = world.id(2);
  test::Storage storage;
  const auto with = [&](MessageKind kind, std::initializer_list<Rumor> rumors) {
    return with_rumors(header_of(s, kind, third), rumors);
  };
  const Member& self = *s.self;
  Core next = self.core->whole();
  next.at.incarnation.value += 1;
  const Rumor core{RumorKind::core, storage.keep(sim::sign_core(s, next)), {}};
  const Rumor credential{RumorKind::credential, self.credential->record, {}};
  const Rumor body{RumorKind::body, self.body->record, {}};
  const Rumor accusation{RumorKind::accusation,
                         storage.keep(sim::sign_accusation(s, std::array{third, listener}, s.generation)),
                         {}};
  const Bytes payload = as_bytes("payload");
  const Sequence first = s.next_event;
  const Rumor event{RumorKind::event, storage.keep(sim::sign_event(s, payload, 60s)), payload};
  s.next_event = first;  // each input tells its own story: an event that waits for others is not delivered
  const auto asks = [&](const Selection& of) {
    const Bytes question = storage.keep(*encode_question(of, payload));
    return Rumor{RumorKind::event, storage.keep(sim::sign_event(s, question, 60s, "uptime", EventPolicy::question)),
                 question};
  };
  const std::string asked(s.table.find(listener)->credential->credential.name);
  save_said("questions", {with(MessageKind::want, {asks({}), asks({{asked}, {}, false})}),
                          with(MessageKind::want, {asks({{"nobody"}, {}, true})}),
                          with(MessageKind::want, {asks({{}, {{"role", {"web", "db"}}}, true})})});
  const auto& announced = s.ring.newest()->announcement;
  const Rumor announcement{RumorKind::announcement,
                           storage.keep(join_record(announced.content, announced.signature)),
                           {}};
  save_said("claims", {with(MessageKind::ping, {credential, core, body})});
  save_said("accusation", {with(MessageKind::ping, {accusation}), with(MessageKind::ack, {accusation, core})});
  save_said("event", {with(MessageKind::want, {event}), with(MessageKind::want, {event, announcement})});
  save_announcements(s, with(MessageKind::ping, {}));
  Message wants = with(MessageKind::want, {});
  for (std::size_t kind = 1; kind <= kRumorKinds; ++kind) {
    const auto wanted = static_cast<RumorKind>(kind);
    const bool placed = wanted == RumorKind::announcement || wanted == RumorKind::event;
    wants.wants.push_back({wanted, kind % 2 == 0 ? third : listener, placed ? 1U : 0U});
  }
  save_said("wants", {wants});
  Message relay = with(MessageKind::relay, {});
  relay.sealed = storage.keep(ByteVector(60, std::byte{0x51}));
  Message relayed = relay;
  relayed.kind = MessageKind::relayed;
  save_said("relays", {relay, relayed, with(MessageKind::nack, {}), with(MessageKind::hint, {})});
  Message key = with(MessageKind::epoch_key, {});
  key.epoch_key = storage.keep(ByteVector(32, std::byte{7}));
  save_said("keys", {with(MessageKind::epoch_key_request, {}), key});
  Message answer = with(MessageKind::answer, {});
  answer.status = AnswerStatus::answered;
  answer.answer = payload;
  Message receipt = with(MessageKind::answer, {});
  receipt.is_receipt = true;
  save_said("answers", {answer, receipt, answer});
  const Message ping = with(MessageKind::ping, {});
  save_claims(s, ping);
  save_proofs(s, ping);
  save_orders(world, ping);
  save_hearsay(world, ping);
}

}  // namespace quorumor::fuzz
