// What a member says of itself: a claim = core + body (docs/protocol/identity.md). The core is small, signed and
// cached; the body is checked by the core's digest of it. A claim's identity is the digest of its core's
// content: the same core under another valid signature is a duplicate, not a conflict.
//
// Core content:  version u8 = 1 | id 16 | serial u64 | generation u64 | incarnation u64 | session key 32
//                | flags u8 (bit 0: leaving; others refused) | next event u64 | body digest 32
//                Version 2 has incarnation u32 | key number u32 (not 0) for the incarnation.
// Body content:  version u8 = 1 | id 16 | protocol min u8 | protocol max u8 | endpoint count u8
//                | {family u8 (4 or 6) | address 4 or 16 | port u16} ... | metadata bytes16 | fields (wire/fields.h)
// Body fields:   1: features u32 | 2: release, printable ASCII without spaces
//                | 3: reach = flags u8 (bit 0: hidden, 1: narrow, 2: no UDP; others ignored) | 0 to 4 relay ids
// A body without fields is valid. Releases up to 0.7 signed such bodies, and member lists still hold them.
#pragma once

#include "base/codec.h"
#include "base/endpoint.h"
#include "base/result.h"
#include "base/strong.h"
#include "crypto/identity/cluster.h"
#include "crypto/primitives/exchange.h"
#include "crypto/primitives/hash.h"
#include "wire/features.h"
#include "wire/former_events.h"

#include <optional>
#include <vector>

namespace quorumor {

inline constexpr std::uint8_t kRecordVersion = 1;  // of every layout here and in records.h

// A generation is the time at which its process began (ms since 1970, or more if an earlier generation was as great),
// and below it this many random bits.
inline constexpr unsigned kGenerationRandomBits = 16;
inline constexpr WallTime began_at(Generation generation) noexcept {
  return wall_from_millis(static_cast<std::int64_t>(generation.value >> kGenerationRandomBits));
}

// The version of a claim: compared lexicographically, the greatest wins.
struct Coordinate {
  Serial serial;
  Generation generation;
  Incarnation incarnation;
  friend constexpr auto operator<=>(const Coordinate&, const Coordinate&) = default;
};

struct Core {
  NodeId id{};
  Coordinate at;
  SessionPublicKey session_key{};
  bool leaving = false;
  Sequence next_event;
  Digest body_digest{};
  KeyNumber key_number = 0;
  friend bool operator==(const Core&, const Core&) = default;
};

// The highest incarnation of a core whose key number is not 0.
inline constexpr Incarnation kRenewedIncarnationMax{0xffff'ffff};

// True if one process may have signed `earlier`, renewed its session key, and then signed `later`. Serials
// do not count, because a new term may lower them.
inline bool renews_key(const Core& later, const Core& earlier) noexcept {
  return later.at.generation == earlier.at.generation && earlier.at.incarnation < later.at.incarnation &&
         earlier.key_number < later.key_number;
}
// True if two cores of one member have one generation, and session keys that no single process would state.
inline bool shows_copy(const Core& a, const Core& b) noexcept {
  return a.at.generation == b.at.generation && a.session_key != b.session_key && !renews_key(a, b) && !renews_key(b, a);
}

struct Body {
  NodeId id{};
  std::uint8_t protocol_min = limits::kVersion;
  std::uint8_t protocol_max = limits::kVersion;
  std::vector<Endpoint> endpoints;  // 1 to 4, usable ones (Endpoint::is_unusable)
  ByteVector metadata;              // at most 512 bytes
  ByteVector fields{};              // encoded, with those that this release does not know
  friend bool operator==(const Body&, const Body&) = default;
};

// How a member can be reached, if not simply by UDP at its endpoints (docs/protocol/paths.md).
struct Reach {
  static constexpr std::size_t kRelaysMax = 4;

  bool is_hidden = false;  // datagrams to its endpoints do not arrive unasked
  bool is_narrow = false;  // long datagrams do not arrive
  bool lacks_udp = false;
  std::vector<NodeId> relays;
  friend bool operator==(const Reach&, const Reach&) = default;
};

struct BodyFields {
  Features features = 0;
  std::string_view release;  // empty: not stated
  Bytes reach;               // for decode_reach
  std::size_t skipped = 0;   // fields that this release does not know
  bool is_retired = false;   // the member gives up its vote (services/views/views.h)
  Bytes root;                // kStatedRootBytes of the fingerprint of the root that it obeys; empty: it has none
  Bytes former_events;       // for FormerEvents (former_events.h)
};
inline constexpr std::size_t kStatedRootBytes = 8;
// Requires: `fields` has no field above 4.
void append_root_field(ByteVector& fields, const Digest& fingerprint);
// Requires: `fields` has no field above 5.
void append_former_events_field(ByteVector& fields, const FormerEvents& events);
// Empty if the fields are not valid. `release` points into them.
std::optional<BodyFields> decode_body_fields(Bytes fields) noexcept;
// Leaves out a release that is not valid.
ByteVector encode_body_fields(Features features, std::string_view release, const Reach& reach = {},
                              bool is_retired = false);
// Requires: BodyFields::reach.
Reach decode_reach(Bytes value);
bool is_valid_release(std::string_view text) noexcept;

// malformed: the bytes do not have the layout. bad_value: they do, with a value that no honest member sends.
enum class ClaimError : std::uint8_t { malformed, bad_value };

// Requires: key number 0, or an incarnation of at most kRenewedIncarnationMax. Ensures: kCoreContent bytes.
ByteArray<limits::kCoreContent> encode_core(const Core& core) noexcept;
Result<Core, ClaimError> decode_core(Bytes content) noexcept;

// Requires: is_valid(body).
ByteVector encode_body(const Body& body);
// An IPv4-mapped IPv6 address is refused, because Endpoint stores it as IPv4: it would be a second encoding.
Result<Body, ClaimError> decode_body(Bytes content);
// Checks counts, sizes and ranges as above: what decode_body accepts and encode_body requires.
bool is_valid(const Body& body) noexcept;
// The id that an undecoded body is about; nullopt if it is too short to have one, or of another version.
std::optional<NodeId> peek_body_id(Bytes content) noexcept;

// One endpoint in the layout of a body. An invalid one is read as unusable. Requires, to write: an IP address.
Endpoint read_endpoint(Reader& in) noexcept;
void write_endpoint(Writer& out, const Endpoint& endpoint) noexcept;

inline Digest core_digest(Bytes content) noexcept { return hash("quorumor core", {content}); }
inline Digest body_digest(Bytes content) noexcept { return hash("quorumor body", {content}); }

}  // namespace quorumor
