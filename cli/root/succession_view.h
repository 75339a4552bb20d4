// Shows an order of the root: everything that a signer signs.
#pragma once

#include "services/succession/order/succession.h"

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

// All require an order from open_succession.
std::string succession_text(const Succession& succession);
std::string listed_members_text(const Succession& succession);  // only the table of members
boost::json::object succession_json(const Succession& succession);
// The command that comes next: another signature, or the succession itself. `place` is where the order is.
std::string succession_next_step(const Succession& succession, const std::string& place);

}  // namespace quorumor
