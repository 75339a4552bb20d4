// What a keymaster keeps on disk of its admissions: the next number of each invitation, so that it never signs one
// twice, and the latest admissions, so that a repeated application gets the same credential.
//
// "QADMS1" | cluster id 32 | count u32 | {invitation id 16 | next u16 | expires i64 s} ...
// | count u32 | {application digest 32 | name digest 16 | id 16 | number u16 | time i64 s} ... | checksum
#pragma once

#include "crypto/identity/invitation.h"
#include "crypto/primitives/container.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

namespace quorumor {

class AdmissionBook {
 public:
  static constexpr std::size_t kInvitationsMost = 4096;
  static constexpr std::size_t kRecentMost = 512;
  static constexpr std::size_t kBytesMax = kContainerOverhead + 32 + 8 + kInvitationsMost * 26 + kRecentMost * 74;

  struct Recent {
    Digest application{};
    ByteArray<16> name{};
    NodeId id{};
    std::uint16_t number = 0;
    WallTime at;  // whole seconds
  };

  std::uint16_t next_number(const Grant& grant) const noexcept;
  // By invitation id.
  std::map<NodeId, std::uint16_t> next_numbers() const;
  // False if the book is full of invitations that have not expired.
  bool has_room(const Grant& grant, WallTime now) const noexcept;
  // Requires: has_room; the number is at least next_number.
  const Recent& add(const Application& application, const Digest& digest, std::uint16_t number, WallTime now);
  // Both return nullptr if there is none; the second returns the latest.
  const Recent* find(const Digest& application) const noexcept;
  const Recent* find_name(std::string_view name) const noexcept;

  ByteVector encode(const ClusterId& cluster) const;
  static std::optional<AdmissionBook> decode(const ClusterId& cluster, Bytes bytes);

 private:
  struct Use {
    std::uint16_t next = 0;
    WallTime expires;
  };
  using Uses = std::map<NodeId, Use>;
  Uses::const_iterator first_to_expire() const noexcept;

  Uses uses_;                  // by invitation id
  std::deque<Recent> recent_;  // oldest first
};

}  // namespace quorumor
