// An event for the members of one zone. It travels as an ordinary event with a reserved name, so all members store it
// and pass it on, and its signature covers the zone. Only the zone's members deliver it.
//
//   zone str8 | name str8 | 0 | payload
//   zone str8 | name str8 | 1 | manifest
#pragma once

#include "wire/manifest.h"

#include <string_view>

namespace quorumor {

inline constexpr std::string_view kZonedName = "quorumor.zone";

struct ZonedEvent {
  std::string_view zone{}, name{};
  Bytes payload{};
  std::optional<Manifest> manifest{};  // instead of `payload`

  // The largest payload that needs no manifest. The 3 bytes are the two lengths (a str8 is a length byte and the text)
  // and the 0 or 1. Requires: valid names.
  std::size_t room() const noexcept { return limits::kEventPayload - (3 + zone.size() + name.size()); }
};

// Requires: valid names, and a payload that fits.
ByteVector encode_zoned_event(const ZonedEvent& event);
// Empty if the bytes are malformed or the name is reserved. Views point into `bytes`.
std::optional<ZonedEvent> decode_zoned_event(Bytes bytes) noexcept;

}  // namespace quorumor
