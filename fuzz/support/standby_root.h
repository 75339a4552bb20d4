// A root that a standby authority has named. The file `root-endorsements` holds that standby's endorsement.
#pragma once

#include "sim/world/invitations.h"
#include "sim/world/succession.h"

namespace quorumor::fuzz {

inline SigningKey standby_key() { return sim::machine_key("standby"); }

inline SuccessionHead head_signed_by_standby(const sim::World& world) {
  SuccessionHead head{.label = "sim",
                      .first = {.authority = world.authority().public_key(), .root = sim::root_keys().root}};
  head.first_signature = signature_of(sign_term(standby_key(), world.cluster(), head.first));
  return head;
}

}  // namespace quorumor::fuzz
