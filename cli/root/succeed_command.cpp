// `quorumor apply` with a succession: gives the root's order to one node, which passes it on to the whole cluster.
#include "cli/authority/authority_commands.h"
#include "cli/client/asking.h"
#include "cli/client/embedded_node.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/root/node_report.h"
#include "cli/root/planned_guard.h"
#include "cli/root/root_commands.h"
#include "pki/files/turn.h"
#include "pki/times.h"
#include "services/succession/bans.h"
#include "services/succession/operations.h"
#include "services/succession/order/pinned_root.h"
#include "services/succession/order/root_change.h"
#include "services/succession/order/root_text.h"
#include "services/succession/terms.h"
#include "services/views/chain/ownership.h"
#include "services/views/chain/view_order.h"

#include <algorithm>
#include <set>
#include <thread>
#include <utility>

namespace quorumor {
namespace {

constexpr std::chrono::milliseconds kTermLookPause{250};
constexpr Duration kTermWait = 10s;  // without --timeout

// An order that the agent will refuse gets the agent's own answer.
Fallible<void> check_order_is_current(const OrderOptions& o, const Succession& order) {
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
  BOOST_OUTCOME_TRY(const auto term, call_agent(o.dir, GetTerm{}));
  const bool is_signed = !first_unsigned_order(order.head());
  if (!is_signed || status.cluster != to_hex(order.head().cluster()) || term.number >= order.term().number) {
    return success();
  }
  return check_planned_order(o.dir, true, order);
}

// For an order that check_planned_order does not see.
void warn_of_expired_members(const Succession& order) {
  std::vector<std::string> names;
  for (const Succession::Listed& member : order.members()) {
    const Credential listed = decode_credential(content_of(member.record)).value();
    if (listed.not_after <= wall_now()) names.push_back(listed.name);
  }
  if (names.empty()) return;
  warn("the order's credentials of these members have expired: " + some_of(names) +
       "; renew each with `quorumor authority admit --renew NAME --authority DIR --out FILE` at the new authority");
}

// Describes each pair of members between which a lead moves, with the first role or zone in which it does.
api::Texts describe_lead_moves(const AgreedView& present, const AgreedView& next) {
  std::set<std::pair<std::string, std::string>> scopes{{"", ""}};  // role and zone
  for (const ViewMember& member : next.members) {
    scopes.emplace("", member.zone);
    for (const std::string& role : member.roles) {
      scopes.emplace(role, "");
      scopes.emplace(role, member.zone);
    }
  }
  std::set<std::pair<NodeId, NodeId>> seen;
  api::Texts out;
  for (const auto& [role, zone] : scopes) {
    const ViewMember* const from = leader_of(present, {role, zone});
    const ViewMember* const to = leader_of(next, {role, zone});
    if (from == nullptr || to == nullptr || from->id == to->id || !seen.emplace(from->id, to->id).second) continue;
    out.push_back("from " + from->name + " to " + to->name + (role.empty() ? "" : " for the role " + role) +
                  (zone.empty() ? "" : " in the zone " + zone));
  }
  return out;
}

// The order's first view was fixed at the proposal, so a member that has lost the lead since then gets it back.
void warn_of_lead_moves(const std::string& dir, const Succession& order) {
  const auto first = decode_view_order(order.first_view());
  if (!first) return;
  const auto node = read_public_node_report(dir);
  if (!node || !node.value().view) return;
  const Authorities& held = node.value().authorities;
  if (held.cluster() != order.head().cluster() || held.term().number >= order.term().number) return;
  const api::Texts moves = describe_lead_moves(*node.value().view, *first->view);
  if (moves.empty()) return;
  warn(printable("the order sets the leaders as they were proposed, so the lead moves " + some_of(moves) +
                 "; jobs under `lead` move with it"));
}

// The names of the listed members that the agent has not seen running in the new term.
Fallible<std::vector<std::string>> absent_from_term(const std::string& dir, const Succession& order,
                                                    const api::TermStatus& term) {
  BOOST_OUTCOME_TRY(const auto members, ask_members(dir));
  std::set<std::string> settled, absent(term.awaited.begin(), term.awaited.end());
  for (const api::Member& member : members) {
    if (is_running_member(member) || member.state == "evicted") settled.insert(member.id);
  }
  for (const Succession::Listed& member : order.members()) {
    if (!settled.contains(to_hex(member.id))) absent.insert(decode_credential(content_of(member.record)).value().name);
  }
  return std::vector<std::string>(absent.begin(), absent.end());
}

std::string open_bans_text(const api::Texts& ids) {
  if (ids.empty()) return {};
  std::string out =
      "The order lists evicted members, and nodes that missed the eviction accept them. Run this in the new term, with "
      "the new authority:\n";
  for (const std::string& id : ids) out += "  " + ban_ending_command(printable(id)) + "\n";
  return out;
}

Fallible<int> succeed_at_agent(const OrderOptions& o, const Succession& order, Descriptor turn) {
  if (order.order().is_planned && !o.force) {
    BOOST_OUTCOME_TRYV(check_order_is_current(o, order));
  }
  BOOST_OUTCOME_TRYV(call_agent(o.dir, Succeed{make_payload(order.file())}));
  const auto until = std::chrono::steady_clock::now() + (o.timeout != Duration{} ? o.timeout : kTermWait);
  api::TermStatus term;
  std::vector<std::string> absent;
  for (;; std::this_thread::sleep_for(kTermLookPause)) {
    BOOST_OUTCOME_TRY(term, call_agent(o.dir, GetTerm{}));
    BOOST_OUTCOME_TRY(absent, absent_from_term(o.dir, order, term));
    if ((absent.empty() && !term.reason) || std::chrono::steady_clock::now() >= until) break;
    turn = Descriptor();  // other commands need not wait for the members
  }
  if (term.reason) warn(*term.reason);
  std::string said = "Term " + text(term.number) + " has begun here, with the authority " + term.authority + ".\n";
  if (absent.empty()) {
    if (!term.reason) said += "All " + text(order.members().size()) + " listed members have entered it.\n";
  } else {
    said += "These members have not entered it yet: " + printable(some_of(absent)) +
            "\nStart their agents if they have stopped. Each gets the order from another member.\n";
  }
  return print_answer(o.json, said + open_bans_text(term.open_bans),
                      {{"term", term.number},
                       {"running", true},
                       {"awaited", to_array(absent)},
                       {"open_bans", to_array(term.open_bans)}});
}

// The stored orders up to the node's term. A later one may be waiting in the same file.
std::optional<SuccessionHead> followed_orders(const StateDirectory& directory, const Authorities& held) {
  const auto file = directory.service_file(held.cluster(), Terms::kFile);
  const SuccessionPtr stored = file ? Succession::decode(file.value()) : nullptr;
  const Term& own = held.term();
  if (!stored || own.number == 1 || own.number > stored->term().number || stored->head().term(own.number) != own) {
    return std::nullopt;
  }
  SuccessionHead head = stored->head();
  head.orders.resize(own.number - 1);
  return head;
}

// Returns `next` or `present`. Without --root the node may still have a pin, so no refusal suggests the order's root.
Fallible<HeadVerdict> judge_at_stopped_node(const OrderOptions& o, const StateDirectory& directory, Authorities held,
                                            const SuccessionHead& head, bool takes_named_root) {
  const auto pin = parse_root_fingerprint(o.root);
  const auto followed = followed_orders(directory, held);
  const HeadVerdict verdict = judge_with_pin(head, held, pin, followed ? &*followed : nullptr, takes_named_root);
  if (verdict == HeadVerdict::no_root) {
    return fail(
        "this node has no root; put the output of `quorumor root fingerprint` for your keys into its setting root, and "
        "also give it as --root");
  }
  if (verdict != HeadVerdict::next && verdict != HeadVerdict::present) {
    if (pin && !(followed && has_signed_in(*followed, *pin))) held.pin_root(pin);
    const bool may_have_setting = !pin && verdict == HeadVerdict::other_root;
    return fail(refusal_text(verdict, head, held) +
                (may_have_setting ? "; for a stopped node, also give its setting root as --root" : ""));
  }
  // The order replaces the stored ones, so the agent judges it without them at its start.
  if (judge_with_pin(head, held, pin, nullptr, takes_named_root) == verdict) return verdict;
  return fail("only a running node can leave its term for this order; start its agent, and repeat this command");
}

Fallible<int> succeed_at_next_start(const OrderOptions& o, const Succession& order) {
  BOOST_OUTCOME_TRY(const auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const Bundle bundle, member_bundle(directory));
  BOOST_OUTCOME_TRY(const auto guard, directory.lock());
  BOOST_OUTCOME_TRY(const auto verdicts, directory.verdicts(bundle.cluster()));
  const Credential& own = bundle.credential.credential;
  BOOST_OUTCOME_TRY(const HeadVerdict verdict, judge_at_stopped_node(o, directory, stored_authorities(bundle, verdicts),
                                                                     order.head(), !own.has_role(kSharedSecretRole)));
  const std::string term = "term " + text(order.term().number);
  if (verdict == HeadVerdict::next && order.find(own.id, own.identity) == nullptr) {
    return fail("'" + own.name + "' is not on the list of " + term + "; give the order to a member that is");
  }
  if (!has_all(kSupportedFeatures, order.term().features)) {
    return fail(term + " needs a feature that this release lacks; upgrade this node");
  }
  if (verdict == HeadVerdict::next && order.order().is_planned && !o.force) {
    BOOST_OUTCOME_TRYV(check_planned_order(o.dir, false, order));
  }
  const api::Texts banned =
      verdict == HeadVerdict::next && order.order().is_planned ? evicted_on_list(o.dir, order) : api::Texts{};
  if (std::ranges::count(banned, to_hex(own.id)) > 0) {
    return fail("'" + own.name + "' is evicted, so it stays out of " + term + "; give the order to another member");
  }
  BOOST_OUTCOME_TRYV(directory.store_service_file(Terms::kFile, order.file()));
  const std::string said = verdict == HeadVerdict::present
                               ? o.dir + " is in " + term + " already. Its agent is not running.\n"
                               : "Stored the order in " + o.dir + ". Start its agent with its usual options: it " +
                                     "enters " + term + ", and passes the order on.\n";
  return print_answer(o.json, said + open_bans_text(banned),
                      {{"term", order.term().number}, {"running", false}, {"open_bans", to_array(banned)}});
}

}  // namespace

Fallible<int> carry_out_succession(const OrderOptions& o, const Succession& order) {
  if (!o.root.empty() && !parse_root_fingerprint(o.root)) {
    return misuse(std::string("--root takes ") + kRootTextRule);
  }
  BOOST_OUTCOME_TRY(Descriptor turn, wait_for_turn(o.dir));
  if (o.force || !order.order().is_planned) warn_of_expired_members(order);
  if (order.order().is_planned) warn_of_lead_moves(o.dir, order);
  const bool is_running = AdminClient::connect(o.dir).has_value() || is_held(o.dir);
  return is_running ? succeed_at_agent(o, order, std::move(turn)) : succeed_at_next_start(o, order);
}

}  // namespace quorumor
