// A planned order of the root: its proposal, the decisions that the authority makes while it is being signed, and the
// guards of `root propose` and `apply`.
#include "membership/parts/services/cluster_features.h"
#include "services/succession/order/planned_order.h"
#include "services/views/chain/view_order.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/run/operator.h"
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"
#include "sim/world/succession.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr int kProposalsMax = 10;  // one a period; then the operator of a troubled cluster forces an order
constexpr int kEvictionWaitPeriods = 30;

// The commands read this from the node's directory and its agent.
KnownCluster known_at(const World& world, World::Index node) {
  const NodeParts& state = look_into(world, node);
  KnownCluster out{.features = cluster_features(state), .view = view_of(world, node)};
  for (const Member* const member : state.table.all()) {
    out.credentials[member->id()] = member->renewal() ? member->renewal()->whole() : member->credential->whole();
    if (member->is_live() && !member->is_failed()) out.running.insert(member->id());
  }
  for (World::Index i = 0; i < world.size(); ++i) {
    const Credential& own = world.credential(i).credential;
    if (state.verdicts.is_evicted(own.id, own.identity, own.serial)) out.evicted.insert(own.id);
  }
  return out;
}

OrderConflicts conflicts_at(const World& world, World::Index node, const Succession& order) {
  return find_conflicts(order, known_at(world, node), world.wall_of(node));
}

}  // namespace

// Null if `root propose` refuses the node.
SuccessionPtr Operator::propose_at(Index node) {
  const KnownCluster known = known_at(world_, node);
  if (known.view ? !voters_missing_for_quorum(*known.view, known.running).empty() : newest_view_ != nullptr) {
    run_.note("refuses to propose", node);
    return nullptr;
  }
  TermPlan plan = plan_term(true);
  plan.features |= known.features & kPostQuantum;
  plan.continued = known.view;
  SuccessionPtr order = sign_succession(world_, present_root_keys(world_), next_authority(world_), plan);
  if (!order) return nullptr;
  run_.note("proposes", node);
  // A real authority takes serials from its clock, so later renewals are above the order's.
  for (const Index i : plan.members) run_.issued_[i] = Serial{run_.newest_serial_of(i).value + 1};
  const auto is_dropped = [&](const NodeId& id) {
    const auto machine = world_.find(id);
    return machine && known.view->voter_index(id) && std::ranges::count(plan.members, *machine) > 0 &&
           ViewMember::of(world_.ledger_entry(*machine)).may_vote(known.view->voting);
  };
  if (std::ranges::any_of(conflicts_at(world_, node, *order).changed_voters, is_dropped)) {
    run_.note(std::string(kVoterDropped), node);
  }
  return order;
}

// With `for`, the node is cut off for that long before the proposal, and as long after it.
void Operator::propose(const Action& action) {
  proposer_ = prepare_succession() ? any_of(members()) : std::nullopt;
  if (!proposer_) return;
  const Index node = *proposer_;
  if (action.lasts) {
    on_fault(world_.now() + 2 * *action.lasts);
    run_.isolate({node}, 2 * *action.lasts);
    sleep(*action.lasts);
  }
  proposal_ = cast_.is_reader(node) ? propose_at(node) : nullptr;
}

bool Operator::undoes_renewal(const Succession& order) const {
  return std::ranges::any_of(run_.issued_, [&](const auto& issued) {
    const auto* const listed = order.find(world_.id(issued.first), world_.ledger_entry(issued.first).identity);
    return listed != nullptr && issued.second > listed->serial;
  });
}

// The operator knows of new and discarded machines, even if the node does not.
bool Operator::lists_fleet(const Succession& order) const {
  const auto is_listed = [&](Index i) { return order.find(world_.id(i), world_.ledger_entry(i).identity) != nullptr; };
  const auto first = decode_view_order(order.first_view());
  for (Index i = 0; first && i < cast_.size(); ++i) {
    if (cast_[i].is_discarded && first->view->voter_index(world_.id(i))) return false;
  }
  return std::ranges::all_of(plan_term(true).members, is_listed);
}

// Returns a node at which `apply` accepts `proposal_`. After a refusal the operator proposes again, as it advises.
std::optional<Operator::Index> Operator::find_accepting_node() {
  const Instant began = world_.now();
  const auto is_promised = [&] {
    return is_calm_since(began) && world_.now() < began + wait_max() && !run_.is_stopped();
  };
  for (int attempt = 0; attempt < kProposalsMax || is_promised(); ++attempt) {
    const Machines all = members();
    const auto node = attempt == 0 && proposer_ && std::ranges::count(all, *proposer_) > 0 ? proposer_ : any_of(all);
    if (node && !proposal_) proposal_ = propose_at(*node);
    if (node && proposal_) {
      const bool is_accepted = conflicts_at(world_, *node, *proposal_) == OrderConflicts{};
      if (is_accepted && lists_fleet(*proposal_) && !(is_calm() && undoes_renewal(*proposal_))) return node;
      if (!is_accepted) run_.note("refuses the order", *node);
    }
    proposal_ = nullptr;
    sleep(period_);
  }
  return std::nullopt;
}

// The machines that `order` lists, although the authority has revoked them.
Operator::Machines Operator::revoked_in(const Succession& order) const {
  Machines out;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (cast_[i].revoked && order.find(world_.id(i), world_.ledger_entry(i).identity) != nullptr) out.push_back(i);
  }
  return out;
}

// The cure that `check` advises for a ban. It needs a running member.
void Operator::evict_again(const Machines& banned) {
  for (const Index i : banned) {
    if (const auto by = any_of(members())) {
      revoke_at(*by, i);
    } else {
      world_.call_at(world_.now() + 1s, [this, i] { evict_again({i}); });
    }
    if (world_.is_running(i)) run_.stop_member(i, Fault::crash);
  }
}

// As `authority revoke --from` does, this also closes the machine's invitation.
void Operator::revoke_at(Index by, Index machine) {
  const auto invitation = std::ranges::find_if(invitations_, [machine](const Invitation& held) {
    return !held.is_closed && held.admitted.contains(machine);
  });
  const bool closes = invitation != invitations_.end() && learn_admissions(*invitation, by);
  cast_.revoke(machine);
  run_.note("revoke", machine);
  revoke(world_, machine, by, {}, run_.newest_serial_of(machine));
  if (!closes) return;
  std::vector<InvitedNode> kept;
  for (const auto& [admitted, node] : invitation->admitted) {
    if (learnt_.contains(admitted)) kept.push_back(node);
  }
  run_.note("close-invitation", by);
  invitation->is_closed = !close_invitation(world_, by, invitation->token, kept);
}

// The agent ends `for` later, and its thief keeps the disk. Keymasters stay, and so does a quorum of honest voters.
void Operator::evict(const Action& action) {
  wait_until([this] { return is_agreed(); }, kEvictionWaitPeriods * period_);
  for (const Index i : choose(action)) {
    const bool is_needed = newest_view_ && newest_view_->voter_index(world_.id(i)) &&
                           newest_view_->voters.size() <= newest_view_->quorum() + cast_.byzantine();
    Machines others = members();
    std::erase(others, i);
    const auto by = any_of(others);
    if (!by || is_needed || has_role(i, kKeymasterRole) || spare({i}).empty()) continue;
    on_fault(world_.now());
    run_.disturb(i);
    revoke_at(*by, i);
    sleep(action.lasts.value_or(period_));
    if (world_.is_running(i)) run_.stop_member(i, Fault::crash);
    return;
  }
}

void Operator::promote(const Action& action) {
  const std::string_view role = scenario_.cluster.voters > 0 ? kVoterRole : kOpsRole;
  for (const Index i : choose(action)) {
    if (!cast_.is_reader(i) || has_role(i, role) || world_.spec(i).invited) continue;
    Credential next = world_.ledger_entry(i);
    next.roles.emplace_back(role);
    std::ranges::sort(next.roles);
    next.serial = run_.issued_[i] = Serial{run_.newest_serial_of(i).value + 1};
    run_.note("promote", i);
    install(world_, i, issue_credential(world_.authority(), world_.cluster(), next));
  }
  sleep(action.lasts.value_or(period_));
}

}  // namespace quorumor::sim
