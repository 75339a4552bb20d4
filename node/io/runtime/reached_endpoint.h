// Chooses one of a member's addresses for programs that take only one: handlers, and Serf's clients.
#pragma once

#include "membership/parts/results/stats.h"
#include "node/io/udp/own_addresses.h"

#include <algorithm>

namespace quorumor {

// True if the member has answered this node at an address that it claims. Requires: the member has an endpoint.
inline bool has_proven_claim(const MemberView& member) {
  return member.proven && std::ranges::count(*member.endpoints, *member.proven) > 0;
}

// The address at which the member answers this node, or otherwise the most likely one. Requires: it has an endpoint.
inline Endpoint reached_endpoint(const MemberView& member) {
  if (member.self || member.endpoints->size() == 1) return member.endpoints->front();
  return has_proven_claim(member) ? *member.proven : first_routed(*member.endpoints);
}

}  // namespace quorumor
