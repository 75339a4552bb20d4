// The authority's decisions on invitations: pure functions of its ledger (docs/protocol/invitations.md).
#pragma once

#include "pki/ledger.h"

#include <chrono>
#include <cstdint>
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
};

// Shares the uses evenly between the keymasters.
Fallible<LedgerInvitation> plan_invitation(const Ledger& ledger, const InvitationRequest& request, const PublicKey& key,
                                           WallTime now);
// `id`: as LedgerInvitation::id shows it, or a beginning that only one has.
Fallible<std::size_t> find_invitation(const Ledger& ledger, const std::string& id);
// Changes the ledger, and returns at least one closure.
Fallible<std::vector<Closure>> close_invitation(Ledger& ledger, const std::string& id, const Voiding& voiding,
                                                WallTime now);
// The same for all grants to a keymaster; it may have none.
std::vector<Closure> close_grants(Ledger& ledger, const PublicKey& keymaster, WallTime now);
// Notes a verified credential of an invited member under its invitation, which the ledger may lack after a restore.
// False if the admission is void.
bool learn_admission(Ledger& ledger, const Credential& credential, const Grant& grant, bool even_closed);
// Marks the ranges that a verified closure ends, after the admissions that it keeps were learned.
void learn_closure(Ledger& ledger, const Closure& closure);

}  // namespace quorumor
