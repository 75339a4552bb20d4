// What the authority remembers of one invitation: its grants, and the admissions that it has learned of.
//
//   grant count u8 | {keymaster key 32 | first u16 | end u16 | closed u8} ... | expires i64 s | lifetime u32 s
//   | pattern str8 | zone str8 | admission count u16 | {number u16 | digest 16 | time i64 s} ...
#pragma once

#include "services/admission/token/invitation_token.h"
#include "wire/closure.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

struct LedgerInvitation {
  struct Range {
    PublicKey keymaster{};
    std::uint16_t first = 0;
    std::uint16_t end = 0;
    bool is_closed = false;
    friend bool operator==(const Range&, const Range&) = default;
  };
  struct Use {
    AdmissionDigest digest{};  // zero: a closure has voided it; all ones: issued, but the ledger lacks the admission
    WallTime at;
    bool is_void() const noexcept { return digest == AdmissionDigest{}; }
    bool is_unknown() const noexcept { return digest == unknown(at).digest; }
    static Use unknown(WallTime latest) noexcept {
      Use out{{}, latest};
      out.digest.fill(std::byte{0xff});
      return out;
    }
    friend bool operator==(const Use&, const Use&) = default;
  };

  PublicKey key{};
  WallTime expires;
  std::chrono::seconds lifetime{};
  std::string pattern;
  std::string zone;
  std::vector<Range> ranges;              // 1 to kGrantsMax
  std::map<std::uint16_t, Use> admitted;  // by number

  Grant grant(const Range& range) const {
    return {key, range.keymaster, expires, lifetime, range.first, range.end, pattern, zone};
  }
  std::string id() const;  // as commands show it
  std::size_t uses() const noexcept;
  // A keymaster issues its numbers in order, so all up to the highest in `admitted` are used. Returns the next one.
  std::uint16_t next_number(const Range& range) const noexcept;
  std::size_t used() const noexcept;
  bool is_closed() const noexcept;
  // Closes the ranges from `first` to before `end`, and returns closures that keep the admissions in `admitted`.
  // No closure covers a number in `spared`. Requires: those numbers are in `admitted`.
  std::vector<Closure> close(std::uint16_t first, std::uint16_t end, const std::set<std::uint16_t>& spared,
                             WallTime now);
  friend bool operator==(const LedgerInvitation&, const LedgerInvitation&) = default;
};

ByteVector encode_ledger_invitation(const LedgerInvitation& invitation);
std::optional<LedgerInvitation> decode_ledger_invitation(const PublicKey& key, Bytes bytes);

}  // namespace quorumor
