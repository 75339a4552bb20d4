// The answer of GetWhy as text for operators: one sentence with the member's state, what is missing for a death,
// the accusers, the other observers, the window, this node's own probe, and the member's earlier states.
#pragma once

#include "node/api/json/objects.h"

#include <string>

namespace quorumor {

std::string why_text(const api::Why& why);

}  // namespace quorumor
