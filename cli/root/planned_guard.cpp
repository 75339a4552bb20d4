#include "cli/root/planned_guard.h"

#include "cli/authority/authority_commands.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/root/node_report.h"
#include "node/io/store/given_renewals.h"
#include "pki/times.h"
#include "services/renewal/renewals.h"
#include "services/views/chain/view_order.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace quorumor {
namespace {

// The members that may vote, and the retained voters.
std::set<NodeId> candidates_in(const AgreedView& view) {
  std::set<NodeId> out;
  for (const ViewMember& member : view.members) {
    if (member.may_vote(view.voting)) out.insert(member.id);
  }
  for (const ViewVoter& voter : view.retained) out.insert(voter.id);
  return out;
}

class PlannedGuard {
 public:
  PlannedGuard(NodeReport node, api::Members members, const Succession& order)
      : node_(std::move(node)), members_(std::move(members)), order_(order) {
    for (const Succession::Listed& member : order.members()) {
      listed_.emplace(member.id, decode_credential(content_of(member.record)).value());
    }
    for (const ByteVector& record : node_.evidence.credentials) {
      if (!is_signed_record(record)) continue;
      const auto verified = verify_credential(node_.authorities, content_of(record), signature_of(record));
      if (!verified) continue;
      const Credential& read = verified.value().credential;
      Credential& newest = held_.try_emplace(read.id, read).first->second;
      if (read.serial > newest.serial) newest = read;
    }
    if (const auto first = decode_view_order(order.first_view())) first_view_ = first->view;
  }

  // A running agent writes its members only every few seconds.
  Fallible<void> ask_for_changed_members() {
    for (const api::Member& member : members_) {
      const auto id = array_from_hex<sizeof(NodeId)>(member.id);
      if (!id) continue;
      const auto [at, is_new] = held_.try_emplace(*id, listed_.contains(*id) ? listed_.at(*id) : Credential{});
      Credential& held = at->second;
      if (is_new) held.serial = {};
      if (held.name == member.name && held.roles == member.roles && held.zone == member.zone) continue;
      BOOST_OUTCOME_TRY(const auto why, ask_why(node_.place, member.id));
      if (!why.serial || why.serial->value() <= held.serial.value) continue;
      held.id = *id;
      held.serial = Serial{why.serial->value()};
      held.name = member.name;
      held.roles = member.roles;
      held.zone = member.zone;
    }
    return success();
  }

  Fallible<void> run() const {
    BOOST_OUTCOME_TRYV(check_nobody_is_readmitted());
    BOOST_OUTCOME_TRYV(check_nobody_is_cut_off());
    BOOST_OUTCOME_TRYV(check_features());
    BOOST_OUTCOME_TRYV(check_credentials());
    BOOST_OUTCOME_TRYV(check_voters());
    BOOST_OUTCOME_TRYV(check_quorum());
    warn_of_renewals();
    return success();
  }

 private:
  // True if it was issued after the proposal. A serial from the authority is at least the second of its issue.
  bool is_later(const Credential& held) const {
    if (const auto listed = listed_.find(held.id); listed != listed_.end()) return held.serial >= listed->second.serial;
    const WallTime proposed_at = order_.order().at;
    return held.not_before > proposed_at || std::cmp_greater(held.serial.value, unix_seconds(proposed_at));
  }

  std::string name_of(const NodeId& id) const {
    return listed_.contains(id) ? listed_.at(id).name : held_.contains(id) ? held_.at(id).name : to_hex(id);
  }

  // A running agent's files may lag, so its members count too.
  Fallible<void> check_nobody_is_readmitted() const {
    Ledger known(node_.authorities.cluster());
    learn_evidence(known, node_.evidence, node_.authorities, wall_now());
    std::set<std::string> evicted;
    for (const api::Member& member : members_) {
      if (member.state == "evicted") evicted.insert(member.id);
    }
    for (const ByteVector& record : node_.evidence.closures) {
      const auto closure = decode_closure(content_of(record));
      for (const auto& [id, held] : held_) {
        if (closure && held.admitted && closure.value().voids(*held.admitted)) evicted.insert(to_hex(id));
      }
    }
    std::vector<std::string> names;
    for (const auto& [id, listed] : listed_) {
      const LedgerEntry* const entry = known.find_id(id);
      const bool is_revoked = entry != nullptr ? known.is_revoked(*entry) : known.find_revocation(id) != nullptr;
      const bool is_convicted =
          node_.convicted.contains(listed.identity) || node_.convicted_by_draws.contains(listed.identity);
      if (is_revoked || is_convicted || evicted.contains(to_hex(id))) names.push_back(listed.name);
    }
    if (names.empty()) return success();
    return fail("these members are revoked or convicted, and the order would readmit them: " + some_of(names) +
                "; propose the order again with --drop NAME for each, or add --force and evict them in the new term");
  }

  Fallible<void> check_nobody_is_cut_off() const {
    std::vector<std::string> names;
    bool are_new = true;
    for (const api::Member& member : members_) {
      const auto id = array_from_hex<sizeof(NodeId)>(member.id);
      if (!id || !is_running_member(member) || listed_.contains(*id)) continue;
      names.push_back(member.name);
      are_new = are_new && held_.contains(*id) && is_later(held_.at(*id));
    }
    if (names.empty()) return success();
    return fail(printable(
        "these running members are not on the order's list, and would be cut off: " + some_of(names) +
        (are_new ? "; they are newer than the order, so propose it again, or add --force"
                 : "; add --force if they are to leave; to keep them, see why the output of "
                   "`quorumor root propose` lists them as left out, or give its --from a node that knows them")));
  }

  // An order may have been signed before the proposal and published after it, so its time says nothing.
  Fallible<void> check_features() const {
    const Features lost = node_.features & kSupportedFeatures & ~kVoters & ~order_.term().features;
    if (lost == 0) return success();
    return fail("the order would switch off " + comma_list(feature_names(lost)) +
                "; add --force if that is intended, or write a new proposal without --feature");
  }

  Fallible<void> check_credentials() const {
    std::vector<std::string> expired, changed;
    for (const auto& [id, listed] : listed_) {
      if (listed.not_after <= wall_now()) expired.push_back(listed.name);
      const auto held = held_.find(id);
      if (held == held_.end() || !is_later(held->second)) continue;
      const Credential& now = held->second;
      const bool has_same_roles = std::ranges::is_permutation(now.roles, listed.roles);
      const bool is_same = has_same_roles && now.zone == listed.zone && now.identity == listed.identity;
      if (!is_same && !now.has_role(kSharedSecretRole)) changed.push_back(listed.name);
    }
    if (!changed.empty()) {
      return fail("the roles, zone or key of these members have changed since the proposal, and the order would undo " +
                  ("that: " + some_of(changed)) + "; propose the order again, or add --force");
    }
    if (expired.empty()) return success();
    return fail("the order's credentials of these members have expired: " + some_of(expired) +
                "; renew those that are to stay and propose the order again, or add --force");
  }

  Fallible<void> check_voters() const {
    if (!node_.view || !first_view_) return success();
    std::vector<NodeId> differing;
    std::ranges::set_symmetric_difference(candidates_in(*node_.view), candidates_in(*first_view_),
                                          std::back_inserter(differing));
    if (differing.empty()) return success();
    const auto names = api::list_of(differing, [this](const NodeId& id) { return name_of(id); });
    return fail("the order's first view and this node's view differ in these voters: " + some_of(names) +
                "; add --force if that is intended or the new term has begun elsewhere; if the voters have changed "
                "since the proposal, write a new one");
  }

  Fallible<void> check_quorum() const {
    if (!first_view_ || members_.empty()) return success();
    std::set<std::string> running;
    for (const api::Member& member : members_) {
      if (is_running_member(member)) running.insert(member.id);
    }
    std::vector<std::string> missing;
    for (const ViewVoter& voter : first_view_->voters) {
      if (!running.contains(to_hex(voter.id))) missing.push_back(name_of(voter.id));
    }
    if (first_view_->voters.size() - missing.size() >= first_view_->quorum()) return success();
    return fail("the order's first view needs " + text(first_view_->quorum()) + " of its " +
                text(first_view_->voters.size()) + " voters, and these do not answer here: " + some_of(missing) +
                "; start them, give --dir a node that reaches them, or add --force");
  }

  void warn_of_renewals() const {
    std::vector<std::string> renewed;
    for (const auto& [id, held] : held_) {
      const auto listed = listed_.find(id);
      if (listed == listed_.end()) continue;
      if (is_later(held) || held.not_after > listed->second.not_after) renewed.push_back(held.name);
    }
    if (renewed.empty()) return;
    warn("the order undoes the renewal of these members, which may be reported as failed for a moment: " +
         some_of(renewed) + "; repeat it with `quorumor authority renew --all --authority DIR --out FILE`");
  }

  NodeReport node_;
  api::Members members_;  // empty: the node is stopped
  const Succession& order_;
  std::map<NodeId, Credential> listed_, held_;  // the order's, and the node's newest
  ViewPtr first_view_;
};

// Renewed credentials that may still be on their way to their members. The agent ignores a damaged file too.
void add_held_renewals(NodeReport& node) {
  for (const std::string_view name : {Renewals::kFile.name, std::string_view(kGivenRenewalsFile)}) {
    const auto bytes = read_file(std::filesystem::path(node.place) / name, kRenewalsBytesMax, Privacy::open);
    const auto list = bytes && bytes.value() ? decode_renewals(*bytes.value()) : std::nullopt;
    if (!list) continue;
    for (const Bytes record : list->credentials) node.evidence.credentials.push_back(to_vector(record));
  }
}

}  // namespace

Fallible<void> check_planned_order(const std::string& dir, bool is_running, const Succession& order) {
  BOOST_OUTCOME_TRY(NodeReport node, read_public_node_report(dir));
  add_held_renewals(node);
  api::Members members;
  if (is_running) {
    BOOST_OUTCOME_TRY(members, ask_members(dir));
    BOOST_OUTCOME_TRY(const auto status, ask_status(dir));
    for (const std::string& name : status.protocol ? status.protocol->features : api::Texts{}) {
      node.features |= parse_feature(name).value_or(0);
    }
  }
  PlannedGuard guard(std::move(node), std::move(members), order);
  BOOST_OUTCOME_TRYV(guard.ask_for_changed_members());
  return guard.run();
}

}  // namespace quorumor
