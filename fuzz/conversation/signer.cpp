#include "fuzz/conversation/signer.h"

#include "said_again.h"
#include "services/admission/decision.h"
#include "services/state/state_wire.h"
#include "services/sync/testimony.h"
#include "services/views/views.h"

namespace quorumor::fuzz {

void LieSigner::sign(std::span<Rumor> rumors) {
  sign_again(liar_, rumors, buffers_);
  for (Rumor& rumor : rumors) {
    if (rumor.kind == kStateRumor) rumor.record = signed_state_head(rumor.record);
    if (rumor.kind == kTestimonyRecord) rumor.record = signed_testimony(rumor.record);
    if (rumor.kind == kDecisionRecord) rumor.record = signed_decision(rumor.record);
    if (rumor.kind == RumorKind::credential || rumor.kind == kLatestAdmissionRumor) {
      rumor.record = signed_admission(rumor.record);
    }
  }
}

void LieSigner::sign(Message& message) {
  sign({message.rumors.data(), message.rumors.size()});
  if (message.kind == kViewMessage) message.payload = signed_view_message(message.payload);
  if (message.kind == kTestimonyMessage) message.payload = signed_testimony(message.payload);
  if (message.kind == kDecisionMessage) message.payload = signed_decision(message.payload);
}

Bytes LieSigner::signed_channel_message(ChannelId channel, Bytes bytes) {
  if (channel != kStateStream) return bytes;
  auto message = decode_state_message(bytes);
  if (!message || message->type != StateMessage::Type::begin) return bytes;
  message->record = signed_state_head(message->record);
  return buffers_.emplace_back(encode_state_message(*message));
}

Bytes LieSigner::signed_state_head(Bytes record) {
  if (!is_signed_record(record)) return record;
  const auto head = decode_state_head(content_of(record));
  if (!head || head->owner != liar_.id()) return record;
  return buffers_.emplace_back(sign_state_head(liar_.identity, liar_.cluster, *head));
}

Bytes LieSigner::signed_testimony(Bytes bytes) {
  auto testimony = decode_testimony(bytes);
  if (!testimony || testimony->witness != liar_.id()) return bytes;
  testimony->sign(liar_.identity, liar_.cluster);
  return buffers_.emplace_back(to_vector(encode_testimony(*testimony)));
}

Bytes LieSigner::signed_admission(Bytes record) {
  const auto admission = decode_admission_record(record);
  if (!admission || admission->admitted.keymaster != liar_.identity.public_key()) return record;
  const ByteVector statement = admission_statement_record(record);
  const Signature signature = liar_.identity.sign(SignDomain::admission, liar_.cluster, content_of(statement));
  return buffers_.emplace_back(join_record(content_of(record), signature));
}

Bytes LieSigner::signed_decision(Bytes bytes) {
  auto decision = decode_decision(bytes);
  if (!decision || decision->outcome != Outcome::admitted) return bytes;
  decision->record = to_vector(signed_admission(decision->record));
  return buffers_.emplace_back(encode_decision(*decision));
}

Bytes LieSigner::signed_view_message(Bytes bytes) {
  auto message = decode_view_message(bytes);
  if (!message) return bytes;
  if (auto* const proposal = std::get_if<ViewMessage::Proposal>(&message->body)) {
    const ViewPtr view = liar_.services.get<Views>().view();
    if (view && !proposal->change.empty()) proposal->value = change_value(*view, proposal->change);
    proposal->signature = statement_of(message->held, *proposal).sign(liar_.identity, liar_.cluster);
  } else if (auto* const vote = std::get_if<ViewMessage::Vote>(&message->body)) {
    vote->signature = statement_of(message->held, *vote).sign(liar_.identity, liar_.cluster);
  }
  return buffers_.emplace_back(encode_view_message(*message));
}

}  // namespace quorumor::fuzz
