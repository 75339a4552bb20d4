#include "services/succession/order/planned_order.h"

#include "defense/quorum/committee.h"
#include "services/views/chain/view_order.h"

#include <algorithm>
#include <iterator>

namespace quorumor {
namespace {

// The members that may vote, and the retained voters.
std::set<NodeId> candidate_ids(const AgreedView& view) {
  std::set<NodeId> out;
  for (const ViewMember& member : view.members) {
    if (member.may_vote(view.voting)) out.insert(member.id);
  }
  for (const ViewVoter& voter : view.retained) out.insert(voter.id);
  return out;
}

// True if the member was renewed after the proposal, with other rights or another key. The listed serial is above all
// that were issued before the proposal, so a lower one means that there was no such renewal.
bool has_changed_since(const Credential& listed, const Credential& held) {
  // Under a shared secret a member signs its own credential, so its serial shows no renewal by the authority.
  if (held.serial < listed.serial || held.has_role(kSharedSecretRole)) return false;
  return !std::ranges::is_permutation(held.roles, listed.roles) || held.zone != listed.zone ||
         held.identity != listed.identity;
}

}  // namespace

ViewPtr continued_view(const AgreedView& held, std::uint32_t era,
                       const std::function<const Credential*(const NodeId&)>& staying) {
  std::vector<ViewMember> ranked = held.members, members;
  std::ranges::sort(ranked, {}, &ViewMember::rank);
  for (const ViewMember& member : ranked) {
    if (const Credential* const entry = staying(member.id)) members.push_back(ViewMember::of(*entry));
  }
  const ViewPtr first = first_view(era, held.beta_ppm, held.seed, std::move(members), held.voting, held.lease);
  if (!first) return nullptr;
  AgreedView view = *first;
  for (const ViewVoter& voter : held.retained) {
    const Credential* const entry = staying(voter.id);
    if (entry != nullptr && ViewMember::of(*entry).may_vote(held.voting)) {
      view.retained.push_back({entry->id, entry->identity});
    }
  }
  // As in any change of a view, each candidate (a member that may vote, or a retained voter) that is gone for good
  // lowers the number of liars by one. Named voters derive it from their count alone. It stays below a third of the
  // candidates.
  const std::size_t candidates = view.candidates(), gone = held.candidates() - std::min(held.candidates(), candidates);
  const std::size_t kept = held.voting == Voting::named ? 0 : held.liars - std::min(held.liars, gone);
  view.liars = std::max<std::size_t>(tolerated_liars(candidates, held.beta_ppm), std::min(kept, (candidates - 1) / 3));
  return seal_view(std::move(view));  // derives the digest and the voters
}

std::vector<NodeId> voters_missing_for_quorum(const AgreedView& view, const std::set<NodeId>& running) {
  std::vector<NodeId> missing;
  for (const ViewVoter& voter : view.voters) {
    if (!running.contains(voter.id)) missing.push_back(voter.id);
  }
  if (view.voters.size() - missing.size() >= view.quorum()) missing.clear();
  return missing;
}

OrderConflicts find_conflicts(const Succession& order, const KnownCluster& known, WallTime now) {
  // An order for a feature may have been signed before the proposal and published after it, so its time says nothing.
  // The feature kVoters only says that the bootstrap's views had named voters, so an order may drop it.
  OrderConflicts out{.lost_features = known.features & kSupportedFeatures & ~kVoters & ~order.term().features};
  for (const Succession::Listed& member : order.members()) {
    const Credential listed = decode_credential(content_of(member.record)).value();
    if (known.evicted.contains(member.id)) out.readmitted.push_back(member.id);
    if (listed.not_after <= now) out.expired.push_back(member.id);
    const auto held = known.credentials.find(member.id);
    if (held != known.credentials.end() && has_changed_since(listed, held->second)) out.changed.push_back(member.id);
  }
  for (const NodeId& id : known.running) {
    if (!std::ranges::binary_search(order.members(), id, {}, &Succession::Listed::id)) out.cut_off.push_back(id);
  }
  const auto first = decode_view_order(order.first_view());
  if (!first) return out;
  if (known.view) {
    std::ranges::set_symmetric_difference(candidate_ids(*known.view), candidate_ids(*first->view),
                                          std::back_inserter(out.changed_voters));
  }
  if (!known.running.empty()) out.missing_voters = voters_missing_for_quorum(*first->view, known.running);
  return out;
}

}  // namespace quorumor
