#include "agent/handler_guards.h"

#include "agent/handlers/handlers.h"
#include "agent/handlers/lane.h"
#include "base/suggest.h"
#include "base/text.h"
#include "node/api/access_report.h"

#include <algorithm>
#include <optional>

namespace quorumor {
namespace {

std::string with_origin(const std::string& name, const std::string& origin) {
  return origin.empty() ? name : name + " (" + origin + ")";
}

// The names of a trigger that one rule decides, or that no rule matches.
struct GuardedPart {
  AllowTarget names;
  std::optional<std::size_t> rule;
};

// The last part has all names of `wanted` that the earlier parts lack.
std::vector<GuardedPart> guarded_parts(const AllowRules& rules, const AllowTarget& wanted) {
  std::vector<GuardedPart> out;
  for (std::size_t i = 0; i < rules.all().size(); ++i) {
    for (const AllowTarget& target : rules.all()[i].on) {
      if (target.covers(wanted)) {
        out.push_back({wanted, i});
        return out;
      }
      const auto hides = [&target](const GuardedPart& earlier) { return earlier.names.covers(target); };
      if (wanted.covers(target) && std::ranges::none_of(out, hides)) out.push_back({target, i});
    }
  }
  out.push_back({wanted, std::nullopt});
  return out;
}

std::string allowed_senders(const AgentSettings& settings, const Trigger& trigger, const GuardedPart& part) {
  const EventRules events{settings.quorum_events, settings.refused_events};
  const AllowText* const rule = part.rule ? &settings.allow.all()[*part.rule].text : nullptr;
  if (rule != nullptr && rule->from.empty()) return "nobody";
  const char* const uncovered =
      part.names.kind == AllowKind::check ? "any member" : "role:ops, role:keymaster, this node";
  std::string out = rule != nullptr ? comma_list(rule->from) : uncovered;
  if (rule != nullptr && rule->signers > 1) out.insert(0, std::to_string(rule->signers) + " signers of ");
  if (!is_open_to_one(events, part.names)) {
    const bool has_quorum = part.names.kind == AllowKind::user &&
                            (part.names.is_prefix || events.rule_of(part.names.name) == EventRules::Rule::quorum);
    return has_quorum ? out + ", in a quorum" : "nobody, because of [events]";
  }
  return trigger.word == "quorum" ? out + ", in a quorum" : out;
}

// The user events that handlers take.
std::vector<AllowTarget> handled_events(const AgentSettings& settings) {
  std::vector<AllowTarget> out;
  for (const HandlerTrigger& trigger : triggers_of(settings.handlers)) {
    for (AllowTarget& target : targets_of(trigger)) {
      if (target.kind == AllowKind::user) out.push_back(std::move(target));
    }
  }
  return out;
}

// A handler's event that has nearly the target's name, and needs fewer signers than the target's rule.
std::optional<std::string> meant_event(const AllowRules& rules, const AllowRule& rule, const AllowTarget& target,
                                       const std::vector<AllowTarget>& handled) {
  std::vector<std::string> weaker;
  for (const AllowTarget& event : handled) {
    if (event.is_prefix) continue;
    if (target.covers(event)) return std::nullopt;
    const auto decides = rules.find(event.kind, event.name);
    if (!decides || rules.all()[*decides].text.signers < rule.text.signers) weaker.push_back(event.name);
  }
  return suggest(target.name, weaker);
}

}  // namespace

std::vector<HandlerGuard> handler_guards(const AgentSettings& settings) {
  std::vector<HandlerGuard> out;
  for (const Handler& handler : settings.handlers) {
    const std::string name = with_origin(name_of(handler), handler.origin);
    for (const Trigger& trigger : handler.on) {
      const std::vector<AllowTarget> targets = targets_of({"", trigger.word, trigger.topic});
      for (const AllowTarget& target : targets) {
        const std::vector<GuardedPart> parts = guarded_parts(settings.allow, target);
        for (const GuardedPart& part : parts) {
          const bool is_rest = parts.size() > 1 && &part == &parts.back();
          const std::string on = targets.size() + parts.size() == 2 ? trigger.text() : part.names.text();
          const std::string rule = part.rule ? with_origin("rule " + std::to_string(*part.rule + 1),
                                                           settings.allow.all()[*part.rule].text.origin)
                                             : "none";
          out.push_back({name, (is_rest ? "any other " : "") + on, rule, allowed_senders(settings, trigger, part)});
        }
      }
      if (!targets.empty() && trigger.word != "*") continue;
      out.push_back(
          {name, targets.empty() ? trigger.text() : "member events", "none", "rules do not apply to notices"});
    }
  }
  return out;
}

std::vector<std::string> idle_signer_warnings(const AgentSettings& settings) {
  const std::vector<AllowTarget> handled = handled_events(settings);
  std::vector<bool> guards(settings.allow.all().size());
  for (const AllowTarget& event : handled) {
    for (const GuardedPart& part : guarded_parts(settings.allow, event)) {
      if (part.rule) guards[*part.rule] = true;
    }
  }
  std::vector<std::string> out;
  for (std::size_t i = 0; i < guards.size(); ++i) {
    const AllowRule& rule = settings.allow.all()[i];
    if (rule.text.signers == 1) continue;
    const std::string opening = (rule.text.origin.empty() ? "" : rule.text.origin + ": ") + allow_rule_name(i) +
                                " needs " + std::to_string(rule.text.signers) + " signers for ";
    const std::size_t before = out.size();
    for (const AllowTarget& target : rule.on) {
      if (const auto meant = meant_event(settings.allow, rule, target, handled)) {
        out.push_back(opening + target.text() + ", but does not guard the handler for user:" + *meant +
                      "; correct the name if you meant that event");
      }
    }
    if (guards[i] || out.size() > before) continue;
    out.push_back(opening + comma_list(rule.text.on) +
                  ", but guards no handler; correct its `on`, unless this machine only sends that event");
  }
  return out;
}

}  // namespace quorumor
