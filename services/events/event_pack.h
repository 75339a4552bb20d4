// A *pack* is one signed event that holds several events of one origin, so that they share a signature and a rumor.
//
// Terms:
// * The pack covers `count` consecutive sequence numbers, beginning with its own. An event's *index* is its offset.
// * A *section* has all events of the pack with one name.
// * The *head* is the payload of the signed record. It holds a single small section itself. Otherwise the sections
//   are in the *body*, which is an ordinary large payload.
//
//   head     count u16 | 0 | section
//            count u16 | 1 | H("quorumor pack", digests of all sections) | manifest of the body
//   body     {0 | size u32 | salt 16 | section} or {1 | H("quorumor pack section", salt, section)} ...
//   section  name str8 | {index u16 | payload bytes16} ...
//
// A gateway replaces the sections that its rule does not name by their digests. This *excerpt* still verifies under the
// origin's signature, and the salts keep the other pool from guessing the hidden events.
//
// An event for one zone is packed as it would travel alone (zoned_event.h). No other reserved name is valid in a pack.
#pragma once

#include "base/function_ref.h"
#include "base/rng.h"
#include "membership/parts/results/report.h"
#include "wire/manifest.h"
#include "wire/records.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::string_view kPackName = "quorumor.pack";
inline constexpr std::size_t kPackEventsMax = 1024;
inline constexpr std::size_t kPackBytesMax = std::size_t{64} << 10;  // of a body, so that it fits a gateway's carrier

// The views point into the pack, or into the caller's data.
struct PackedEvent {
  std::string_view name{};
  Bytes payload{};
  std::uint16_t index = 0;
};

// An upper bound of the bytes that an event adds to a body, or to an excerpt of it.
constexpr std::size_t packed_size(std::size_t name, std::size_t payload, bool is_new_name) noexcept {
  constexpr std::size_t kOfEvent = 2 + 2, kOfSection = 1 + sizeof(Digest);
  return kOfEvent + payload + (is_new_name ? kOfSection + name : 0);
}

// Returns the head. `publish` gets the body, if there is one, and returns its manifest. Empty if `publish` fails.
// Requires: 2 to kPackEventsMax valid events within kPackBytesMax, each with its place in the list as its index.
std::optional<ByteVector> encode_pack(std::span<const PackedEvent> events, Rng& salts,
                                      FunctionRef<std::optional<Manifest>(const Payload& body)> publish);

struct PackHead {
  std::uint16_t count = 0;
  std::size_t size = 0;  // of the head in bytes
  Digest sections{};     // only with a manifest
  std::optional<Manifest> manifest{};
};
// Reads the head at the start of `bytes`. A body may follow it.
std::optional<PackHead> decode_pack_head(Bytes bytes) noexcept;
// The head of an event that is a valid pack. Any other event with kPackName is an unknown reserved event.
std::optional<PackHead> pack_head_of(const EventHeader& event, Bytes payload) noexcept;

// What a head must state about this body. Empty if the body is malformed.
std::optional<Digest> pack_body_digest(Bytes body);
// The events that are not hidden, by index. Empty if the pack is malformed, or the body does not belong to the head.
std::optional<std::vector<PackedEvent>> open_pack(Bytes head, Bytes body);
// The same for a head that is followed by its body, as it travels between pools.
std::optional<std::vector<PackedEvent>> open_joined_pack(Bytes joined);
// A joined pack that shows only the names that `is_shown` accepts. Empty if it is malformed, or no event remains.
std::optional<ByteVector> pack_excerpt(Bytes joined, FunctionRef<bool(std::string_view name)> is_shown);

// One event of a pack, as the application gets it.
Delivery unpacked(const Delivery& pack, const PackedEvent& event);

}  // namespace quorumor
