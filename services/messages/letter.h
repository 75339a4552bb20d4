// The datagrams of direct messages (messages.h defines the terms). Each has exactly one encoding.
//
//   type u8 | sender's generation u64 | number u64 | slot u8 | ...
//   1 small     receiver's generation u64 | name, after a u8 length | payload, at most 512 bytes
//   2 large     receiver's generation u64 | name, after a u8 length | manifest
//   3 knock
//   4 receipt   status u8 | chunks u16
#pragma once

#include "base/strong.h"
#include "wire/manifest.h"

#include <string_view>

namespace quorumor {

// A later message of the same member has a greater id, also after a restart.
struct LetterId {
  Generation generation{};
  std::uint64_t number = 0;
  friend auto operator<=>(const LetterId&, const LetterId&) = default;
};

struct Letter {
  enum class Type : std::uint8_t {
    small = 1,
    large,
    knock,  // short enough for an address that is not validated; it only asks for a receipt
    receipt
  };
  enum class Status : std::uint8_t {
    pending = 1,  // the receiver does not have the whole message yet
    delivered,
    refused,
    restarted  // the message is for another generation of the receiver
  };
  Type type = Type::small;
  LetterId id{};
  std::uint8_t slot = 0;
  Generation receiver{};            // small, large
  std::string_view name{};          // small, large
  Bytes payload{};                  // small
  Manifest manifest{};              // large; of more than limits::kEventPayload bytes
  Status status = Status::pending;  // receipt
  std::uint16_t chunks = 0;         // receipt: how many the receiver has fetched
};

// Requires: a name of at most 255 bytes.
ByteVector encode_letter(const Letter& letter);
// Empty for an unknown type or status, a malformed name, or a wrong size. Views point into `bytes`.
std::optional<Letter> decode_letter(Bytes bytes) noexcept;

}  // namespace quorumor
