// The JSON objects of the routes for agreed views (node/api/view_routes.h).
#pragma once

#include "node/api/json/objects.h"

namespace quorumor::api {

// `rank` is the order of entry into the view; the lowest leads.
QUORUMOR_JSON_OBJECT(ViewEntry, (Text, name), (Text, id), (Text, zone), (Texts, roles), (std::uint64_t, rank),
                     (bool, voter), (bool, self));

// `reachable`: it answers this node, and is able to vote.
QUORUMOR_JSON_OBJECT(NamedVoter, (Text, name), (Text, id), (bool, reachable));

// GET /v1/view. `members` is sorted by rank. It and `leader` follow the selection; `size` counts all members.
// `reason` says why this node is not in touch with a quorum. `voting` is "everybody" or "named". `named_voters` also
// has those that are no members now; it is empty in a watch.
QUORUMOR_JSON_OBJECT(WholeView, (Text, view), (std::uint64_t, token), (std::uint32_t, era), (std::uint32_t, count),
                     (Text, digest), (optional<Text>, leader), (Count, size), (Count, voters), (Count, quorum),
                     (Count, tolerated), (Count, liars), (Text, beta), (bool, in_touch), (optional<Text>, reason),
                     (vector<ViewEntry>, members), (Text, voting), (vector<NamedVoter>, named_voters));
// POST /v1/view/retire
QUORUMOR_JSON_OBJECT(VoteRetirement, (bool, retired));
// GET /v1/leader
QUORUMOR_JSON_OBJECT(ViewLeader, (Text, leader), (Text, id), (bool, self), (Text, view), (std::uint64_t, token),
                     (bool, in_touch), (optional<Text>, reason));
// GET /v1/owners. The primary comes first.
QUORUMOR_JSON_OBJECT(KeyOwners, (vector<ViewEntry>, owners), (Text, view), (std::uint64_t, token), (bool, in_touch),
                     (optional<Text>, reason));

}  // namespace quorumor::api
