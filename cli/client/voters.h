// Keeps an operator from stopping the views by mistake, in an era with named voters.
#pragma once

#include "base/failure.h"
#include "crypto/identity/credential.h"

#include <filesystem>
#include <span>
#include <string>

namespace quorumor {

// What an order does to the voters that it names.
enum class VoteEnding : std::uint8_t {
  at_once,    // a revocation or a forced leave: they cannot vote on their own removal
  by_a_view,  // a credential without the role
};

// Fails if, as far as the agent of `dir` knows, no quorum would remain without these members. Succeeds if the agent
// has no view, or none of them is a named voter.
Fallible<void> check_voters_remain(const std::string& dir, std::span<const NodeId> members, VoteEnding ending);

// Asks the agent to give up its vote, and waits until it has. Returns false if that was forced and did not happen.
Fallible<bool> retire_vote_of(const std::string& dir, bool is_forced);
// For a node without an agent. Fails unless its files show that it is no named voter.
Fallible<void> check_vote_retired(const std::filesystem::path& dir);

}  // namespace quorumor
