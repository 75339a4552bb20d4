// Finds what a planned order would undo. The order restores the cluster as it was at the proposal, and signing it takes
// days. Each refusal names the difference, and only advice that removes it.
#pragma once

#include "base/failure.h"
#include "node/api/json/objects.h"
#include "services/succession/order/succession.h"

#include <string>

namespace quorumor {

inline bool is_running_member(const api::Member& member) {
  return (member.state == "alive" || member.state == "suspect") && !member.failed;
}

// Compares the order with the node in `dir`, and prints warnings. Requires: that node would enter the order's term.
Fallible<void> check_planned_order(const std::string& dir, bool is_running, const Succession& order);
// The ids, in hexadecimal, of the listed members that the stopped node in `dir` holds as evicted. Empty if its files
// cannot be read.
api::Texts evicted_on_list(const std::string& dir, const Succession& order);

}  // namespace quorumor
