// The lines about the cluster's parameters that `keys list`, `keys rotate`, `evict` and `config check` print. They are
// safe for a terminal, and have no line break.
#pragma once

#include "services/keys/keymaster/keys_json.h"

namespace quorumor {

// The keymasters' changes, and the problem with the protection if there is one. Without `lists_all`, only the changes
// of revoked keymasters.
api::Texts protection_notes(const api::Keys& keys, bool lists_all);
// What a rotation has changed, and what is left for the operator to do.
api::Texts rotation_notes(const api::Keys& before, const api::Keys& after);
// True if the newest epoch has every parameter that the request sets.
bool has_parameters(const api::Keys& keys, const RotateOptions& wanted);
// The size from which a node cannot store the quorum of this protection, as a sentence; empty if there is none.
std::optional<std::string> unstorable_note(const Protection& protection);

}  // namespace quorumor
