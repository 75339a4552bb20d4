// `quorumor peers` for people: what each member uses of a node, from two answers of GET /v1/peers (node/admin/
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
// Leaves only the members of this name or id in an answer; returns how many they are.
std::size_t keep_peer(boost::json::object& answer, const std::string& name);

}  // namespace quorumor
