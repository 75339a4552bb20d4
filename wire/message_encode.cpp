#include "wire/large_answer.h"
#include "wire/message_unchecked.h"
#include "wire/segment.h"

#include <algorithm>

namespace quorumor {
namespace {

using segment::padded;
using segment::struct_size;
using segment::to_data;

constexpr std::size_t kMessageTagOffset = 50;  // as `capnp compile -ocapnp` shows it

void write_relay(const Message& from, schema::Relay::Builder to) {
  to.setPeer(to_data(from.peer));
  to.setSealed(to_data(from.sealed));
}

void write_hint(const Message& from, schema::Hint::Builder to) {
  to.setSubject(to_data(from.peer));
  to.setGeneration(from.generation.value);
  to.setIncarnation(from.incarnation.value);
}

void write_wants(const Message& from, schema::Message::Builder to) {
  auto wants = to.initWant(static_cast<unsigned>(from.wants.size()));
  for (unsigned i = 0; i < from.wants.size(); ++i) {
    const WantItem& item = from.wants[i];
    schema::Want::Builder want = wants[i];
    want.setKind(static_cast<std::uint8_t>(item.kind));
    want.setIdLow(load_le<std::uint64_t>(item.id.data()));
    want.setIdHigh(load_le<std::uint64_t>(item.id.data() + 8));
    want.setCoordinate(item.coordinate);
  }
}

void write_kind(const Message& from, schema::Message::Builder to) {
  if (from.is_unknown) return segment::set_reserved_member(to, kMessageTagOffset);
  if (is_service_kind(from.kind)) {
    schema::ServiceMessage::Builder service = to.initService();
    service.setKind(static_cast<std::uint8_t>(from.kind));
    if (!from.payload.empty()) service.setPayload(to_data(from.payload));
    return;
  }
  switch (from.kind) {
    case MessageKind::ping: return from.notes.empty() ? to.setPing() : to.setPingWithNotes(to_data(from.notes.bytes()));
    case MessageKind::ack: return from.notes.empty() ? to.setAck() : to.setAckWithNotes(to_data(from.notes.bytes()));
    case MessageKind::nack: return to.setNack();
    case MessageKind::relay: return write_relay(from, to.initRelay());
    case MessageKind::relayed: return write_relay(from, to.initRelayed());
    case MessageKind::hint: return write_hint(from, to.initHint());
    case MessageKind::want: return write_wants(from, to);
    case MessageKind::epoch_key_request: return to.initEpochKeyRequest().setEpoch(from.epoch.value);
    case MessageKind::epoch_key: {
      schema::EpochKey::Builder key = to.initEpochKey();
      key.setEpoch(from.epoch.value);
      key.setKey(to_data(from.epoch_key));
      return;
    }
    case MessageKind::answer: {
      if (!from.manifest.empty()) to.initLargeAnswer().setManifest(to_data(from.manifest));
      schema::Answer::Builder answer = from.manifest.empty() ? to.initAnswer() : to.getLargeAnswer().initAnswer();
      answer.setStatus(static_cast<std::uint8_t>(from.status));
      answer.setReceipt(from.is_receipt);
      answer.setTruncated(from.is_truncated);
      if (!from.answer.empty()) answer.setPayload(to_data(from.answer));
      return;
    }
  }
}

std::size_t kind_size(const Message& message) noexcept {
  if (message.is_unknown) return 0;
  switch (message.kind) {
    case MessageKind::ping:
    case MessageKind::ack: return padded(message.notes.bytes().size());
    case MessageKind::nack: return 0;
    case MessageKind::relay:
    case MessageKind::relayed:
      return struct_size<schema::Relay>() + padded(message.peer.size()) + padded(message.sealed.size());
    case MessageKind::hint: return struct_size<schema::Hint>() + padded(message.peer.size());
    case MessageKind::want: return segment::kWord + message.wants.size() * struct_size<schema::Want>();
    case MessageKind::epoch_key_request: return struct_size<schema::EpochKeyRequest>();
    case MessageKind::epoch_key: return struct_size<schema::EpochKey>() + padded(message.epoch_key.size());
    case MessageKind::answer:
      return struct_size<schema::Answer>() + padded(message.answer.size()) +
             (message.manifest.empty() ? 0 : struct_size<schema::LargeAnswer>() + padded(message.manifest.size()));
  }
  return struct_size<schema::ServiceMessage>() + padded(message.payload.size());
}

bool has_sound_parts(const Message& m) noexcept {
  if (m.is_unknown) return m.kind == MessageKind::want && m.wants.empty();
  switch (m.kind) {
    case MessageKind::relay:
    case MessageKind::relayed: return m.sealed.size() > limits::kShortOverhead && m.sealed.size() <= limits::kDatagram;
    case MessageKind::want:
      return std::all_of(m.wants.begin(), m.wants.end(), [](const WantItem& item) { return item.is_valid(); });
    case MessageKind::epoch_key_request: return m.epoch.value != 0;
    case MessageKind::epoch_key: return m.epoch.value != 0 && m.epoch_key.size() == 32;
    case MessageKind::answer: return m.has_sound_answer() && (m.manifest.empty() || is_large_answer(m));
    default: return m.kind < MessageKind{kMessageKinds} || is_service_kind(m.kind);
  }
}

// What decode_message would refuse. Whatever is built here honestly passes; were something else built, it would be lost
// at every receiver and count against its sender.
bool is_sound(const Message& m) noexcept {
  return m.newest_epoch.value != 0 && m.belief.state <= MemberState::evicted && has_sound_parts(m) &&
         std::all_of(m.rumors.begin(), m.rumors.end(), [](const Rumor& rumor) {
           if (rumor.kind == kReservedRumor) return true;
           const bool may_have_payload = is_service_kind(rumor.kind) || (rumor.kind == RumorKind::event &&
                                                                         rumor.payload.size() <= limits::kEventPayload);
           return is_valid(rumor.kind) && is_record_size(rumor.kind, rumor.record.size()) &&
                  (rumor.payload.empty() || may_have_payload);
         });
}

void write_message(const Message& from, schema::Message::Builder to) {
  to.setNewestEpoch(from.newest_epoch.value);
  to.setNewestCommitment(from.newest_commitment);
  to.setDigest(from.digest);
  to.setSequence(from.sequence.value);
  to.setBeliefGeneration(from.belief.generation.value);
  to.setBeliefIncarnation(from.belief.incarnation.value);
  to.setBeliefState(static_cast<std::uint8_t>(from.belief.state));
  to.setNextEvent(from.next_event);
  to.setEventSummary(from.event_summary);
  write_kind(from, to);
  if (from.rumors.empty()) return;
  segment::write_rumors({from.rumors.data(), from.rumors.size()},
                        to.initRumors(static_cast<unsigned>(from.rumors.size())));
}

}  // namespace

std::size_t message_size(const Message& without_rumors) noexcept {
  return segment::kWord + struct_size<schema::Message>() + kind_size(without_rumors);
}

MutableBytes encode_message(const Message& message, MutableBytes out) noexcept {
  return is_sound(message) ? encode_message_unchecked(message, out) : MutableBytes{};
}

MutableBytes encode_message_unchecked(const Message& message, MutableBytes out) noexcept {
  const std::size_t size = message_size(message) + segment::rumors_size({message.rumors.data(), message.rumors.size()});
  return segment::write_datagram<schema::Message>(size, out, [&message](schema::Message::Builder root) {
    write_message(message, root);
  });
}

}  // namespace quorumor
