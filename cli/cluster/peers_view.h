// `quorumor peers` for people: what each member uses of a node, from two answers of GetPeers that were
// taken some seconds apart, so that counts become rates.
#pragma once

#include "node/api/json/objects.h"

#include <string>

namespace quorumor {

// NAME, FRAMES/S, BUDGET (the fullest of its budgets), REFUSED/S, REFUSED (since the agent knows the member), BY
// CHANNEL.
std::string peers_text(const api::Peers& before, const api::Peers& now, double seconds);
// CHANNEL, PER SECOND, BUDGET, REFUSED/S, REFUSED of the first member of `now`.
std::string peer_text(const api::Peers& before, const api::Peers& now, double seconds);
// Leaves only the member with this id in an answer. False if the answer does not have that member.
bool keep_peer(api::Received<api::Peers>& answer, const std::string& id);

}  // namespace quorumor
