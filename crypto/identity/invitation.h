// The signed records by which a node is admitted while the authority is offline (docs/protocol/identity.md). An
// admission takes two keys: the invitation's, which the new node holds, and a keymaster's.
//
//   Grant        version u8 = 1 | invitation key 32 | keymaster key 32 | expires i64 s | lifetime u32 s | first u16
//                | end u16 | pattern str8 | zone str8                                 signed by an authority
//   Application  identity key 32 | name str8 | grant record                           signed by the invitation's key
//   Admission    version u8 = 3 | id 16 | number u16 | not_before i64 s | application record
//   Statement    id 16 | H("quorumor admission", admission)                           signed by the keymaster
//
// An admission with its statement's signature is a credential. It has serial 1, no role, and an id that follows from
// the invitation and the number. So an invitation yields at most as many ids as the authority has granted numbers. The
// keymaster signs the short statement so that two admissions under one number fit in a proof against it.
#pragma once

#include "crypto/identity/credential.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::uint8_t kVersionInvited = 3;
inline constexpr Serial kInvitedSerial{1};
inline constexpr std::uint16_t kInvitationUsesMax = 4096;
inline constexpr std::size_t kAdmissionStatement = 16 + 32;
inline constexpr std::size_t kGrantRecordMax = 1 + 32 + 32 + 8 + 4 + 2 + 2 + 2 * (1 + kNameMax) + 64;
inline constexpr std::size_t kApplicationRecordMax = kCredentialContentMax - (1 + 16 + 2 + 8);

// Lets one keymaster admit the holders of one invitation, under the numbers from `first` to before `end`.
struct Grant {
  PublicKey invitation{};
  PublicKey keymaster{};
  WallTime expires;                 // whole seconds
  std::chrono::seconds lifetime{};  // of each credential
  std::uint16_t first = 0;
  std::uint16_t end = 0;
  std::string pattern;  // of names; `*` stands for any characters
  std::string zone;     // may be empty
  friend bool operator==(const Grant&, const Grant&) = default;
};

bool is_valid_pattern(std::string_view pattern) noexcept;
bool matches_pattern(std::string_view pattern, std::string_view name) noexcept;
bool is_valid(const Grant& grant) noexcept;
// Returns the record. Requires: is_valid(grant).
ByteVector sign_grant(const SigningKey& authority, const ClusterId& cluster, const Grant& grant);
// Does not check the signature.
std::optional<Grant> decode_grant(Bytes record);

// A new node's request for admission by one keymaster.
struct Application {
  PublicKey identity{};
  std::string name;  // it may not match the pattern
  Grant grant;
};

// The longest name that fits in a credential under this grant; at least kNameMax.
std::size_t longest_name(const Grant& grant) noexcept;
// Returns the record. Requires: the grant decodes; a valid name of at most longest_name characters.
ByteVector sign_application(const SigningKey& invitation, const ClusterId& cluster, Bytes grant,
                            const PublicKey& identity, std::string_view name);
// Checks no signature.
std::optional<Application> decode_application(Bytes record);
// Checks the grant's signature, then the application's. Requires: the record decodes.
bool verify_application(const Authorities& authorities, Bytes record);

// Names an invitation in commands, and in the record of its introducers.
NodeId invitation_id(const PublicKey& invitation) noexcept;
std::string invitation_text(const PublicKey& invitation);  // the beginning of that id, in hex
NodeId invited_id(const PublicKey& invitation, std::uint16_t number) noexcept;

// Returns the credential's record, which is valid only if the number, the time and the name are within the grant.
// Requires: the application decodes.
ByteVector sign_admission(const SigningKey& keymaster, const ClusterId& cluster, Bytes application,
                          std::uint16_t number, WallTime not_before);
// For decode_credential and verify_credential. The second requires that the content decodes.
Result<Credential, CredentialError> decode_admission(Bytes content);
bool verify_admission(const Authorities& authorities, Bytes content, const Signature& signature);
// Both require the record of an invited member's credential that decodes.
ByteVector admission_statement_record(Bytes credential);
Grant grant_of(Bytes credential);

}  // namespace quorumor
