#include "membership/streams/visitor.h"

#include "membership/streams/handshake.h"

#include <utility>
#include <vector>

namespace quorumor {

ByteVector Visitor::on_connected(const ByteArray<32>& exporter) {
  exporter_ = exporter;
  const ByteVector credential = join_record(bundle_.credential.content, bundle_.credential.signature);
  StreamMessage message;
  message.kind = StreamKind::hello;
  Hello& hello = message.hello;
  hello.visit = true;
  hello.features = kSupportedFeatures;
  hello.credential = credential;
  for (const ByteVector& record : bundle_.endorsements) {
    // The bundle keeps the term's record in the same list.
    if (!is_term_record(record)) hello.endorsements.push_back(record);
  }
  hello.proof =
      identity_.sign(SignDomain::session, bundle_.cluster(), session_proof_content(/*server=*/false, exporter));
  ByteVector out;
  append_first_frame(message, bundle_.cluster(), /*from_server=*/false, exporter, out);
  return out;
}

void Visitor::on_data(Bytes data) {
  while (answer_.kind == VisitAnswer::Kind::none) {
    const StreamReader::Next next = reader_.next(data);
    switch (next.status) {
      case StreamReader::Status::need_more: return;
      case StreamReader::Status::bad_length: return refuse(VisitAnswer::Kind::seed_refused, Refusal::malformed);
      case StreamReader::Status::refusal: return refuse(VisitAnswer::Kind::refused, next.refusal);
      case StreamReader::Status::frame: is_open_ ? on_ticket(next.frame) : on_first_frame(next.frame);
    }
  }
}

void Visitor::on_first_frame(Bytes frame) {
  std::vector<std::uint64_t> storage;  // aligned memory that `plain` points into
  const auto plain = open_first_frame(frame, bundle_.cluster(), /*from_server=*/true, exporter_, storage);
  if (!plain) return refuse(VisitAnswer::Kind::seed_refused, Refusal::could_not_open);
  StreamMessage message;
  if (!decode_stream_message(*plain, message)) return refuse(VisitAnswer::Kind::seed_refused, Refusal::malformed);
  if (is_shown_revocation(message)) return refuse(VisitAnswer::Kind::refused, Refusal::revoked);
  if (message.kind != StreamKind::hello) return refuse(VisitAnswer::Kind::seed_refused, Refusal::malformed);
  const auto seed = check_seed(message.hello);
  if (!seed) return refuse(VisitAnswer::Kind::seed_refused, seed.error());
  is_open_ = true;
  answer_.seed = seed.value().name;
}

Result<Credential, Refusal> Visitor::check_seed(const Hello& hello) const {
  if (hello.version_min > limits::kVersion || !has_all(hello.features, kBaseFeatures)) return Refusal::unknown_version;
  if (!is_signed_record(hello.credential)) return Refusal::malformed;
  Authorities authorities = bundle_.authorities();
  for (const Bytes record : hello.endorsements) authorities.endorse(record);
  auto verified = verify_credential(authorities, content_of(hello.credential), signature_of(hello.credential));
  if (!verified) {
    return verified.error() == CredentialError::bad_signature ? Refusal::unknown_authority : Refusal::malformed;
  }
  Credential& seed = verified.value().credential;
  const Validity validity = check_validity(seed, now_);
  if (validity != Validity::valid) return validity == Validity::expired ? Refusal::expired : Refusal::not_yet_valid;
  if (!verify(seed.identity, SignDomain::session, bundle_.cluster(), session_proof_content(/*server=*/true, exporter_),
              hello.proof)) {
    return Refusal::bad_proof;
  }
  return std::move(seed);
}

void Visitor::on_ticket(Bytes frame) {
  const auto ticket = decode_visit_ticket(frame);
  if (!ticket) return refuse(VisitAnswer::Kind::seed_refused, Refusal::malformed);
  answer_.kind = VisitAnswer::Kind::ticket;
  answer_.ticket = *ticket;
}

void Visitor::refuse(VisitAnswer::Kind side, Refusal refusal) {
  answer_.kind = side;
  answer_.refusal = refusal;
}

}  // namespace quorumor
