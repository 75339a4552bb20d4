#include "services/state/state_wire.h"

#include "base/codec.h"
#include "crypto/identity/record.h"

namespace quorumor {
namespace {

void write_state_request(const StateRequest& request, Writer& writer) {
  writer.u32(static_cast<std::uint32_t>(request.buckets.to_ulong()));
  writer.u32(request.size_max);
  for (const StateHolding& holding : request.holdings) {
    writer.raw(holding.owner);
    writer.u64(holding.rank.generation.value);
    writer.u64(holding.rank.version);
    writer.u64(holding.rank.tag_high);
    writer.u64(holding.rank.tag_low);
    writer.u64(holding.after);
  }
}

bool read_state_request(Reader& reader, StateRequest& request) {
  request.buckets = reader.u32();
  request.size_max = reader.u32();
  while (!reader.failed() && reader.left() > 0) {
    StateHolding holding;
    holding.owner = reader.array<sizeof(NodeId)>();
    holding.rank.generation.value = reader.u64();
    holding.rank.version = reader.u64();
    holding.rank.tag_high = reader.u64();
    holding.rank.tag_low = reader.u64();
    holding.after = reader.u64();
    if (request.holdings.size() == StateRequest::kHoldingsMax) return false;
    if (!request.holdings.empty() && !(request.holdings.back().owner < holding.owner)) return false;
    request.holdings.push_back(holding);
  }
  return true;
}

}  // namespace

ByteVector encode_state_head(const StateHead& head) {
  ByteVector out(StateHead::kContentSize);
  Writer writer(out);
  writer.raw(head.owner);
  writer.u64(head.serial.value);
  writer.u64(head.generation.value);
  writer.u64(head.version);
  writer.i64(unix_millis(head.at));
  writer.u32(head.size);
  writer.raw(head.root);
  return out;
}

std::optional<StateHead> decode_state_head(Bytes content) noexcept {
  Reader reader(content);
  StateHead head;
  head.owner = reader.array<sizeof(NodeId)>();
  head.serial.value = reader.u64();
  head.generation.value = reader.u64();
  head.version = reader.u64();
  head.at = wall_from_millis(reader.i64());
  head.size = reader.u32();
  head.root = reader.array<sizeof(Digest)>();
  const bool is_in_range = head.at >= WallTime{} && head.at <= kRecordTimeMax && head.size <= kStateSizeMax;
  if (!reader.finish() || !is_in_range || head.serial == Serial{}) return std::nullopt;
  return head;
}

ByteVector sign_state_head(const SigningKey& key, const ClusterId& cluster, const StateHead& head) {
  const ByteVector content = encode_state_head(head);
  return join_record(content, key.sign(SignDomain::state, cluster, content));
}

StateRank rank_of(const StateHead& head) {
  const Digest tag = hash("quorumor state head", {encode_state_head(head)});
  return {head.generation, head.version, load_le<std::uint64_t>(tag.data()), load_le<std::uint64_t>(tag.data() + 8)};
}

// The tag covers the whole head, so it is enough to hash that. A sum does not depend on the order of the heads.
void StateSummary::add(const NodeId& owner, const StateRank& rank) noexcept {
  ByteArray<16> key{}, tag{};
  store_le(key.data(), salt);
  store_le(tag.data(), rank.tag_high);
  store_le(tag.data() + 8, rank.tag_low);
  std::uint16_t& sum = hashes[StateBuckets::of(owner)];
  sum = static_cast<std::uint16_t>(sum + siphash(key, tag));
}

EncodedStateSummary encode_state_summary(const StateSummary& summary) noexcept {
  EncodedStateSummary out;
  Writer writer(out.buffer);
  writer.u64(summary.salt);
  for (const std::uint16_t sum : summary.hashes) writer.u16(sum);
  if (summary.departed != 0) writer.u64(summary.departed);
  out.size = writer.finish().size();
  return out;
}

std::optional<StateSummary> decode_state_summary(Bytes bytes) noexcept {
  Reader reader(bytes);
  StateSummary summary;
  summary.salt = reader.u64();
  for (std::uint16_t& sum : summary.hashes) sum = reader.u16();
  if (reader.failed()) return std::nullopt;
  if (reader.left() >= 8) summary.departed = reader.u64();
  return summary;
}

ByteVector encode_state_message(const StateMessage& message) {
  const std::size_t holdings = message.request.holdings.size() * StateHolding::kEncodedSize;
  // This is enough for any type: the type byte, at most two 32-bit fields, and the variable parts.
  ByteVector out(1 + 4 + 4 + holdings + message.record.size() + message.part.size());
  Writer writer(out);
  writer.u8(static_cast<std::uint8_t>(message.type));
  if (message.type == StateMessage::Type::request) write_state_request(message.request, writer);
  if (message.type == StateMessage::Type::begin) {
    writer.raw(message.record);
    writer.u32(message.delta_size);
  }
  writer.raw(message.part);
  out.resize(writer.finish().size());
  return out;
}

std::optional<StateMessage> decode_state_message(Bytes bytes) {
  Reader reader(bytes);
  StateMessage message;
  message.type = static_cast<StateMessage::Type>(reader.u8());
  bool is_valid = false;
  switch (message.type) {
    case StateMessage::Type::request: is_valid = read_state_request(reader, message.request); break;
    case StateMessage::Type::begin:
      message.record = reader.raw(StateHead::kRecordSize);
      message.delta_size = reader.u32();
      message.part = reader.raw(reader.left());
      is_valid = message.part.size() <= message.delta_size && message.delta_size <= state_delta_max(kStateSizeMax);
      break;
    case StateMessage::Type::more:
      message.part = reader.raw(reader.left());
      is_valid = !message.part.empty();
      break;
    case StateMessage::Type::done: is_valid = true; break;
  }
  if (!is_valid || !reader.finish()) return std::nullopt;
  return message;
}

}  // namespace quorumor
