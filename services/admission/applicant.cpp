#include "services/admission/applicant.h"

#include "wire/admission_records.h"
#include "wire/closure.h"
#include "wire/first_frame.h"

#include <algorithm>
#include <utility>

namespace quorumor {

// The name picks the first keymaster: that spreads the load, and two nodes of one name meet at the same keymaster.
Applicant::Applicant(const InvitationToken& token, const PublicKey& identity, std::string name)
    : token_(token), identity_(identity), name_(std::move(name)), open_grants_(token.grants) {
  const Digest draw = hash("quorumor first grant", {as_bytes(name_)});
  const auto first = static_cast<std::ptrdiff_t>(load_le<std::uint32_t>(draw.data()) % open_grants_.size());
  std::rotate(open_grants_.begin(), open_grants_.begin() + first, open_grants_.end());
}

ByteVector Applicant::on_connected(const ByteArray<32>& exporter) {
  exporter_ = exporter;
  reader_ = StreamReader(limits::kStreamUnauthenticated);
  is_answered_ = false;
  outcome_.reset();
  refusal_.reset();
  const ByteVector application = sign_application(token_.key, token_.cluster(), open_grants_.front(), identity_, name_);
  application_digest_ = application_digest(application);
  StreamMessage message;
  message.kind = StreamKind::rumors;
  for (const ByteVector& record : token_.endorsements) {
    if (!is_term_record(record)) message.rumors.push_back({RumorKind::endorsement, record, {}});
  }
  message.rumors.push_back({kApplicationRecord, application, {}});
  ByteVector out;
  append_first_frame(message, token_.cluster(), /*from_server=*/false, exporter, out);
  return out;
}

void Applicant::on_data(Bytes data) {
  if (is_answered_) return;
  const StreamReader::Next next = reader_.next(data);
  is_answered_ = next.status != StreamReader::Status::need_more;
  if (next.status == StreamReader::Status::refusal) refusal_ = next.refusal;
  if (next.status != StreamReader::Status::frame) return;
  std::vector<std::uint64_t> storage;  // aligned memory that `plain` points into
  const auto plain = open_first_frame(next.frame, token_.cluster(), /*from_server=*/true, exporter_, storage);
  StreamMessage message;
  if (!plain || !decode_stream_message(*plain, message) || message.rumors.size() != 1) return;
  const auto decision = decode_decision(message.rumors.front().record);
  if (decision && decision->application == application_digest_) on_decision(*decision);
}

void Applicant::on_decision(const Decision& decision) {
  const Grant grant = decode_grant(open_grants_.front()).value_or(Grant{});
  const Outcome outcome = decision.outcome;
  if (outcome == Outcome::admitted && !take_credential(decision.record)) return;
  if (outcome == Outcome::used_up && !proves_used_up(token_.cluster(), grant, decision.record)) return;
  if (outcome == Outcome::closed && !is_closed_by(decision.record, grant)) return;
  outcome_ = outcome;
  if (outcome == Outcome::not_signed) members_term_ = decode_term_record(decision.record).value_or(Term{}).number;
  has_met_closure_ = has_met_closure_ || outcome == Outcome::closed;
  unanswered_ = outcome == Outcome::no_answer ? unanswered_ + 1 : 0;
  if (outcome == Outcome::used_up || outcome == Outcome::closed) {
    open_grants_.erase(open_grants_.begin());
  } else if (outcome == Outcome::no_keymaster || unanswered_ == kUnansweredMax) {
    std::rotate(open_grants_.begin(), open_grants_.begin() + 1, open_grants_.end());
    unanswered_ = 0;
  }
}

bool Applicant::take_credential(Bytes record) {
  if (!is_signed_record(record)) return false;
  auto verified = verify_credential(token_.authorities(), content_of(record), signature_of(record));
  if (!verified) return false;
  const Credential& c = verified.value().credential;
  if (!c.admitted || c.admitted->invitation != token_.key.public_key() || c.identity != identity_ || c.name != name_) {
    return false;
  }
  bundle_ =
      Bundle{token_.authority, token_.label, std::move(verified.value()), token_.endorsements, token_.introducers};
  return true;
}

bool Applicant::is_closed_by(Bytes record, const Grant& grant) const {
  if (const auto repeat = decode_repeat(record)) {
    const auto holds = [&](const AdmissionRecord& one) {
      return grant_of(one.record) == grant && is_genuine(token_.authorities(), one);
    };
    return std::all_of(repeat->begin(), repeat->end(), holds);
  }
  if (!is_signed_record(record)) return false;
  const auto closure = decode_closure(content_of(record));
  return closure && closure.value().covers(grant.invitation, static_cast<std::uint16_t>(grant.end - 1)) &&
         token_.authorities().verify(SignDomain::closure, content_of(record), signature_of(record));
}

}  // namespace quorumor
