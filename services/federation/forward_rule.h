// Which events and queries a gateway forwards from one of its pools to another.
#pragma once

#include "base/failure.h"

#include <string>
#include <vector>

namespace quorumor {

// One direction. The lists hold patterns as in event_rules.h: a name, a prefix followed by `*`, or `*`.
struct ForwardRule {
  std::string from{}, to{};  // names of the gateway's pools
  std::vector<std::string> events{}, queries{};
  friend bool operator==(const ForwardRule&, const ForwardRule&) = default;
};

inline constexpr std::size_t kForwardRulesMax = 64;

// A usage failure if the pools are equal, a pattern is invalid, or a list is too long. With empty lists, a rule
// forwards only site reports and revocations.
Fallible<void> check_forward_rule(const ForwardRule& rule);

}  // namespace quorumor
