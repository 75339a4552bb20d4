// Which applications' events reach this node's own application, by their names. Everybody may sign an event of any
// name, and one thief is enough to sign `deploy`: so an application says which names it believes only of a quorum
// (services/events/quorum_events.h), and which it never wants to hear. The rules are this node's own, and hold for
// events of this node too. Nothing changes for others: the node takes and passes on every event all the same.
//
// A pattern is an event's name, or the beginning of names followed by `*`; `*` alone is every name. `refused` comes
// before `quorum`; a name without a rule is believed of any one member.
#pragma once

#include "base/failure.h"
#include "membership/parts/results/output.h"
#include "wire/records.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// Names with this prefix are reserved for what nodes tell one another (event_gate.h).
inline constexpr std::string_view kOwnNames = "quorumor.";
// An event without payload: its origin has outbid an earlier process with the same identity.
inline constexpr std::string_view kClonedName = "quorumor.cloned";
// A query. Payload: a member's name or id. Answer: the mean round trip to it in microseconds, as decimal digits.
inline constexpr std::string_view kRoundTripQuery = "quorumor.rtt";
bool is_own_name(std::string_view name) noexcept;
Fallible<void> check_application_name(std::string_view name);  // a usage failure if the name is reserved

struct EventRules {
  static constexpr std::size_t kMost = 64;  // patterns in each list

  std::vector<std::string> quorum, refused;

  enum class Rule : std::uint8_t { any_member, quorum, refused };
  Rule rule_of(std::string_view name) const noexcept;
  // Requires: an application's event or query.
  bool admits(const Delivery& event) const noexcept;
};

bool matches_any_pattern(const std::vector<std::string>& patterns, std::string_view name) noexcept;
// A usage failure if it is no pattern.
Fallible<void> check_event_pattern(std::string_view pattern);
Fallible<void> check_event_rules(const EventRules& rules);
// Fails if an application may not send this event or query: its name is reserved, or it is sent alone although this
// node requires a quorum for it. Other members mostly have the same rules, so that event would be dropped silently.
Fallible<void> check_own_event(const EventRules& rules, std::string_view name, EventPolicy policy);

}  // namespace quorumor
