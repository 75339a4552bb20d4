// The JSON objects of agreed views. views.h defines the terms. `token` is always the view's fencing token, and `self`
// says that the member is the answering node.
#pragma once

#include "services/operations/fields.h"

namespace quorumor::api {

// `rank` is the order of entry into the view; the lowest leads.
QUORUMOR_JSON_OBJECT(ViewEntry, (Text, name), (Text, id), (Text, zone), (Texts, roles), (std::uint64_t, rank),
                     (bool, voter), (bool, self));

// `reachable`: it answers this node, and is able to vote.
QUORUMOR_JSON_OBJECT(NamedVoter, (Text, name), (Text, id), (bool, reachable));

// GET /v1/view. `members` is sorted by rank. It and `leader` follow the selection; `size` counts all members.
// `reason` says why this node is not in touch with a quorum. `voting` is "everybody" or "named". `named_voters` also
// has those that are no members now; it is empty in a watch.
// `liars` are assumed among all members that may vote, and `tolerated` (f) among the voters that are drawn from them.
QUORUMOR_JSON_OBJECT(WholeView, (Text, view), (std::uint64_t, token), (std::uint32_t, era), (std::uint32_t, count),
                     (Text, digest), (optional<Text>, leader), (Count, size), (Count, voters), (Count, quorum),
                     (Count, tolerated), (Count, liars), (Text, beta), (bool, in_touch), (optional<Text>, reason),
                     (vector<ViewEntry>, members), (Text, voting), (vector<NamedVoter>, named_voters),
                     (Integer, lease_ms));
// POST /v1/view/retire
QUORUMOR_JSON_OBJECT(VoteRetirement, (bool, retired));
// GET /v1/leader
QUORUMOR_JSON_OBJECT(ViewLeader, (Text, leader), (Text, id), (bool, self), (Text, view), (std::uint64_t, token),
                     (bool, in_touch), (optional<Text>, reason));
// GET /v1/owners. The primary comes first.
QUORUMOR_JSON_OBJECT(KeyOwners, (vector<ViewEntry>, owners), (Text, view), (std::uint64_t, token), (bool, in_touch),
                     (optional<Text>, reason));

// The section of GET /v1/status.
// `view` is "ERA.COUNT", and `token` the same as one number. `reason` says why there is no view or no quorum.
QUORUMOR_JSON_OBJECT(AgreedViews, (optional<Text>, view), (optional<std::uint64_t>, token), (optional<Text>, leader),
                     (Count, size), (bool, member), (bool, voter), (bool, in_touch), (Count, voters),
                     (Count, voters_reachable), (Count, quorum), (optional<Text>, reason));
inline constexpr std::string_view kViewsSection = "views";
// A new agreed view: the first names that were `added` and `removed` since the view before, and how many `more`.
QUORUMOR_JSON_OBJECT(ViewNews, (Text, view), (std::uint64_t, token), (Text, digest), (Count, size), (Text, leader),
                     (bool, leader_changed), (Texts, added), (Texts, removed), (Count, more));

}  // namespace quorumor::api
