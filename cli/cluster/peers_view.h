// `quorumor peers` for people: what each member uses of a node, from two answers of GET /v1/peers (node/api/json/
// peers_json.h) that were taken some seconds apart, so that counts become rates.
#pragma once

#include <boost/json/object.hpp>

#include <string>

namespace quorumor {

// NAME, FRAMES/S, BUDGET (the fullest of its budgets), REFUSED/S, REFUSED (since the agent knows the member), BY
// CHANNEL.
std::string peers_text(const boost::json::object& before, const boost::json::object& now, double seconds);
// CHANNEL, PER SECOND, BUDGET, REFUSED/S, REFUSED of the first member of `now`.
std::string peer_text(const boost::json::object& before, const boost::json::object& now, double seconds);
// Leaves only the member with this id in an answer. False if the answer does not have that member.
bool keep_peer(boost::json::object& answer, const std::string& id);

}  // namespace quorumor
