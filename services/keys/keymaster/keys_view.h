// Builds the answers of NodeCore::keys and laggards from the state: a walk over the members for each epoch.
#pragma once

#include "services/keys/keymaster/keymaster.h"

namespace quorumor {

KeysView view_keys(const Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsForeign>& state,
                   const Epochs& epochs, const Keymaster& keymaster);
// At most `most` names in each list, in no particular order.
Laggards laggards_of(const Needs<ReadsSelf, ReadsRing, ReadsTable, ReadsContacts>& state, Epoch epoch,
                     std::size_t most);

}  // namespace quorumor
