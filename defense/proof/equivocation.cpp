#include "defense/proof/equivocation.h"

#include "crypto/identity/invitation.h"
#include "crypto/identity/record.h"

#include <algorithm>

namespace quorumor {
namespace {

// Whose two stories these are; nullopt if both can be true.
std::optional<NodeId> liar_by_cores(Bytes one, Bytes other) {
  const auto a = decode_core(one), b = decode_core(other);
  const bool contradict = a && b && a.value().id == b.value().id && a.value().at == b.value().at &&
                          a.value().session_key == b.value().session_key && !equal(one, other);
  return contradict ? std::optional(a.value().id) : std::nullopt;
}

std::optional<NodeId> liar_by_events(Bytes one, Bytes other) {
  const auto a = decode_event(one), b = decode_event(other);
  const bool contradict = a && b && a.value().origin == b.value().origin &&
                          a.value().generation == b.value().generation && a.value().sequence == b.value().sequence &&
                          !equal(one, other);
  return contradict ? std::optional(a.value().origin) : std::nullopt;
}

std::optional<NodeId> liar_by_announcements(Bytes one, Bytes other) {
  const auto a = decode_statement(one), b = decode_statement(other);
  const bool contradict = a && b && share_number(a.value(), b.value()) && !equal(one, other);
  return contradict ? std::optional(a.value().signer) : std::nullopt;
}

std::optional<NodeId> liar_by_draw(Bytes announcement, const Credential& signer) {
  const auto a = decode_statement(announcement);
  const bool is_chosen =
      a && signer.draws && a.value().signer_serial == signer.serial && !shows_due_link(a.value(), signer.draws);
  return is_chosen ? std::optional(a.value().signer) : std::nullopt;
}

std::optional<NodeId> liar_by(const Proof& proof, const Credential& signer) {
  if (is_of_draw(proof)) return liar_by_draw(content_of(proof.first), signer);
  const Bytes one = content_of(proof.first), other = content_of(proof.second);
  if (proof.kind == RumorKind::announcement) return liar_by_announcements(one, other);
  if (proof.kind == RumorKind::credential) {
    const bool share_id = equal(one.first(sizeof(NodeId)), other.first(sizeof(NodeId)));
    return share_id && !equal(one, other) ? std::optional(signer.id) : std::nullopt;
  }
  return proof.kind == RumorKind::core ? liar_by_cores(one, other) : liar_by_events(one, other);
}

}  // namespace

std::optional<Proof> prove(RumorKind kind, Bytes one, Bytes other, Bytes credential) {
  const auto story_of = [&](Bytes record) {
    if (kind == RumorKind::credential) return admission_statement_record(record);
    return kind == RumorKind::announcement && !record.empty() ? statement_record(record) : to_vector(record);
  };
  Proof proof{kind, story_of(one), story_of(other), to_vector(credential)};
  if (!other.empty() && !is_valid(proof)) std::swap(proof.first, proof.second);
  if (!is_valid(proof) || (!conviction_of(proof) && !copy_of(proof))) return std::nullopt;
  return proof;
}

std::optional<Copied> copy_of(const Proof& proof) {
  if (proof.kind != RumorKind::core) return std::nullopt;
  const auto a = decode_core(content_of(proof.first)), b = decode_core(content_of(proof.second));
  const auto credential = decode_credential(content_of(proof.credential));
  const bool is_copied = a && b && credential && a.value().id == b.value().id &&
                         a.value().id == credential.value().id && shows_copy(a.value(), b.value());
  if (!is_copied) return std::nullopt;
  return Copied{a.value().id, a.value().at.generation, credential.value().admitted.has_value()};
}

const char* misdeed(const Proof& proof) noexcept {
  if (is_of_draw(proof)) return "an epoch whose observers it has chosen";
  if (proof.kind == RumorKind::announcement) return "two announcements under one number";
  if (proof.kind == RumorKind::credential) return "two admissions under one number";
  return proof.kind == RumorKind::event ? "two events under one number" : "two claims at one coordinate";
}

ClusterId context_of(const Proof& proof, const Authorities& authorities) noexcept {
  return proof.kind == RumorKind::announcement ? authorities.term_id() : authorities.cluster();
}

SignDomain domain_of(const Proof& proof) noexcept {
  if (proof.kind == RumorKind::announcement) return SignDomain::announcement;
  if (proof.kind == RumorKind::credential) return SignDomain::admission;
  return proof.kind == RumorKind::core ? SignDomain::core : SignDomain::event;
}

std::optional<Conviction> accused_by(const Proof& proof) {
  const auto credential = decode_credential(content_of(proof.credential));
  if (!credential) return std::nullopt;
  const Credential& c = credential.value();
  return Conviction{c.id, c.identity, c.serial, c.admitted.has_value()};
}

std::optional<Conviction> conviction_of(const Proof& proof) {
  const auto credential = decode_credential(content_of(proof.credential));
  if (!credential || liar_by(proof, credential.value()) != credential.value().id) return std::nullopt;
  return accused_by(proof);
}

std::optional<Conviction> verify_proof(const Authorities& authorities, const Proof& proof) {
  const auto conviction = conviction_of(proof);
  if (!conviction || !verify_credential(authorities, content_of(proof.credential), signature_of(proof.credential))) {
    return std::nullopt;
  }
  const SignDomain domain = domain_of(proof);
  for (const ByteVector* const story : {&proof.first, &proof.second}) {
    if (story->empty()) continue;  // the first convicts by itself
    if (!verify(conviction->key, domain, context_of(proof, authorities), content_of(*story), signature_of(*story))) {
      return std::nullopt;
    }
  }
  return conviction;
}

}  // namespace quorumor
