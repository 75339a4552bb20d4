// The [[allow]] rules of a run that has them, and a naive judge of those rules for the checkers.
//
// Two of three machines have the rules. The start of a name or key says which rule guards it:
//
//   role-   events, queries, messages and state, from the roles ops and keymaster
//   name-   events, from the names n1* and the zone z1
//   pair-   events, from two members with those roles
#pragma once

#include "services/access/allow_rules.h"
#include "sim/cast/watcher.h"

#include <optional>
#include <string_view>

namespace quorumor::sim {

enum class Guard : std::uint8_t { none, role, name, pair };
Guard guard_of(std::string_view name);
bool has_rules(const Stage& stage, World::Index machine);
AllowRules rules_of_guards();

// What a reader holds of a sender that a guard admits. Two permits are equal if nothing has changed between them.
struct Permit {
  std::uint64_t boot = 0;  // of the reader
  Serial in_use{}, newest{};
  friend bool operator==(const Permit&, const Permit&) = default;
};
// Empty if the reader does not run, does not list the sender, or must refuse it.
std::optional<Permit> permit_of(const World& world, World::Index reader, World::Index sender, Guard guard);
// For a sender that the reader does not list: true if it holds a credential of it, and all that it holds pass the
// guard. Requires: the reader runs.
bool admits_unlisted(const World& world, World::Index reader, World::Index sender, Guard guard);

// The permits of one sender at all machines, at the moment when it sends.
class Permits {
 public:
  Permits() = default;
  Permits(const Stage& stage, World::Index sender, Guard guard);

  // True if the reader's rules have admitted the sender ever since.
  bool hold_at(const Stage& stage, World::Index reader) const;

 private:
  World::Index sender_ = World::kNobody;
  Guard guard_ = Guard::none;
  std::vector<std::optional<Permit>> permits_;
};

}  // namespace quorumor::sim
