// Asks a running agent for its invited members, and gives it the closures of an order.
#pragma once

#include "pki/authority_record.h"
#include "services/admission/account.h"

#include <span>
#include <string>
#include <vector>

namespace quorumor {

Fallible<Account> ask_admissions(const std::string& dir);
// The other members, listed or not, that the order would evict, because its closures do not list them. Each is given by
// its name, or by its id if another member holds that name.
Fallible<std::vector<std::string>> voided_members(const std::string& dir, const AuthorityRecord& order);
// Publishes the order's further closures.
Fallible<void> publish_closures(const std::string& dir, const AuthorityRecord& order);

struct PublishedClosures {
  std::string text;                   // closures_text of the published ones, and the members that they evict
  std::vector<std::string> withheld;  // ids of invitations
  std::vector<std::string> spared;    // the members that their closures would evict, as in voided_members
};
// Publishes the closures of revocations that the agent has taken. Unless `is_forced`, it withholds those of an
// invitation if they would evict a further member.
Fallible<PublishedClosures> close_after_revoking(const std::string& dir, std::span<const AuthorityRecord> revocations,
                                                 bool is_forced);
// Says what was withheld and why. Requires: something was.
std::string withheld_text(const PublishedClosures& closures);
// One line for each invitation that a revocation closes, wholly or in part.
std::string closures_text(const AuthorityRecord& order);

}  // namespace quorumor
