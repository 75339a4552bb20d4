#include "services/federation/forwarded_event.h"

#include "base/codec.h"
#include "services/events/event_rules.h"
#include "wire/manifest.h"

namespace quorumor {

Digest query_digest(PoolTag pool, const EventKey& key) noexcept {
  ByteArray<24> numbers{};
  Writer out(numbers);
  out.u64(pool);
  out.u64(key.at.generation.value);
  out.u64(key.at.sequence.value);
  return hash("quorumor forwarded query", {numbers, key.origin});
}

Digest agreed_digest(PoolTag pool, const EventHeader& event) noexcept {
  ByteArray<9> head{};
  Writer out(head);
  out.u64(pool);
  out.u8(event.is_large ? 1 : 0);
  return hash("quorumor forwarded content", {head, event.payload_digest, as_bytes(event.name)});
}

Result<ForwardedEvent, EnvelopeFault> open_envelope(TrustedPools& pools, const Envelope& envelope, WallTime now,
                                                    bool believes) {
  const TrustedPools::Pool* const pool = pools.find(envelope.pool);
  if (pool == nullptr) return EnvelopeFault::unaccepted;
  if (envelope.pool == pools.own() || envelope.payload.size() > limits::kEventPayload) return EnvelopeFault::invalid;
  const Digest payload = event_payload_digest(envelope.payload);
  ForwardedEvent out;
  for (const Envelope::Signed& each : envelope.records) {
    const auto decoded = decode_event(content_of(each.record));
    if (!decoded) return EnvelopeFault::invalid;
    const EventHeader& event = decoded.value();
    if (is_own_name(event.name) || event.payload_digest != payload) return EnvelopeFault::invalid;
    if (event.is_large && !decode_manifest(envelope.payload)) return EnvelopeFault::invalid;
    const bool has_enough_signers = event.policy == EventPolicy::corroborated
                                        ? envelope.records.size() > pool->given.liars
                                        : envelope.records.size() == 1;
    if (!has_enough_signers) return EnvelopeFault::invalid;
    if (!out.statements.empty()) {
      const EventHeader& last = out.statements.back().event;
      if (event.origin <= last.origin || event.name != last.name || event.is_large != last.is_large) {
        return EnvelopeFault::invalid;
      }
    }
    if (event.at > now + EventStore::kSkew || now > event.at + event.ttl + EventStore::kSkew) {
      return EnvelopeFault::expired;
    }
    auto signer = pools.verify(envelope, each, now, believes);
    if (!signer || signer->id != event.origin || signer->serial < event.serial) return EnvelopeFault::invalid;
    out.statements.push_back({event, std::move(*signer)});
  }
  return out;
}

}  // namespace quorumor
