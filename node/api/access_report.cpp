#include "node/api/access_report.h"

#include "base/duration_text.h"
#include "base/text.h"
#include "node/api/node_context.h"
#include "services/access/access.h"
#include "services/admission/admissions.h"
#include "services/events/events.h"
#include "services/federation/federation.h"

#include <algorithm>

namespace quorumor {
namespace {

// No member and no data has this name, so only the pattern `*` matches it.
constexpr const char* kAnyOtherName = "?";

using Uncovered = AllowRules::Uncovered;

api::Ability ability_for(const AllowRules& rules, const AllowTarget& target, const Principal& member,
                         Uncovered uncovered = Uncovered::accepted) {
  // The member's easiest way to have the target accepted: the deciding rule, and how many signers it needs.
  const AllowRules::Reach reach = rules.reach(target, member, uncovered);
  return {.on = target.text(),
          .signers = reach.signers,
          .by_rule = true,
          .reason = reach.rule ? allow_rule_name(*reach.rule) : "no rule"};
}

// Adds an ability for each of the trigger's targets, and one for the notices that also run the handler.
void add_handler_abilities(const HandlerTrigger& trigger, const EventGate& gate, const Principal& member,
                           bool is_trusted, std::vector<api::Ability>& out) {
  const std::vector<AllowTarget> targets = targets_of(trigger);
  for (const AllowTarget& target : targets) {
    const bool needs_trust = target.kind != AllowKind::check;
    const Uncovered uncovered = needs_trust && !is_trusted ? Uncovered::refused : Uncovered::accepted;
    api::Ability ability = ability_for(gate.access.rules(), target, member, uncovered);
    const bool is_by_trust = needs_trust && !gate.access.rules().reach(target, member, uncovered).rule;
    if (is_by_trust) ability.reason += is_trusted ? ": it is trusted" : ": it is not trusted";
    // A member of this pool can help a quorum even if it is refused alone. All signers of a forwarded event are
    // foreign.
    const bool is_barred = ability.signers == 0U && !member.pool.empty();
    ability.handler = trigger.handler;
    if (trigger.word == "quorum") ability.on.replace(0, ability.on.find(':'), "quorum");
    if (!is_barred && (trigger.word == "quorum" || !is_open_to_one(gate.rules, target))) {
      // One member is not enough, whatever the rules say. Only a user event can have a quorum, so other kinds are
      // refused.
      const bool is_refused = target.kind != AllowKind::user ||
                              (!target.is_prefix && gate.rules.rule_of(target.name) == EventRules::Rule::refused);
      ability.signers = is_refused ? std::optional<api::Count>(0) : std::nullopt;
      ability.reason = trigger.word == "quorum" ? "the handler's trigger" : "[events]";
      if (is_by_trust && !is_trusted && !is_refused) ability.reason += "; another signer must be trusted";
    }
    out.push_back(std::move(ability));
  }
  if (!targets.empty() && trigger.word != "*") return;
  out.push_back({.handler = trigger.handler,
                 .on = trigger.word == "*" ? "member events" : trigger.word,
                 .signers = 1,
                 .by_rule = false,
                 .reason = "no rule limits notices, such as those of joins, leaves and tags"});
}

// Adds an ability for each state prefix and check that a rule names, and one for all others.
void add_data_abilities(const AllowRules& rules, AllowKind kind, const Principal& member,
                        std::vector<api::Ability>& out) {
  const std::size_t before = out.size();
  for (const AllowRule& rule : rules.all()) {
    for (const AllowTarget& target : rule.on) {
      if (target.kind != kind || target.name.empty()) continue;
      const auto added = out.begin() + static_cast<std::ptrdiff_t>(before);
      const bool is_listed = std::ranges::count(added, out.end(), target.text(), &api::Ability::on) > 0;
      if (!is_listed) out.push_back(ability_for(rules, target, member));
    }
  }
  api::Ability rest = ability_for(rules, {kind, kAnyOtherName, /*is_prefix=*/false}, member);
  rest.on = (out.size() > before ? "any other " : "") + AllowTarget{kind}.text();
  out.push_back(std::move(rest));
}

// The abilities of an imagined member of another pool that matches only `term`.
// Gateways forward only events and queries. A rule that needs several signers is met only by a quorum event there.
api::ForwardedSender forwarded_sender(const AllowTerm& term, std::span<const HandlerTrigger> triggers,
                                      const EventGate& gate) {
  Principal member{.pool = term.pool, .name = kAnyOtherName};
  std::string field = "name";
  if (term.field == AllowTerm::Field::role) {
    field = "role";
    member.roles = {term.value};
  } else if (term.field == AllowTerm::Field::zone) {
    field = "zone";
    member.zone = term.value;
  } else {
    member.name = term.value;
    std::ranges::replace(member.name, '*', *kAnyOtherName);
  }
  api::ForwardedSender out{term.pool, term.pool + "/" + field + ":" + term.value};
  const auto is_forwarded = [](const AllowTarget& t) {
    return t.kind == AllowKind::user || t.kind == AllowKind::query;
  };
  for (const HandlerTrigger& trigger : triggers) {
    if (std::ranges::any_of(targets_of(trigger), is_forwarded))
      add_handler_abilities(trigger, gate, member, /*is_trusted=*/false, out.abilities);
  }
  std::erase_if(out.abilities, [](const api::Ability& one) { return !one.by_rule; });
  for (api::Ability& one : out.abilities) {
    if (one.signers > 1U) one.signers.reset();
  }
  return out;
}

// Adds a sender for all members of the pool, and one for each term that names the pool.
void add_forwarded_senders(const std::string& pool, std::span<const HandlerTrigger> triggers, const EventGate& gate,
                           std::vector<api::ForwardedSender>& out) {
  out.push_back(forwarded_sender({AllowTerm::Field::name, pool, "*"}, triggers, gate));
  for (const AllowRule& rule : gate.access.rules().all()) {
    for (const AllowTerm& term : rule.from) {
      if (term.pool != pool) continue;
      api::ForwardedSender sender = forwarded_sender(term, triggers, gate);
      if (std::ranges::count(out, sender.from, &api::ForwardedSender::from) == 0) out.push_back(std::move(sender));
    }
  }
}

// True if some name matches both.
bool patterns_overlap(std::string_view a, std::string_view b) {
  if (a.find('*') == std::string_view::npos) return matches_pattern(b, a);
  if (b.find('*') == std::string_view::npos) return matches_pattern(a, b);
  const auto head = [](std::string_view pattern) { return pattern.substr(0, pattern.find('*')); };
  const auto tail = [](std::string_view pattern) { return pattern.substr(pattern.rfind('*') + 1); };
  return (head(a).starts_with(head(b)) || head(b).starts_with(head(a))) &&
         (tail(a).ends_with(tail(b)) || tail(b).ends_with(tail(a)));
}

// Warns of each rule that refuses the member, but accepts another name that its open invitation admits.
void warn_of_other_names(const AllowRules& rules, const Grant& grant, const Principal& member, api::Texts& out) {
  for (std::size_t i = 0; i < rules.all().size(); ++i) {
    const AllowRule& rule = rules.all()[i];
    const auto term = std::ranges::find_if(rule.from, [&](const AllowTerm& one) {
      return one.field == AllowTerm::Field::name && one.pool.empty() && patterns_overlap(one.value, grant.pattern);
    });
    if (term == rule.from.end() || rule.admits(member)) continue;
    out.push_back("its invitation admits any name like " + grant.pattern + ", so its thief can also pass name:" +
                  term->value + " in " + allow_rule_name(i) + "; close the invitation");
  }
}

// The scopes in which an agreed view can make this member the leader.
api::Texts leadable_scopes(const Principal& member) {
  api::Texts out{"the cluster"};
  for (const std::string& role : member.roles) out.push_back("the role " + role);
  if (!member.zone.empty()) out.push_back("the zone " + member.zone);
  return out;
}

// Warns of targets that an earlier rule hides, and of patterns that look like regular expressions.
api::Texts find_rule_warnings(const AllowRules& rules, const NodeContext& c) {
  api::Texts names;
  c.core.for_each_member([&names](const MemberView& member) { names.emplace_back(member.name); });
  api::Texts out = rules.hidden();
  for (std::string& line : rules.mistaken_patterns(names)) out.push_back(std::move(line));
  return out;
}

}  // namespace

std::vector<AllowTarget> targets_of(const HandlerTrigger& trigger) {
  const auto named = [&](AllowKind kind) {
    return std::vector{
        AllowTarget{kind, trigger.topic, /*is_prefix=*/trigger.topic.empty() || kind == AllowKind::state}};
  };
  if (trigger.word == "user" || trigger.word == "quorum" || trigger.word == "user_event") return named(AllowKind::user);
  if (trigger.word == "query" || trigger.word == "call") return named(AllowKind::query);
  if (trigger.word == "message") return named(AllowKind::message);
  if (trigger.word == "state") return named(AllowKind::state);
  if (trigger.word == "checks") return named(AllowKind::check);
  // A target without a name matches all names of its kind.
  if (trigger.word == "*") return {AllowTarget{AllowKind::user}, AllowTarget{AllowKind::query}};
  return {};
}

bool is_open_to_one(const EventRules& events, const AllowTarget& target) {
  if (target.kind == AllowKind::state || target.kind == AllowKind::check) return true;
  return events.rule_of(target.is_prefix ? kAnyOtherName : target.name) == EventRules::Rule::any_member;
}

Fallible<api::GetAccess::Result> api::GetAccess::serve(const NodeContext& c) const {
  const EventGate& gate = c.services().get<Events>().gate;
  const AllowRules& rules = gate.access.rules();
  Result out;
  out.rule_warnings = find_rule_warnings(rules, c);
  for (const std::string& line : gate.access.untrusted_senders()) out.rule_warnings.push_back(one_line(line));
  Principal member{.name = kAnyOtherName};
  std::optional<NodeId> id;
  bool is_evicted = false;
  if (name) {
    BOOST_OUTCOME_TRY(const auto found, c.find_member(*name));
    id = found.id;
    member = gate.access.find_principal(found.id).value_or(Principal{});
    out.member = found.name;
    out.roles = member.roles;
    out.zone = member.zone;
    c.core.for_each_member(
        [&](const MemberView& m) { is_evicted |= m.id == found.id && m.state == MemberState::evicted; });
  }
  const auto& list_triggers = c.admin.program().triggers;
  const std::vector<HandlerTrigger> triggers = list_triggers ? list_triggers() : std::vector<HandlerTrigger>();
  const bool is_trusted = gate.access.is_trusted(member) || id == c.core.id();
  for (const HandlerTrigger& trigger : triggers)
    add_handler_abilities(trigger, gate, member, is_trusted, out.abilities);
  // The sites are the known pools. Only this node's own pool has no name.
  for (const SiteView& site : c.services().get<Federation>().sites()) {
    if (!name && !site.name.empty()) add_forwarded_senders(site.name, triggers, gate, out.forwarded);
  }
  for (const AllowKind kind : {AllowKind::state, AllowKind::check})
    add_data_abilities(rules, kind, member, out.abilities);
  if (has_all(c.core.stats().features, kViews)) out.leads = leadable_scopes(member);
  if (is_evicted) {
    for (api::Ability& ability : out.abilities)
      ability = {ability.handler, ability.on, /*signers=*/0, /*by_rule=*/false, "its eviction"};
    out.leads.clear();
  }
  for (const auto& open : c.services().get<Admissions>().open_invitations()) {
    if (id && std::ranges::count(open.members, *id) == 0) continue;
    const Grant& grant = open.grant;
    out.invitations.push_back(
        {invitation_text(grant.invitation), grant.pattern, to_text(grant.expires), open.evicted.size()});
    if (id) warn_of_other_names(rules, grant, member, out.warnings);
  }
  if (c.core.credential().has_role(kSharedSecretRole)) {
    out.warnings.emplace_back("with the shared secret, a thief signs any name, role and zone; rules protect nothing");
  }
  return out;
}

}  // namespace quorumor
