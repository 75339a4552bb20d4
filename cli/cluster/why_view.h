// The answer of GET /v1/why as text for operators: one sentence with the member's state, what is missing for a death,
// the accusers, the other observers, the window, this node's own probe, and the member's earlier states.
#pragma once

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

std::string why_text(const boost::json::object& why);

}  // namespace quorumor
