#include "services/federation/forwarded_event.h"

#include "base/codec.h"
#include "services/events/event_pack.h"
#include "services/events/event_rules.h"
#include "wire/manifest.h"

namespace quorumor {
namespace {

// The payload that the first record signs. In a pack, an excerpt of the body follows it.
Bytes signed_part_of(const Envelope& envelope) {
  const Bytes payload = envelope.payload;
  if (envelope.records.empty()) return payload;
  const auto first = decode_event(content_of(envelope.records.front().record));
  const auto head = first && first.value().name == kPackName ? decode_pack_head(payload) : std::nullopt;
  return head ? payload.first(head->size) : payload;
}

}  // namespace

Digest query_digest(PoolTag pool, const EventKey& key) noexcept {
  ByteArray<24> numbers{};
  Writer out(numbers);
  out.u64(pool);
  out.u64(key.at.generation.value);
  out.u64(key.at.sequence.value);
  return hash("quorumor forwarded query", {numbers, key.origin});
}

Digest quorum_content_digest(PoolTag pool, const EventHeader& event) noexcept {
  ByteArray<9> head{};
  Writer out(head);
  out.u64(pool);
  out.u8(event.is_large ? 1 : 0);
  return hash("quorumor forwarded content", {head, event.payload_digest, as_bytes(event.name)});
}

Result<ForwardedEvent, EnvelopeFault> open_envelope(TrustedPools& pools, Envelope& envelope, WallTime now) {
  const TrustedPools::Pool* const pool = pools.find(envelope.pool);
  if (pool == nullptr) return EnvelopeFault::unaccepted;
  const Bytes signed_payload = signed_part_of(envelope);
  if (envelope.pool == pools.own() || signed_payload.size() > limits::kEventPayload) return EnvelopeFault::invalid;
  const Digest payload = event_payload_digest(signed_payload);
  ForwardedEvent out;
  std::vector<Envelope::Signed> verified;
  std::optional<EventHeader> last;
  std::size_t needed = 1;
  for (const Envelope::Signed& each : envelope.records) {
    const auto decoded = decode_event(content_of(each.record));
    if (!decoded) return EnvelopeFault::invalid;
    const EventHeader& event = decoded.value();
    if (event.payload_digest != payload) return EnvelopeFault::invalid;
    if (is_own_name(event.name) && !(pack_head_of(event, signed_payload) && open_joined_pack(envelope.payload)))
      return EnvelopeFault::invalid;
    if (event.is_large && !decode_manifest(envelope.payload)) return EnvelopeFault::invalid;
    const bool is_quorum = event.policy == EventPolicy::corroborated;
    if (is_quorum) needed = pool->given.signers_needed();
    if (is_quorum ? envelope.records.size() < needed : envelope.records.size() > 1) return EnvelopeFault::invalid;
    // Strictly ascending origins rule out a signer that is counted twice.
    if (last && (event.origin <= last->origin || event.name != last->name || event.is_large != last->is_large)) {
      return EnvelopeFault::invalid;
    }
    last = event;
    if (event.at > now + EventStore::kSkew || now > event.at + event.ttl + EventStore::kSkew) continue;
    auto signer = pools.verify(envelope, each, now);
    if (!signer || signer->id != event.origin || signer->serial < event.serial) return EnvelopeFault::invalid;
    out.statements.push_back({event, std::move(*signer)});
    verified.push_back(each);
  }
  if (verified.size() < needed) return EnvelopeFault::expired;
  envelope.records = std::move(verified);
  return out;
}

}  // namespace quorumor
