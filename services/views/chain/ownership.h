// The leader of a view, and the members that own a key of an application, such as the name of a shard. All members that
// hold the view compute the same result.
#pragma once

#include "services/views/chain/view.h"

namespace quorumor {

// Limits the choice to members with a role or a zone in their credential. An empty text matches all.
struct Among {
  std::string role{}, zone{};
  bool matches(const ViewMember& member) const noexcept;
};

// The member that has been in the view longest; nullptr if none matches.
const ViewMember* leader_of(const AgreedView& view, const Among& among = {}) noexcept;

// At most `replicas` members, the primary first. Rendezvous hashing: a new member takes only its share of the keys. No
// zone gets a second replica before every zone has one, and so on.
std::vector<const ViewMember*> owners_of(const AgreedView& view, Bytes key, std::size_t replicas,
                                         const Among& among = {});

}  // namespace quorumor
