// Invitations in a simulated world: what the authority signs, what the holder of a token can do, whether it is a new
// machine or a thief, and what a keymaster can sign if it lies. All nodes that are named must run.
#pragma once

#include "services/admission/applicant.h"
#include "sim/world/world.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumor::sim {

// Gives each keymaster `share` numbers. Keys follow from `label`, so equal labels give the same invitation.
InvitationToken invite(const World& world, const std::string& label, const std::vector<World::Index>& keymasters,
                       std::uint16_t share, const std::string& pattern = "*", Duration valid = 1h);
// Closes all numbers of the invitation through the member `by`. Empty on success.
std::optional<VerdictError> close_invitation(World& world, World::Index by, const InvitationToken& token,
                                             const std::vector<InvitedNode>& kept);

// The identity key of the simulated machine with this label.
SigningKey machine_key(const std::string& machine);
// One attempt over a stream to the member `via`. Runs the world until the attempt has an answer.
std::optional<Outcome> attempt(World& world, World::Index via, Applicant& applicant);
// Up to `attempts` of them, by the machine with this label. Empty unless it is admitted.
std::optional<InvitedNode> enrol(World& world, World::Index via, const InvitationToken& token,
                                 const std::string& machine, const std::string& name, unsigned attempts = 4);
// What a lying keymaster signs for a holder of the token, with any number and time. It may not be valid.
InvitedNode forge_admission(World& world, World::Index keymaster, const InvitationToken& token,
                            const std::string& machine, const std::string& name, std::uint16_t number);
// Adds the machine, and starts it with `seed` as its seed.
World::Index start_invited(World& world, const InvitedNode& node, World::Index seed);

}  // namespace quorumor::sim
