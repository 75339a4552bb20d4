// The decisions of the authority itself, without what its ledger has learnt from nodes. A thief of the key can make a
// node teach the ledger any member, key or revocation, so a succession after a leak starts from these.
//
// The file `own-ledger` has the ledger's format. It is missing until the ledger first learns something.
#pragma once

#include "pki/ledger.h"

#include <filesystem>
#include <optional>

namespace quorumor {

// Adds the decision that has turned the ledger `before` into `after`. A renewal signs whatever the ledger has learnt,
// so it adds no member, key, role or pardon that came from a node.
void add_own_decision(Ledger& own, const Ledger& before, const Ledger& after, WallTime now);

Fallible<std::optional<Ledger>> read_own_ledger(const std::filesystem::path& folder, const ClusterId& cluster);
// An empty `own` removes the file.
Fallible<void> write_own_ledger(const std::filesystem::path& folder, const std::optional<Ledger>& own);

}  // namespace quorumor
