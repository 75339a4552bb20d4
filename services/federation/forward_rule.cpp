#include "services/federation/forward_rule.h"

#include "services/events/event_rules.h"

namespace quorumor {

Fallible<void> check_forward_rule(const ForwardRule& rule) {
  if (rule.from == rule.to) return misuse("`from` and `to` both name the pool '" + rule.from + "'; name two pools");
  // EventRules also consists of two lists of patterns, so its check of their syntax and length serves here.
  return check_event_rules({rule.events, rule.queries});
}

}  // namespace quorumor
