// The *admission book* is a keymaster's record on disk. It has the next number of each invitation, so that the
// keymaster never signs a number twice. It also has the most recent admissions, so that an application that is sent
// again gets the same credential. admissions.h defines the terms.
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
  static constexpr std::size_t kInvitationsMax = 4096;
  static constexpr std::size_t kRecentMax = 512;
  static constexpr std::size_t kInvitationBytes = 16 + 2 + 8, kRecentBytes = 32 + 16 + 16 + 2 + 8;  // of one entry
  static constexpr std::size_t kBytesMax = kContainerOverhead + sizeof(ClusterId) + 2 * sizeof(std::uint32_t) +
                                           kInvitationsMax * kInvitationBytes + kRecentMax * kRecentBytes;

  struct Recent {
    Digest application{};
    ByteArray<16> name{};  // a digest of the name, so that entries have a fixed size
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
  // A full book drops the invitation that expired first.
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
