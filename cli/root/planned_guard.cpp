#include "cli/root/planned_guard.h"

#include "cli/authority/authority_commands.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/root/node_report.h"
#include "node/io/store/given_renewals.h"
#include "pki/times.h"
#include "services/renewal/renewals.h"
#include "services/succession/order/planned_order.h"
#include "services/views/chain/view_order.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace quorumor {
namespace {

constexpr const char* kKeepAdvice =
    "--keep NAME=KEY for each that is to stay (`quorumor node public-key` on the member prints KEY)";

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
    KnownCluster known{.credentials = held_, .evicted = find_evicted(), .features = node_.features, .view = node_.view};
    for (const api::Member& member : members_) {
      const auto id = array_from_hex<sizeof(NodeId)>(member.id);
      if (id && is_running_member(member)) known.running.insert(*id);
    }
    const OrderConflicts found = find_conflicts(order_, known, wall_now());
    BOOST_OUTCOME_TRYV(check_nobody_is_readmitted(names_of(found.readmitted)));
    BOOST_OUTCOME_TRYV(check_nobody_is_cut_off(found.cut_off));
    BOOST_OUTCOME_TRYV(check_features(found.lost_features));
    BOOST_OUTCOME_TRYV(check_credentials(names_of(found.changed), names_of(found.expired)));
    BOOST_OUTCOME_TRYV(check_voters(names_of(found.changed_voters)));
    BOOST_OUTCOME_TRYV(check_quorum(names_of(found.missing_voters)));
    warn_of_renewals();
    return success();
  }

  api::Texts evicted_ids() const {
    return api::list_of(find_evicted(), [](const NodeId& id) { return to_hex(id); });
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

  api::Texts names_of(const std::vector<NodeId>& ids) const {
    return api::list_of(ids, [this](const NodeId& id) { return name_of(id); });
  }

  // A running agent's files may lag, so its members count too.
  std::set<NodeId> find_evicted() const {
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
    std::set<NodeId> out;
    for (const auto& [id, listed] : listed_) {
      const LedgerEntry* const entry = known.find_id(id);
      const bool is_revoked = entry != nullptr ? known.is_revoked(*entry) : known.find_revocation(id) != nullptr;
      const bool is_convicted =
          node_.convicted.contains(listed.identity) || node_.convicted_by_draws.contains(listed.identity);
      if (is_revoked || is_convicted || evicted.contains(to_hex(id))) out.insert(id);
    }
    return out;
  }

  static Fallible<void> check_nobody_is_readmitted(const api::Texts& names) {
    if (names.empty()) return success();
    return fail("these members are revoked or convicted, and the order would readmit them: " + some_of(names) +
                "; propose the order again with --drop NAME for each, or add --force and evict them in the new term");
  }

  Fallible<void> check_nobody_is_cut_off(const std::vector<NodeId>& ids) const {
    api::Texts names = names_of(ids);
    std::ranges::sort(names);
    if (names.empty()) return success();
    const std::string refusal =
        "these running members are not on the order's list, and would be cut off: " + some_of(names);
    // A new proposal leaves an expired member out again. The expiry is unset until the agent has stored the member.
    const auto would_be_listed = [this, now = wall_now()](const NodeId& id) {
      const Credential& held = held_.at(id);
      return is_later(held) && (held.not_after == WallTime{} || held.not_after > now);
    };
    if (std::ranges::all_of(ids, would_be_listed)) {
      return fail(printable(
          refusal +
          "; they are newer than the order, so propose it again from a new export of this node, or add --force"));
    }
    return fail(printable(refusal +
                          "; add --force if they are to leave, or propose from a new export of this node, without "
                          "--drop for them and with " +
                          kKeepAdvice));
  }

  static Fallible<void> check_features(Features lost) {
    if (lost == 0) return success();
    return fail(
        "the order would switch off " + comma_list(feature_names(lost)) +
        "; add --force if that is intended, or write a new proposal without --feature, from a new export of this node");
  }

  static Fallible<void> check_credentials(const api::Texts& changed, const api::Texts& expired) {
    if (!changed.empty()) {
      return fail("the roles, zone or key of these members have changed since the proposal, and the order would undo " +
                  ("that: " + some_of(changed)) +
                  "; propose the order again from a new export of this node, or add --force");
    }
    if (expired.empty()) return success();
    return fail("the order's credentials of these members have expired: " + some_of(expired) +
                "; propose the order again with " + kKeepAdvice + ", or add --force");
  }

  static Fallible<void> check_voters(const api::Texts& names) {
    if (names.empty()) return success();
    return fail("the order's first view and this node's view differ in these voters: " + some_of(names) +
                "; add --force if that is intended or the new term has begun elsewhere; if the voters have changed "
                "since the proposal, write a new one");
  }

  Fallible<void> check_quorum(const api::Texts& missing) const {
    if (missing.empty()) return success();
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

api::Texts evicted_on_list(const std::string& dir, const Succession& order) {
  auto node = read_public_node_report(dir);
  return node ? PlannedGuard(std::move(node).value(), {}, order).evicted_ids() : api::Texts{};
}

}  // namespace quorumor
