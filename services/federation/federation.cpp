#include "services/federation/federation.h"
#include "services/federation/operations.h"

#include <algorithm>

namespace quorumor {
namespace {

// The id under which a foreign signer's events are recorded as delivered. It covers the signer's key, so that events
// under a stolen key do not block those under the owner's next key.
NodeId delivery_id(PoolTag pool, const Credential& signer) noexcept {
  const Digest digest = hash("quorumor forwarded origin", {query_digest(pool, {signer.id, {}}), signer.identity});
  NodeId out{};
  std::copy_n(digest.begin(), out.size(), out.begin());
  return out;
}

// A credential that is newer than the event may be a promotion, so its roles do not count.
Signatory foreign_signatory(const ForwardedEvent::Statement& statement, const TrustedPools::Pool& pool) {
  const Credential& shown = statement.signer;
  // The second part names the credential that signed: its id, key, serial and authority.
  Signatory out{{pool.given.name, shown.name, shown.zone},
                {shown.id, shown.identity, statement.event.serial, pool.authorities.term().authority}};
  if (shown.serial == statement.event.serial) out.rights.roles = shown.roles;
  return out;
}

// Builds the delivery for the application. Its sender is the earliest signer that the access rules allow, or the
// earliest of all if they allow none.
Delivery delivery_of(const ForwardedEvent& forwarded, const Envelope& envelope, const Payload& large,
                     const TrustedPools::Pool& pool, const Access& access) {
  const auto& first = *std::ranges::min_element(forwarded.statements, {}, [&](const auto& s) {
    return std::pair(!access.counts(foreign_signatory(s, pool).rights, s.event.name), s.event.at);
  });
  Delivery out;
  out.origin_pool = pool.given.name;
  set_sender(out, foreign_signatory(first, pool));
  out.kind = first.event.policy == EventPolicy::question ? Delivery::Kind::query : Delivery::Kind::user_event;
  out.id = first.signer.id;
  out.name = first.signer.name;
  out.generation = first.event.generation;
  out.sequence = first.event.sequence;
  out.topic = first.event.name;
  out.sent_at = first.event.at;
  out.ttl = first.event.ttl;
  if (first.event.is_large) {
    out.large = large;
    out.manifest = decode_manifest(envelope.payload).value();
  } else {
    out.payload = envelope.payload;
  }
  out.needs_quorum = first.event.policy == EventPolicy::corroborated;
  if (!out.needs_quorum) return out;
  std::vector<Signatory> others;
  for (const auto& statement : forwarded.statements) {
    out.signers.push_back(statement.signer.name);
    if (&statement != &first) others.push_back(foreign_signatory(statement, pool));
  }
  access.add_signers(out, std::move(others));
  // If signers are revoked while the event waits in a queue, this many must remain.
  signatures_of(out)->needed = std::min(pool.given.signers_needed(), out.senders.size());
  std::ranges::sort(out.signers);
  return out;
}

}  // namespace

constexpr ServiceDeclaration Federation::kDeclaration{.name = "federation",
                                                      .make = make_service<Federation>,
                                                      .counters = kCounters,
                                                      .file =
                                                          StoredFile{"foreign-revocations", TrustedPools::kFileBytesMax,
                                                                     TrustedPools::is_sound},
                                                      .interface = federation_interface};

Federation::Federation(const ServiceHost& host)
    : s_(host),
      file_slot_(host.own_slot),
      counters_(host.own_counters),
      events_(host.services.get<Events>()),
      queries_(host.services.get<Queries>()),
      payloads_(host.services.get<Payloads>()),
      pools_(s_.authorities, host.own_file),
      routes_(host, host.services.get<Messages>()) {
  events_.gate.forwarding = this;
  events_.gate.access.rights.foreign = this;
  auto accepted = host.option<ForeignPools>();
  std::erase_if(accepted, [&host](const ForeignPool& pool) { return pool.cluster == host.cluster; });
  pools_.accept(accepted);
}

void Federation::on_restart(const Member& member) {
  ++restarts_;
  routes_.on_restart(member.id());
}

// Returns false while the large payload of the event inside a carrier is still being fetched. Afterwards the carrier's
// `payload` is the envelope, and its `large` is that payload. Fetching before the signature check is harmless: any
// member can have a payload of its own fetched.
bool Federation::complete_carrier(Delivery& delivery) {
  if (delivery.kind != Delivery::Kind::user_event || delivery.topic != kCarrierName) return true;
  const auto envelope = delivery.data().size() <= kCarrierBytesMax ? decode_envelope(delivery.data()) : std::nullopt;
  if (envelope && delivery.large) delivery.payload = to_vector(delivery.data());
  delivery.large = nullptr;
  if (!envelope || pools_.find(envelope->pool) == nullptr) return true;
  const auto event = decode_event(content_of(envelope->records.front().record));
  const auto manifest = event && event.value().is_large ? decode_manifest(envelope->payload) : std::nullopt;
  if (!manifest) return true;
  delivery.large = events_.large.await(delivery, *manifest);
  return delivery.large != nullptr;
}

void Federation::on_reserved_event(const Delivery& event) {
  if (event.topic == kCarrierName) return on_carrier(event);
  if (event.topic == kBulletinName && !sites_.take(event)) ++counters_["forwarded_refused"];
  if (event.topic == kRevokedName) on_revocations(event);
}

void Federation::on_carrier(const Delivery& carrier) {
  auto envelope = decode_envelope(carrier.payload);
  if (!envelope) return void(++counters_["forwarded_refused"]);
  const auto opened = open_envelope(pools_, *envelope, s_.wall_now());
  if (!opened) {
    switch (opened.error()) {
      case EnvelopeFault::unaccepted: ++counters_["forwarded_unaccepted"]; break;
      case EnvelopeFault::expired: ++counters_["forwarded_expired"]; break;
      case EnvelopeFault::invalid: ++counters_["forwarded_refused"]; break;
    }
    return;
  }
  const EventHeader& header = opened.value().header();
  const bool is_query = header.policy == EventPolicy::question;
  // Each copy of a query adds its gateway to the route, so that a lying gateway gains nothing by being first.
  if (is_query) {
    const Digest query = query_digest(envelope->pool, key_in_store(header));
    routes_.open(query, instant_of(header.at + header.ttl + Events::kSkew), carrier.id);
    if (wake_) send_roster(query, envelope->payload);
  }
  export_event(*envelope, carrier.large);
  if (header.name == kPackName) return deliver_pack(carrier, *envelope, opened.value());
  if (!is_undelivered(envelope->pool, opened.value())) return void(++counters_["forwarded_copies"]);
  Delivery event =
      delivery_of(opened.value(), *envelope, carrier.large, *pools_.find(envelope->pool), events_.gate.access);
  event.gateway = carrier.name;
  // The access rules may refuse the event only because the envelope has a newer credential, whose roles do not count.
  // Another gateway may still bring the credential that signed, so such a refusal is not recorded as a delivery.
  const auto lacks_credential = [](const auto& statement) { return statement.signer.serial != statement.event.serial; };
  const bool may_improve = !is_query && std::ranges::any_of(opened.value().statements, lacks_credential);
  if (may_improve && !events_.gate.access.admits(event)) return;
  DeliveryRecord record = record_delivery(envelope->pool, opened.value());
  record.positions.push_back({carrier.id, {carrier.generation, carrier.sequence}});
  ++counters_["forwarded_delivered"];
  // `open_query` removes the selection of members from the payload, and returns false if this node is not selected.
  if (is_query && (!open_query(event, *s_.self) || !event.zone.empty())) return;
  events_.gate.deliver(std::move(event), std::move(record));
}

// Gateways may bring different excerpts, so each event is recorded alone.
void Federation::deliver_pack(const Delivery& carrier, const Envelope& envelope, const ForwardedEvent& forwarded) {
  const ForwardedEvent::Statement& statement = forwarded.statements.front();
  const NodeId origin = delivery_id(envelope.pool, statement.signer);
  Delivery pack = delivery_of(forwarded, envelope, nullptr, *pools_.find(envelope.pool), events_.gate.access);
  pack.gateway = carrier.name;
  pack.payload = {};
  const std::vector<PackedEvent> events = open_joined_pack(envelope.payload).value();
  for (const PackedEvent& packed : events) {
    Delivery event = unpacked(pack, packed);
    const EventKey key{origin, {event.generation, event.sequence}};
    const bool is_copy = events_.deliveries.has(origin, key.at);
    counters_["forwarded_copies"] += is_copy ? 1 : 0;
    const bool may_improve = statement.signer.serial != statement.event.serial;
    if (is_copy || !event.zone.empty() || (may_improve && !events_.gate.access.admits(event))) continue;
    events_.deliveries.add(origin, key.at);
    ++counters_["forwarded_delivered"];
    events_.gate.deliver(std::move(event), {{key, {carrier.id, {carrier.generation, carrier.sequence}}}});
  }
}

// False if the event was delivered before. Gateways may bring different statements of one quorum event, so a delivered
// one absorbs statements as in quorum_events.h.
bool Federation::is_undelivered(PoolTag pool, const ForwardedEvent& forwarded) const {
  const bool is_quorum = forwarded.header().policy == EventPolicy::corroborated;
  const Digest content = quorum_content_digest(pool, forwarded.header());
  const auto is_new = [&](const ForwardedEvent::Statement& statement) {
    if (events_.deliveries.has(delivery_id(pool, statement.signer), key_in_store(statement.event).at)) return false;
    return !is_quorum || !events_.quorum.is_absorbed(content, statement.event.at);
  };
  const auto news = static_cast<std::size_t>(std::ranges::count_if(forwarded.statements, is_new));
  return news >= (is_quorum ? pools_.find(pool)->given.signers_needed() : 1);
}

DeliveryRecord Federation::record_delivery(PoolTag pool, const ForwardedEvent& forwarded) {
  DeliveryRecord record;
  WallTime ends;
  for (const auto& statement : forwarded.statements) {
    const EventKey key{delivery_id(pool, statement.signer), key_in_store(statement.event).at};
    events_.deliveries.add(key.origin, key.at);
    record.positions.push_back(key);
    ends = std::max(ends, statement.event.at + statement.event.ttl);
  }
  if (forwarded.header().policy == EventPolicy::corroborated) {
    record.agreed = {quorum_content_digest(pool, forwarded.header()), ends};
    events_.quorum.note_delivered(record.agreed->content, ends);
  }
  return record;
}

SiteReport Federation::count_members() const {
  SiteReport out{std::clamp(s_.wall_now(), WallTime{}, kRecordTimeMax)};
  for (const Member* const member : s_.table.all()) {
    if (!member->is_live() && member->state != MemberState::dead && member->state != MemberState::unreachable) continue;
    ++(member->is_live() && !member->is_failed() ? out.live : out.failed);
  }
  return out;
}

}  // namespace quorumor
