// A detour is a relay that one pair of members uses because no other path works between them (docs/protocol/paths.md).
// membership/paths/path_finder.h finds it.
#pragma once

#include "membership/parts/routing/paths.h"

namespace quorumor {

// True if the path in use is a relay that neither end names. The relay may have failed since.
bool has_detour(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept;
// True if the member claims an address of an IP version that one of `addresses` has.
bool shares_ip_version(std::span<const Endpoint> addresses, const Member& member) noexcept;

}  // namespace quorumor
