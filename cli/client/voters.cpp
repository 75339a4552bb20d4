#include "cli/client/voters.h"

#include "cli/client/asking.h"
#include "cli/common/table.h"
#include "node/io/store/state_directory.h"
#include "pki/files/file.h"
#include "services/keys/cluster_options.h"
#include "services/views/chain/view.h"
#include "services/views/operations.h"
#include "services/views/view_log.h"
#include "services/views/view_reasons.h"

#include <algorithm>
#include <chrono>
#include <thread>

namespace quorumor {

Fallible<void> check_voters_remain(const std::string& dir, std::span<const NodeId> members, VoteEnding ending) {
  const auto answer = call_agent(dir, GetView{});
  if (!answer) return success();
  const api::WholeView& view = answer.value();
  const auto is_going = [members](const api::NamedVoter& voter) {
    return std::ranges::any_of(members, [&voter](const NodeId& id) { return to_hex(id) == voter.id; });
  };
  if (std::ranges::none_of(view.named_voters, is_going)) return success();
  // Orphaned views have stopped for good. A stolen keymaster can cause that, and must not delay its revocation by it.
  if (view.reason && view.reason->starts_with(kOrphanedReason)) return success();
  // A voter that has just left counts as reachable, because it may still be voting on its own removal.
  BOOST_OUTCOME_TRY(const api::Members listed, ask_members(dir));
  const auto has_left = [&listed](const api::NamedVoter& voter) {
    return std::ranges::any_of(listed, [&](const api::Member& m) { return m.id == voter.id && m.state == "left"; });
  };
  api::Texts going;
  std::size_t able = 0;
  for (const api::NamedVoter& voter : view.named_voters) {
    if (is_going(voter)) going.push_back(voter.name);
    able += !is_going(voter) && voter.reachable && !has_left(voter) ? 1 : 0;
  }
  BOOST_OUTCOME_TRY(const std::uint32_t beta_ppm, parse_beta(view.beta, "the agent's beta"));
  const std::size_t needed =
      std::max(named_quorum(view.voters - going.size(), beta_ppm), ending == VoteEnding::at_once ? view.quorum : 0);
  if (able >= needed) return success();
  return fail(printable("the views would stop without the vote of " + comma_list(going) + ": the quorum is " +
                        std::to_string(needed) + ", and " + std::to_string(able) +
                        " would be left to vote; start or add a voter first, or give --force"));
}

Fallible<bool> retire_vote_of(const std::string& dir, bool is_forced) {
  constexpr std::chrono::milliseconds kPause{100};
  const std::chrono::seconds patience{is_forced ? 5 : 60};
  const auto until = std::chrono::steady_clock::now() + patience;
  for (;; std::this_thread::sleep_for(kPause)) {
    BOOST_OUTCOME_TRY(const auto answer, call_agent(dir, RetireVote{is_forced}));
    if (answer.retired) return true;
    if (std::chrono::steady_clock::now() >= until) break;
  }
  if (is_forced) return false;
  return fail("this node keeps running and voting, because voters are missing; see `quorumor view --dir " +
              shell_word(dir) +
              "`. It loses its vote when they return, unless you restart it. Then run this command again");
}

Fallible<void> check_vote_retired(const std::filesystem::path& dir) {
  BOOST_OUTCOME_TRY(const auto node, StateDirectory::open(dir));
  BOOST_OUTCOME_TRY(const auto bundle, node.bundle());
  if (!bundle) return success();
  const Credential& own = bundle->credential.credential;
  BOOST_OUTCOME_TRY(const auto stored, read_file(dir / "views", kViewChainBytesMax, Privacy::secret));
  const auto log = stored ? ViewLog::decode(bundle->cluster(), *stored) : std::nullopt;
  const bool may_vote =
      log ? log->view()->voting == Voting::named && log->view()->voter_index(own.id) : own.has_role(kVoterRole);
  if (!may_vote) return success();
  return fail(own.name + " may still be a voter, and only a running agent can give up its vote; start the agent of " +
              dir.string() + " and run this command again, or revoke the node");
}

}  // namespace quorumor
