// Reports members of different names that have one private key, as copies of a disk image do. Each can act as the
// others, so evicting only one takes nothing away.
//
// Only members that have signed a claim count. An applicant does not prove that it has its key, so any holder of an
// invitation could get a credential for another member's public key.
#pragma once

#include "services/operations/interface.h"

namespace quorumor {

// The status field `shared_keys`, which is left out while no key is shared.
StatusSection shared_keys_status();

}  // namespace quorumor
