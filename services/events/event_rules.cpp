#include "services/events/event_rules.h"

#include "base/typed_text.h"
#include "wire/event_names.h"

#include <algorithm>

namespace quorumor {
namespace {

// Case is ignored: otherwise one member could send `Deploy` past a rule for `deploy`.
bool matches(std::string_view pattern, std::string_view name) {
  if (pattern.ends_with('*')) {
    pattern.remove_suffix(1);
    name = name.substr(0, pattern.size());
  }
  return pattern.size() == name.size() && lower_case(pattern) == lower_case(name);
}

}  // namespace

bool matches_any_pattern(const std::vector<std::string>& patterns, std::string_view name) noexcept {
  return std::any_of(patterns.begin(), patterns.end(), [&](const std::string& p) { return matches(p, name); });
}

bool is_own_name(std::string_view name) noexcept { return name.substr(0, kOwnNames.size()) == kOwnNames; }

Fallible<void> check_application_name(std::string_view name) {
  if (!is_own_name(name)) return success();
  return misuse("'" + std::string(name) + "': event names that begin with '" + std::string(kOwnNames) +
                "' are for what nodes tell one another; choose another name");
}

EventRules::Rule EventRules::rule_of(std::string_view name) const noexcept {
  if (matches_any_pattern(refused, name)) return Rule::refused;
  return matches_any_pattern(quorum, name) ? Rule::quorum : Rule::any_member;
}

bool EventRules::admits(const Delivery& event) const noexcept {
  const Rule rule = rule_of(event.topic);
  return rule == Rule::any_member || (rule == Rule::quorum && event.needs_quorum);
}

Fallible<void> check_event_pattern(std::string_view pattern) {
  if (pattern == "*") return success();
  std::string_view name = pattern;
  if (!name.empty() && name.back() == '*') name.remove_suffix(1);
  if (is_event_name(name)) return check_application_name(name);
  return misuse("'" + std::string(pattern) + "' is neither an event name (" + kEventNameRule +
                ") nor the beginning of names and '*'");
}

Fallible<void> check_event_rules(const EventRules& rules) {
  for (const auto* const patterns : {&rules.quorum, &rules.refused}) {
    if (patterns->size() > EventRules::kMost) {
      return misuse("too many event names; at most " + std::to_string(EventRules::kMost) + " are used");
    }
    for (const std::string& pattern : *patterns) {
      BOOST_OUTCOME_TRYV(check_event_pattern(pattern));
    }
  }
  return success();
}

Fallible<void> check_own_event(const EventRules& rules, std::string_view name, EventPolicy policy) {
  if (policy == EventPolicy::question && name == kRoundTripQuery) return success();
  BOOST_OUTCOME_TRYV(check_application_name(name));
  if (policy != EventPolicy::origin_signed || rules.rule_of(name) != EventRules::Rule::quorum) return success();
  return fail(ErrorCode::refused, "the configuration of this node believes '" + std::string(name) +
                                      "' only of a quorum; sign it with `quorumor event NAME --quorum`");
}

}  // namespace quorumor
