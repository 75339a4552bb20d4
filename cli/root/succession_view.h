// Shows an order of the root: everything that a signer signs.
#pragma once

#include "pki/handover.h"
#include "pki/succession/member_changes.h"
#include "services/succession/order/succession.h"

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

// All require an order from open_succession.
std::string succession_text(const Succession& succession);
std::string listed_members_text(const Succession& succession);  // only the table of members
boost::json::object succession_json(const Succession& succession);

struct ShownChanges {
  std::optional<MemberChanges> changes{};  // empty: not known
  std::string node{};                      // with which the order was compared; empty: they are the proposer's note
};
std::string changes_text(const ShownChanges& shown);
boost::json::value changes_json(const ShownChanges& shown);  // null if they are not known
// Stages the order as text, followed by the proposer's note if there is one.
Fallible<Finish> stage_succession(const std::string& place, const Succession& succession,
                                  const std::optional<MemberChanges>& note);

// The command that comes next: another signature, or the succession itself. `place` is where the order is.
std::string succession_next_step(const Succession& succession, const std::string& place);

}  // namespace quorumor
