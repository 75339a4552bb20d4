// Signs the records that a liar makes in its own name again, after a mutation has changed them: so whatever they say is
// believed as far as a member's word goes. For the rumors of a datagram and of a stream.
#pragma once

#include "node/core/parts.h"
#include "signing.h"

#include <deque>

namespace quorumor::fuzz {

// All others are signed by the authority, or by nobody.
inline bool is_signed_by_members(RumorKind kind) {
  return kind == RumorKind::core || kind == RumorKind::accusation || kind == RumorKind::announcement ||
         kind == RumorKind::event;
}

// Announcements name their signer behind a version and a kind, all others behind the version.
inline bool is_made_by(const Rumor& rumor, const NodeId& id) {
  const std::size_t at = rumor.kind == RumorKind::announcement ? 2 : 1;
  const Bytes content = rumor.content();
  return content.size() >= at + id.size() && equal(content.subspan(at, id.size()), id);
}

// With the digests of what goes beside the record, or a node would drop a changed payload or body unread: an event gets
// its payload's, and a core gets that of the member's first body among `beside`.
inline ByteVector content_to_sign(const Rumor& rumor, std::span<const Rumor> beside) {
  if (auto event = decode_event(rumor.content()); rumor.kind == RumorKind::event && event) {
    event.value().payload_size = static_cast<std::uint16_t>(rumor.payload.size());
    event.value().payload_digest = event_payload_digest(rumor.payload);
    if (is_valid(event.value())) return encode_event(event.value());
  }
  if (auto core = decode_core(rumor.content()); rumor.kind == RumorKind::core && core) {
    for (const Rumor& body : beside) {
      if (body.kind != RumorKind::body || peek_body_id(body.record) != core.value().id) continue;
      core.value().body_digest = body_digest(body.record);
      return to_vector(encode_core(core.value()));
    }
  }
  return to_vector(rumor.content());
}

// The records inside a proof keep their contents, and so their order.
inline ByteVector with_signed_parts(const NodeParts& liar, Proof proof) {
  for (ByteVector* const part : {&proof.first, &proof.second}) {
    if (part->empty() || !is_made_by({proof.kind, *part, {}}, liar.id())) continue;
    *part = sign_content(liar.identity, liar.cluster, proof.kind, content_of(*part));
  }
  return encode_proof(proof);
}

// The rumors of one message. `records` keeps what the rumors view then.
inline void sign_again(const NodeParts& liar, std::span<Rumor> rumors, std::deque<ByteVector>& records) {
  for (Rumor& rumor : rumors) {
    if (rumor.kind == RumorKind::proof) {
      if (const auto proof = decode_proof(rumor.record)) {
        rumor.record = records.emplace_back(with_signed_parts(liar, proof.value()));
      }
    } else if (is_signed_by_members(rumor.kind) && is_made_by(rumor, liar.id())) {
      rumor.record =
          records.emplace_back(sign_content(liar.identity, liar.cluster, rumor.kind, content_to_sign(rumor, rumors)));
    }
  }
}

// A record that comes alone: an introduction's core, or the announcement of a ring's entry.
inline Bytes signed_again(const NodeParts& liar, RumorKind kind, Bytes record, std::deque<ByteVector>& records) {
  Rumor rumor{kind, record, {}};
  sign_again(liar, {&rumor, 1}, records);
  return rumor.record;
}

}  // namespace quorumor::fuzz
