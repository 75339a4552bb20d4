#include "wire/claims.h"

#include "base/assert.h"
#include "wire/fields.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint8_t kRenewedCoreVersion = 2;
constexpr std::uint8_t kLeavingFlag = 1;
constexpr std::uint8_t kFeaturesField = 1;
constexpr std::uint8_t kReleaseField = 2;
constexpr std::uint8_t kReachField = 3;
constexpr std::uint8_t kRetiredField = 4, kRootField = 5, kFormerEventsField = 7;
constexpr unsigned kHiddenFlag = 1, kNarrowFlag = 2, kNoUdpFlag = 4;

ByteVector encode_reach(const Reach& reach) {
  ByteVector out{static_cast<std::byte>((reach.is_hidden ? kHiddenFlag : 0) | (reach.is_narrow ? kNarrowFlag : 0) |
                                        (reach.lacks_udp ? kNoUdpFlag : 0))};
  for (const NodeId& relay : reach.relays) out.insert(out.end(), relay.begin(), relay.end());
  return out;
}

}  // namespace

// Where the family says v6 the address must be one: Endpoint folds a mapped IPv4 address into v4, and what
// decodes to the same value must not have two encodings.
Endpoint read_endpoint(Reader& in) noexcept {
  const std::uint8_t family = in.u8();
  if (family == static_cast<std::uint8_t>(Endpoint::Family::v4)) {
    const auto a = in.array<4>();
    const std::uint16_t port = in.u16();
    return Endpoint::v4(std::to_integer<std::uint8_t>(a[0]), std::to_integer<std::uint8_t>(a[1]),
                        std::to_integer<std::uint8_t>(a[2]), std::to_integer<std::uint8_t>(a[3]), port);
  }
  if (family == static_cast<std::uint8_t>(Endpoint::Family::v6)) {
    const auto address = in.array<16>();
    const Endpoint endpoint = Endpoint::v6(address, in.u16());
    if (endpoint.family == Endpoint::Family::v6) return endpoint;
  }
  return {};  // of no family, hence unusable
}

void write_endpoint(Writer& out, const Endpoint& endpoint) noexcept {
  out.u8(static_cast<std::uint8_t>(endpoint.family));
  out.raw(Bytes(endpoint.address).first(endpoint.family == Endpoint::Family::v4 ? 4 : 16));
  out.u16(endpoint.port);
}

ByteArray<limits::kCoreContent> encode_core(const Core& core) noexcept {
  ByteArray<limits::kCoreContent> content;
  Writer out(content);
  QUORUMOR_ASSERT(core.key_number == 0 || core.at.incarnation <= kRenewedIncarnationMax);
  out.u8(core.key_number == 0 ? kRecordVersion : kRenewedCoreVersion);
  out.raw(core.id);
  out.u64(core.at.serial.value);
  out.u64(core.at.generation.value);
  out.u64(core.at.incarnation.value | std::uint64_t{core.key_number} << 32);
  out.raw(core.session_key);
  out.u8(core.leaving ? kLeavingFlag : 0);
  out.u64(core.next_event.value);
  out.raw(core.body_digest);
  QUORUMOR_ASSERT(out.finish().size() == content.size());
  return content;
}

Result<Core, ClaimError> decode_core(Bytes content) noexcept {
  Reader in(content);
  Core core;
  const std::uint8_t version = in.u8();
  core.id = in.array<16>();
  core.at.serial.value = in.u64();
  core.at.generation.value = in.u64();
  core.at.incarnation.value = version == kRenewedCoreVersion ? in.u32() : in.u64();
  if (version == kRenewedCoreVersion) core.key_number = in.u32();
  core.session_key = in.array<32>();
  const std::uint8_t flags = in.u8();
  core.next_event.value = in.u64();
  core.body_digest = in.array<32>();
  if (!in.finish()) return ClaimError::malformed;
  if (version != kRecordVersion && core.key_number == 0) return ClaimError::bad_value;
  if ((flags & ~unsigned{kLeavingFlag}) != 0) return ClaimError::bad_value;
  core.leaving = flags == kLeavingFlag;
  return core;
}

bool is_valid_release(std::string_view text) noexcept {
  return !text.empty() && text.size() <= limits::kRelease &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

std::optional<BodyFields> decode_body_fields(Bytes fields) noexcept {
  if (fields.size() > limits::kBodyFields) return std::nullopt;
  BodyFields out;
  const auto skipped = read_fields(fields, [&out](std::uint8_t tag, Bytes value) {
    if (tag == kFeaturesField) {
      Reader in(value);
      out.features = in.u32();
      return in.finish() ? FieldReading::known : FieldReading::bad_value;
    }
    if (tag == kReachField) {
      out.reach = value;
      const bool is_whole = value.size() % sizeof(NodeId) == 1 && value.size() / sizeof(NodeId) <= Reach::kRelaysMax;
      return is_whole ? FieldReading::known : FieldReading::bad_value;
    }
    if (tag == kRetiredField) {
      out.is_retired = true;
      return value.empty() ? FieldReading::known : FieldReading::bad_value;
    }
    if (tag == kRootField) {
      out.root = value;
      return value.size() == kStatedRootBytes ? FieldReading::known : FieldReading::bad_value;
    }
    if (tag == kFormerEventsField) {
      out.former_events = value;
      return FormerEvents::is_valid(value) ? FieldReading::known : FieldReading::bad_value;
    }
    if (tag != kReleaseField) return FieldReading::unknown;
    out.release = as_text(value);
    return is_valid_release(out.release) ? FieldReading::known : FieldReading::bad_value;
  });
  if (!skipped) return std::nullopt;
  out.skipped = *skipped;
  return out;
}

Reach decode_reach(Bytes value) {
  Reader in(value);
  const unsigned flags = in.u8();
  Reach reach{(flags & kHiddenFlag) != 0, (flags & kNarrowFlag) != 0, (flags & kNoUdpFlag) != 0, {}};
  reach.relays.resize(in.left() / sizeof(NodeId));
  for (NodeId& relay : reach.relays) relay = in.array<16>();
  return reach;
}

ByteVector encode_body_fields(Features features, std::string_view release, const Reach& reach, bool is_retired) {
  ByteArray<sizeof(Features)> bits;
  store_le(bits.data(), features);
  ByteVector out;
  append_field(out, kFeaturesField, bits);
  if (is_valid_release(release)) append_field(out, kReleaseField, as_bytes(release));
  if (reach != Reach{}) append_field(out, kReachField, encode_reach(reach));
  if (is_retired) append_field(out, kRetiredField, {});
  return out;
}

void append_root_field(ByteVector& fields, const Digest& fingerprint) {
  append_field(fields, kRootField, Bytes(fingerprint).first(kStatedRootBytes));
}

void append_former_events_field(ByteVector& fields, const FormerEvents& events) {
  if (const ByteVector value = events.encode(); !value.empty()) append_field(fields, kFormerEventsField, value);
}

bool is_valid(const Body& body) noexcept {
  if (body.protocol_min < 1 || body.protocol_min > body.protocol_max) return false;
  if (body.endpoints.empty() || body.endpoints.size() > limits::kEndpoints) return false;
  for (const Endpoint& endpoint : body.endpoints) {
    if (endpoint.is_unusable()) return false;
  }
  if (body.protocol_max < 2 && !body.fields.empty()) return false;
  return body.metadata.size() <= limits::kMetadata && decode_body_fields(body.fields).has_value();
}

ByteVector encode_body(const Body& body) {
  QUORUMOR_ASSERT(is_valid(body));
  ByteArray<limits::kBody> buffer;
  Writer out(buffer);
  out.u8(kRecordVersion);
  out.raw(body.id);
  out.u8(body.protocol_min);
  out.u8(body.protocol_max);
  out.u8(static_cast<std::uint8_t>(body.endpoints.size()));
  for (const Endpoint& endpoint : body.endpoints) write_endpoint(out, endpoint);
  out.bytes16(body.metadata);
  out.raw(body.fields);
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

Result<Body, ClaimError> decode_body(Bytes content) {
  Reader in(content);
  Body body;
  const std::uint8_t version = in.u8();
  body.id = in.array<16>();
  body.protocol_min = in.u8();
  body.protocol_max = in.u8();
  const std::size_t count = in.u8();
  if (in.failed()) return ClaimError::malformed;
  if (version != kRecordVersion || count > limits::kEndpoints) return ClaimError::bad_value;
  body.endpoints.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const Endpoint endpoint = read_endpoint(in);
    if (in.failed()) return ClaimError::malformed;
    if (endpoint.is_unusable()) return ClaimError::bad_value;
    body.endpoints.push_back(endpoint);
  }
  const Bytes metadata = in.bytes16();
  const Bytes fields = body.protocol_max >= 2 ? in.raw(in.left()) : Bytes{};
  if (!in.finish() || !decode_body_fields(fields)) return ClaimError::malformed;
  if (metadata.size() > limits::kMetadata) return ClaimError::bad_value;
  body.fields = to_vector(fields);
  body.metadata = to_vector(metadata);
  if (!is_valid(body)) return ClaimError::bad_value;
  return body;
}

std::optional<NodeId> peek_body_id(Bytes content) noexcept {
  Reader in(content);
  const std::uint8_t version = in.u8();
  const NodeId id = in.array<16>();
  if (in.failed() || version != kRecordVersion) return std::nullopt;
  return id;
}

}  // namespace quorumor
