// The authority's signed statement about a member. A credential binds a NodeId that the authority chose to an identity
// key, a name, a zone and roles, for a limited time. The highest serial of an id wins: issuing a new credential renews
// a member, replaces a stolen key, and is the only way to readmit a revoked member.
//
// Content, little-endian, signed by the authority under SignDomain::credential (ClusterId is in the signature,
// hence not repeated in the content):
//   version u8 | id 16 | identity key 32 | serial u64 | not_before i64 s | not_after i64 s
//   | name str8 | zone str8 | role count u8 | role str8 ... | first draw u64, tip 32 in version 2
// Version 1 states no draws. Version 2 requires the role keymaster, and is never longer than version 1 may be: that
// role's name is short. Version 3 is an invited member's, and a keymaster signs it (invitation.h).
#pragma once

#include "base/names.h"
#include "base/result.h"
#include "base/strong.h"
#include "base/time.h"
#include "crypto/identity/authorities.h"
#include "crypto/keys/draw_chain.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kRolesMax = 4;
inline constexpr std::size_t kCredentialContentMax = 1 + 16 + 32 + 3 * 8 + (1 + kNameMax) * (2 + kRolesMax) + 1;
inline constexpr std::string_view kKeymasterRole = "keymaster";
inline constexpr std::string_view kVoterRole = "voter";  // votes on agreed views, in an era with named voters
// Of a node that has admitted itself by the cluster's passphrase (pki/shared_secret.h).
inline constexpr std::string_view kSharedSecretRole = "shared-secret";
static_assert(kKeymasterRole.size() + 8 + 32 <= kNameMax, "a credential with draws fits kCredentialContentMax");
// Clocks differ: new sessions check a credential's validity with this tolerance at both ends. Expiry never changes the
// state of a member.
inline constexpr std::chrono::seconds kClockTolerance{3600};

using AdmissionDigest = ByteArray<16>;

// How an invited member got its credential (invitation.h).
struct Admitted {
  PublicKey invitation{};
  PublicKey keymaster{};
  std::uint16_t number = 0;
  AdmissionDigest digest{};  // of the credential's content
  friend bool operator==(const Admitted&, const Admitted&) = default;
};

struct Credential {
  NodeId id{};
  PublicKey identity{};
  Serial serial;
  WallTime not_before;  // whole seconds
  WallTime not_after;
  std::string name;
  std::string zone;  // may be empty
  std::vector<std::string> roles;
  std::optional<DrawOrigin> draws;     // only of a keymaster, which cannot begin epochs without it
  std::optional<Admitted> admitted{};  // empty if the authority has signed the credential

  bool has_role(std::string_view role) const noexcept;
  friend bool operator==(const Credential&, const Credential&) = default;
};

enum class CredentialError : std::uint8_t { malformed, bad_key, bad_name, bad_validity, bad_signature };
enum class Validity : std::uint8_t { valid, not_yet, expired };

// A credential as it is sent: the signed bytes, the signature, and the decoded credential.
struct SignedCredential {
  ByteVector content;
  Signature signature{};
  Credential credential;
};

// True if the name, zone, roles and draws together fit kCredentialContentMax. Only a long name can exceed it.
bool fits_credential(const Credential& credential) noexcept;

// Requires: valid names that fit, not_before < not_after, at most kRolesMax roles, draws only with the role keymaster,
// and not `admitted`.
ByteVector encode_credential(const Credential& credential);
// Checks layout, names and validity range, and accepts only an exact encoding. Does not check the signature, nor
// whether the key is valid: that costs as much as a signature check, and anybody can send an invalid key.
Result<Credential, CredentialError> decode_credential(Bytes content);

// Also requires a valid identity key.
SignedCredential issue_credential(const SigningKey& authority, const ClusterId& cluster, Credential credential);
// Checks the signature, and then the key.
Result<SignedCredential, CredentialError> verify_credential(const PublicKey& authority, const ClusterId& cluster,
                                                            Bytes content, const Signature& signature);
// As above, under any of the cluster's authorities.
Result<SignedCredential, CredentialError> verify_credential(const Authorities& authorities, Bytes content,
                                                            const Signature& signature);
// Checks the signature alone, of a content that is already decoded: for the credentials of all members, whose keys the
// authority has checked (docs/adr/admission.md). Of an invited member it
// checks the key too.
Result<SignedCredential, CredentialError> verify_credential(const Authorities& authorities, Credential decoded,
                                                            Bytes content, const Signature& signature);
Validity check_validity(const Credential& credential, WallTime now) noexcept;

}  // namespace quorumor
