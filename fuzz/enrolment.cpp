// Both sides of a join by invitation. The input replaces one part of the exchange (support/seed_node.h). A keymaster
// admits only names and numbers that the invitation allows, and an applicant takes only its own, genuine credential.
#include "input.h"
#include "seed_node.h"
#include "target.h"

using namespace quorumor;

namespace {

ByteVector first_frame_with(const Rumor& record, const ClusterId& cluster, bool from_server) {
  if (!is_record_size(record.kind, record.record.size())) return {};
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors = {record};
  return fuzz::sealed_first_frame(message, cluster, from_server, fuzz::StreamEnd::kExporter);
}

// A holder of the invitation can sign any application.
ByteVector signed_application(const InvitationToken& token, Bytes content) {
  if (content.size() > kSignedContentMax) return {};
  return join_record(content, token.key.sign(SignDomain::application, token.cluster(), content));
}

// The key that the keymaster admits in its answer to the request, if any.
std::optional<PublicKey> key_admitted_by(fuzz::SeedNode& seed, const InvitationToken& token, Bytes request) {
  const ByteVector answer = seed.ask(request);
  Bytes rest = answer;
  const ByteVector plain = seed.take_first_frame(rest, true);
  StreamMessage message;
  if (!decode_stream_message(plain, message) || message.rumors.empty() ||
      message.rumors.front().kind != kDecisionRecord)
    return std::nullopt;
  const auto decision = decode_decision(message.rumors.front().record);
  QUORUMOR_ASSERT(decision.has_value());
  if (decision->outcome != Outcome::admitted) return std::nullopt;
  const auto verified =
      verify_credential(token.authorities(), content_of(decision->record), signature_of(decision->record));
  QUORUMOR_ASSERT(verified && verified.value().credential.name.starts_with("shop-"));
  return verified.value().credential.identity;
}

}  // namespace

FUZZ_TARGET(enrolment, fuzz::mutate_exchange) {
  using Part = fuzz::EnrolmentPart;
  const auto part = static_cast<Part>(fuzz::choose(input, fuzz::kExchangeParts));
  fuzz::SeedNode seed;
  const InvitationToken token = seed.invitation();
  const PublicKey identity = sim::machine_key("shop-1").public_key();
  Applicant applicant(token, identity, "shop-1");
  const ByteVector honest_request = applicant.on_connected(fuzz::StreamEnd::kExporter);

  if (part == Part::request || part == Part::application) {
    const ByteVector request =
        part == Part::request
            ? seed.sealed(input, false)
            : first_frame_with({kApplicationRecord, signed_application(token, input), {}}, token.cluster(), false);
    const auto first = key_admitted_by(seed, token, request);
    const auto second = key_admitted_by(seed, token, honest_request);
    QUORUMOR_ASSERT(first ? !second || second == first : second == identity);  // the invitation has one use
    return;
  }
  const ByteVector answer = part == Part::answer
                                ? seed.sealed(input, true)
                                : first_frame_with({kDecisionRecord, input, {}}, token.cluster(), true);
  applicant.on_data(Bytes(answer).first(answer.size() / 2));
  applicant.on_data(Bytes(answer).subspan(answer.size() / 2));
  if (const auto& bundle = applicant.bundle()) {
    QUORUMOR_ASSERT(decode_bundle(encode_bundle(*bundle)).has_value());
    QUORUMOR_ASSERT(
        verify_credential(token.authorities(), bundle->credential.content, bundle->credential.signature).has_value());
    QUORUMOR_ASSERT(bundle->credential.credential.identity == identity &&
                    bundle->credential.credential.name == "shop-1");
  }
  if (!applicant.is_over()) QUORUMOR_ASSERT(!applicant.on_connected(fuzz::StreamEnd::kExporter).empty());
}
