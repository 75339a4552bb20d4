#include "mutations.h"
#include "wire/message_unchecked.h"

namespace quorumor::fuzz {
namespace {

using Words = std::array<std::uint64_t, limits::kDatagram / 8>;

// Copies what lies anywhere in memory to where a decoder can read it. Empty if it is too long.
Bytes aligned_in(Words& words, Bytes plain) {
  if (plain.empty() || plain.size() > sizeof words) return {};
  std::memcpy(words.data(), plain.data(), plain.size());
  return std::as_bytes(std::span(words)).first(plain.size());
}

Bytes shortened(Bytes from, Draw& draw) { return from.first(draw.below(from.size() + 1)); }

// One that either message names: a made-up id is nobody's, and ends at the first lookup.
NodeId some_id(const Message& one, const Message& other, Draw& draw) {
  std::vector<NodeId> ids{NodeId{}};
  for (const Message* m : {&one, &other}) {
    if (m->peer != NodeId{}) ids.push_back(m->peer);
    for (const auto& want : m->wants) ids.push_back(want.id);
    for (const Rumor& rumor : m->rumors) {
      if (rumor.record.size() > sizeof(NodeId))
        std::memcpy(ids.emplace_back().data(), &rumor.record[1], sizeof(NodeId));
    }
  }
  return ids[draw.below(ids.size())];
}

// With the fields that a message of the new kind must have.
void change_kind(Message& m, const NodeId& peer, Draw& draw) {
  static constexpr ByteArray<128> kFiller{};
  m.kind = static_cast<MessageKind>(draw.below(kMessageKinds));
  m.peer = peer;
  if (m.sealed.empty()) m.sealed = shortened(kFiller, draw);
  if (m.epoch_key.empty()) m.epoch_key = Bytes(kFiller).first(32);
}

void change_wants(Message& m, const NodeId& id, Draw& draw) {
  if (!m.wants.empty() && (m.wants.size() == m.wants.capacity() || draw.below(2) == 0)) m.wants.erase(m.wants.begin());
  m.wants.push_back({static_cast<RumorKind>(1 + draw.below(kRumorKinds)), id, changed(0, draw)});
}

// Also to values that no honest member sends.
void change_header(Message& m, const Message& other, Draw& draw) {
  switch (draw.below(17)) {
    case 0: change_kind(m, some_id(m, other, draw), draw); break;
    case 1: m.newest_epoch.value = changed(m.newest_epoch.value, draw); break;
    case 2: m.newest_commitment = changed(m.newest_commitment, draw); break;
    case 3: m.digest = changed(m.digest, draw); break;
    case 4: m.sequence.value = changed(m.sequence.value, draw); break;
    case 5: m.belief.generation.value = changed(m.belief.generation.value, draw); break;
    case 6: m.belief.incarnation.value = changed(m.belief.incarnation.value, draw); break;
    case 7: m.belief.state = static_cast<MemberState>(draw.below(8)); break;
    case 8: m.next_event = static_cast<std::uint32_t>(changed(m.next_event, draw)); break;
    case 9: m.epoch.value = changed(m.epoch.value, draw); break;
    case 10: m.epoch_key = shortened(m.epoch_key, draw); break;
    case 11: m.sealed = shortened(m.sealed, draw); break;
    case 12: m.answer = shortened(m.answer, draw); break;
    case 13: m.peer = some_id(m, other, draw); break;
    case 14: change_wants(m, some_id(m, other, draw), draw); break;
    case 15: m.generation.value = changed(m.generation.value, draw); break;
    default: m.incarnation.value = changed(m.incarnation.value, draw);
  }
}

}  // namespace

std::size_t mutate_message(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  Draw draw(seed);
  if (draw.below(4) == 0) {
    change_pointer(buffer.first(size), draw);
    return size;
  }
  Words words, other_words, out;
  Message message, second;
  if (!decode_message(aligned_in(words, buffer.first(size)), message)) return 0;
  static_cast<void>(decode_message(aligned_in(other_words, other), second));
  std::deque<ByteVector> kept;
  for (std::size_t n = 1 + draw.below(3); n > 0; --n) {
    if (draw.below(3) == 0) {
      change_header(message, second, draw);
    } else {
      change_rumors(message.rumors, second.rumors, message.rumors.capacity(), kept, draw);
    }
  }
  return put_mutated(encode_message_unchecked(message, std::as_writable_bytes(std::span(out))), buffer);
}

std::size_t mutate_introduction(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  Draw draw(seed);
  Words words, other_words, out;
  Introduction introduction, second;
  if (draw.below(4) == 0 || !decode_introduction(aligned_in(words, buffer.first(size)), introduction)) {
    change_pointer(buffer.first(size), draw);
    return size;
  }
  const bool has_second = decode_introduction(aligned_in(other_words, other), second).has_value();
  const auto part = draw.below(4) == 0 ? &Introduction::credential : &Introduction::core;
  ByteVector record = to_vector(introduction.*part);
  switch (draw.below(6)) {
    case 0: introduction.reply = !introduction.reply; break;
    case 1:
      if (has_second) record = to_vector(second.*part);
      break;
    default: change_record(record, introduction.credential, draw);
  }
  introduction.*part = record;
  return put_mutated(encode_introduction(introduction, std::as_writable_bytes(std::span(out))), buffer);
}

}  // namespace quorumor::fuzz
