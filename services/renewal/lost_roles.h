// Reports lost roles to `status` and `check` (docs/protocol/identity.md, "Removing a role"). A member has *lost* a role
// if the credential that it uses has the role, and a renewal that this node holds does not.
//
// An honest member takes its renewal within seconds. One that ignores it can still sign epochs, admit members and vote,
// until the operator revokes it. So the check fails for a live member, and warns of an absent keymaster or voter.
#pragma once

namespace quorumor {

struct ServiceInterface;

const ServiceInterface& lost_roles_interface();

}  // namespace quorumor
