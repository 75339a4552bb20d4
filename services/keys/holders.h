// Which members hold an epoch's key, by what their frames state.
#pragma once

#include "membership/parts/needs.h"

namespace quorumor {

// The number of alive members that hold this entry's key: they state this epoch or a newer one.
std::size_t holders_of(const Needs<ReadsSelf, ReadsTable, ReadsContacts>& state, const Keyring::Entry& entry) noexcept;
bool states(const Needs<ReadsContacts>& state, const Member& member, const Keyring::Entry& entry) noexcept;

}  // namespace quorumor
