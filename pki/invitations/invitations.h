// The authority's decisions on invitations: pure functions of its ledger (docs/protocol/identity.md).
#pragma once

#include "pki/ledger.h"

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kLedgerInvitationsMax = 4096;

struct InvitationRequest {
  std::string pattern = "*";
  std::string zone;
  std::size_t uses = 1;
  WallTime expires;  // whole seconds
  std::chrono::seconds lifetime = std::chrono::hours{24 * 365};
  std::vector<std::string> keymasters;  // names; empty: all whose credentials are valid
  Introducers told;
};

// Which of the learned admissions a closure leaves out. Members that the authority has renewed always stay.
struct Voiding {
  bool all = false;
  std::vector<std::string> members;  // names or ids
  bool unknown = false;              // also the admissions that the ledger lacks
};

// A number that a keymaster has issued, whose credential may still be valid, and whose admission the ledger lacks.
struct UnknownAdmission {
  std::size_t invitation = 0;  // in Ledger::invitations
  PublicKey keymaster{};
  std::uint16_t number = 0;
};
std::vector<UnknownAdmission> unknown_admissions(const Ledger& ledger, WallTime now);
// Names the members by id, and their keymasters. Requires: at least one.
std::string describe_unknown(const Ledger& ledger, const std::vector<UnknownAdmission>& unknown);
// The first words, and how many more there are.
std::string some_of(std::vector<std::string> words, std::size_t shown = 20);
// The keymaster's name, or the beginning of its key if the ledger no longer has it.
std::string keymaster_name(const Ledger& ledger, const PublicKey& keymaster);

// Shares the uses evenly between the keymasters. One of the `suspects` gets a share only if the request names it.
Fallible<LedgerInvitation> plan_invitation(const Ledger& ledger, const InvitationRequest& request, const PublicKey& key,
                                           const std::set<NodeId>& suspects, WallTime now);
// `id`: as LedgerInvitation::id shows it, or a beginning that only one has.
Fallible<std::size_t> find_invitation(const Ledger& ledger, const std::string& id);
// An invited member's id follows from its invitation and its number, so the ledger need not have learnt the admission.
struct InvitedAs {
  std::size_t invitation = 0;  // in Ledger::invitations
  std::uint16_t number = 0;
};
// Empty unless the member was admitted by an invitation that has not expired.
std::optional<InvitedAs> find_unexpired_invitation(const Ledger& ledger, const NodeId& member, WallTime now);
// Changes the ledger, and returns at least one closure. Fails if it would void an unknown admission unasked.
Fallible<std::vector<Closure>> close_invitation(Ledger& ledger, const std::string& id, const Voiding& voiding,
                                                WallTime now);

// Both are for a revocation, so they cannot fail. They leave the numbers of unknown admissions open, unless
// `voids_unknown`. An honest keymaster never uses those numbers again.
std::vector<Closure> close_invitation_of(Ledger& ledger, const InvitedAs& member, bool voids_unknown, WallTime now);
std::vector<Closure> close_grants(Ledger& ledger, const PublicKey& keymaster, bool voids_unknown, WallTime now);

}  // namespace quorumor
