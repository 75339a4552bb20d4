// The signed contents that rumors carry, of every kind: '0' credential, '1' core ... (wire/records.h). What is accepted
// has a size that its kind may have, and exactly one encoding: a second one would be a second signed form of the same
// statement. What is signed verifies, and not under another signature. A proof's parts, if they convict anybody, make
// the same proof again. ':' is a query's payload, which says who is asked (services/events/selection.h); ';' a feature
// order.
#include "../tests/wire/messages/record_samples.h"

#include "authority.h"
#include "defense/proof/equivocation.h"
#include "input.h"
#include "list_mutator.h"
#include "reasons.h"
#include "record_choice.h"
#include "services/events/selection.h"
#include "target.h"
#include "wire/tags.h"

using namespace quorumor;

namespace {

using fuzz::Reasons;

constexpr ClusterId kCluster{};

// By RumorKind. An endorsement's decoder gives no reason.
Reasons decoders[] = {Reasons::of<CredentialError>("decode_credential",
                                                   {{{CredentialError::bad_key, CredentialError::bad_signature},
                                                     "verify_credential looks at them"}}),
                      Reasons::of<ClaimError>("decode_core"),
                      Reasons::of<ClaimError>("decode_body"),
                      Reasons::of<RecordError>("decode_accusation"),
                      Reasons::of<AnnouncementError>("decode_announcement", {{{AnnouncementError::bad_signature},
                                                                              "verify_announcement looks at it"}}),
                      Reasons::of<RecordError>("decode_revocation"),
                      Reasons::of<RecordError>("decode_force_leave"),
                      Reasons::of<RecordError>("decode_proof"),
                      Reasons::of<RecordError>("decode_event")};
auto feature_orders = Reasons::of<RecordError>("decode_feature_order");
Reasons& reasons_of(RumorKind kind) {
  return kind == RumorKind::features ? feature_orders : decoders[static_cast<std::size_t>(kind) - 1];
}
auto credentials = Reasons::of<CredentialError>(
    "verify_credential",
    {{{CredentialError::malformed, CredentialError::bad_name, CredentialError::bad_validity}, "they decode before"}});
auto statements = Reasons::of<AnnouncementError>("decode_statement",
                                                 {{{AnnouncementError::bad_signature}, "verify_proof looks at it"}});
fuzz::Outcomes endorsements("decode_endorsement"), questions("decode_question"), tag_lists("decode_tags");

void check_credential(Bytes content) {
  const Credential c = decode_credential(content).value();
  QUORUMOR_ASSERT(check_validity(c, c.not_before) == Validity::valid);
  QUORUMOR_ASSERT(check_validity(c, c.not_before - 2 * kClockTolerance) == Validity::not_yet);
  QUORUMOR_ASSERT(check_validity(c, c.not_after + 2 * kClockTolerance) == Validity::expired);
  const SigningKey& key = fuzz::authority();
  const Signature signature = key.sign(SignDomain::credential, kCluster, content);
  const auto verified = credentials.note(verify_credential(key.public_key(), kCluster, content, signature));
  QUORUMOR_ASSERT(verified.has_value() == (!c.admitted && is_valid_public_key(c.identity)));
  if (verified) QUORUMOR_ASSERT(equal(issue_credential(key, kCluster, c).content, content));
  QUORUMOR_ASSERT(!credentials.note(verify_credential(key.public_key(), kCluster, content, Signature{})));
}

void check_body(Bytes content) {
  const Body body = decode_body(content).value();
  QUORUMOR_ASSERT(peek_body_id(content) == body.id);
  const BodyFields fields = decode_body_fields(body.fields).value();
  QUORUMOR_ASSERT(fields.release.empty() || is_valid_release(fields.release));
  QUORUMOR_ASSERT(decode_body_fields(encode_body_fields(fields.features, fields.release))->features == fields.features);
  QUORUMOR_ASSERT(equal(FormerEvents(fields.former_events).encode(), fields.former_events));
  const Tags tags = decode_tags(body.metadata);
  if (tag_lists.note(!tags.empty())) QUORUMOR_ASSERT(equal(encode_tags(tags).value(), body.metadata));
}

void check_announcement(Bytes content) {
  const Announcement a = decode_announcement(content).value();
  const auto statement = statement_of(content);
  QUORUMOR_ASSERT(decode_statement(statement).value() == static_cast<const AnnouncementHead&>(a));
  QUORUMOR_ASSERT(may_follow(a.parameters, a.parameters));
  QUORUMOR_ASSERT(may_follow(a.parameters, {}) == (!a.is_post_quantum() && may_follow({}, a.parameters)));
  const SigningKey& key = fuzz::authority();
  const Signature signature = sign_announcement(key, kCluster, a).signature;
  QUORUMOR_ASSERT(verify_announcement(key.public_key(), kCluster, content, signature));
  const ByteVector record = join_record(content, signature);
  QUORUMOR_ASSERT(equal(content_of(statement_record(record)), statement));
  QUORUMOR_ASSERT(!prove(RumorKind::announcement, record, {}, ByteVector(limits::kSignature + 1)));  // whose is it?
  QUORUMOR_ASSERT(!verify_announcement(key.public_key(), kCluster, content, Signature{}));
}

// Nothing encodes version 1. It decodes to a valid announcement, verifies as a whole, and proves nothing.
void check_version_1(Bytes content, const Announcement& a) {
  QUORUMOR_ASSERT(is_valid(a) && content_size(RumorKind::announcement).contains(content.size()));
  const SigningKey& key = fuzz::authority();
  const Signature signature = key.sign(SignDomain::announcement, kCluster, content);
  QUORUMOR_ASSERT(verify_announcement(key.public_key(), kCluster, content, signature));
  const Signature of_statement = key.sign(SignDomain::announcement, kCluster, statement_of(content));
  QUORUMOR_ASSERT(!verify_announcement(key.public_key(), kCluster, content, of_statement));
  const ByteVector record = join_record(content, signature);
  QUORUMOR_ASSERT(signed_record_of(record) == record && !decode_statement(statement_of(content)));
  QUORUMOR_ASSERT(!share_number(a, a) && !shows_due_link(a, DrawOrigin{}));
}

void check_proof(Bytes content) {
  const auto proof = decode_proof(content);
  if (!proof) return;
  const Proof& p = proof.value();
  const auto conviction = conviction_of(p);
  QUORUMOR_ASSERT(!conviction || accused_by(p)->id == conviction->id);
  QUORUMOR_ASSERT(misdeed(p) != std::string_view());
  if (p.kind == RumorKind::announcement) {  // the proof has digests in place of the rest
    static_cast<void>(statements.note(decode_statement(content_of(p.first))));
  } else {
    const auto again = prove(p.kind, p.second, p.first, p.credential);
    QUORUMOR_ASSERT(again.has_value() == (conviction || copy_of(p)));
    QUORUMOR_ASSERT(!again || *again == p);
  }
  static const Authorities kTrusted(fuzz::authority().public_key(), kCluster);
  const auto verified = verify_proof(kTrusted, p);
  QUORUMOR_ASSERT(!verified || (conviction && verified->id == conviction->id));
}

// Tags may come in any order, and one of them twice: then another encoding says the same.
void check_question(Bytes payload) {
  const auto question = questions.note(decode_question(payload));
  if (!question) return;
  const auto again = encode_question(question->of, question->payload);
  if (!again) return;  // the values of a tag that came twice may be too many
  const auto second = decode_question(*again);
  QUORUMOR_ASSERT(second && second->of == question->of && equal(second->payload, question->payload));
}

}  // namespace

FUZZ_TARGET(records, fuzz::mutate_list) {
  const std::size_t chosen = fuzz::choose(input, kRumorKinds + 1);
  if (chosen == fuzz::kQuestionChoice) return check_question(input);
  const auto kind = fuzz::kind_of(chosen);
  if (kind == RumorKind::body) static_cast<void>(peek_body_id(input));  // nodes do so first
  if (kind == RumorKind::announcement) {
    const auto a = decode_announcement(input);
    if (a && a.value().is_version_1) return check_version_1(input, a.value());
  }
  const auto again = test::reencoded(kind, input, [kind](auto error) { reasons_of(kind).see(error); });
  if (kind == RumorKind::endorsement) endorsements.note(again.has_value());
  if (!again) return;
  QUORUMOR_ASSERT(equal(*again, input));
  QUORUMOR_ASSERT(content_size(kind).contains(input.size()));
  switch (kind) {
    case RumorKind::credential: return check_credential(input);
    case RumorKind::body: return check_body(input);
    case RumorKind::announcement: return check_announcement(input);
    case RumorKind::proof: return check_proof(input);
    default: return;
  }
}
