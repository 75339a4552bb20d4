// Keeps a node's introducers across a change of term. The former authority has signed them, so the new bundle cannot
// hold them. The file `introducers` is the last bundle that had some.
#pragma once

#include "base/failure.h"
#include "crypto/identity/authority.h"

#include <filesystem>

namespace quorumor {

// Call it before `former` is replaced by a bundle of another term.
Fallible<void> keep_introducers(const std::filesystem::path& directory, const Bundle& former);
// The bundle's introducers. If it has none, the addresses that were kept; a damaged file has none.
Introducers introducers_of(const std::filesystem::path& directory, const Bundle& bundle);

}  // namespace quorumor
