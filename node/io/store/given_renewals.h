// The renewed credentials that an operator has given to this node with `quorumor apply` (wire/renewals.h). The command
// verifies them and writes this file. The node reads it when asked and at each start, so the command also works on a
// stopped node, and no crash loses a renewal.
#pragma once

#include "base/failure.h"
#include "wire/renewals.h"

#include <filesystem>

namespace quorumor {

inline constexpr const char* kGivenRenewalsFile = "renewals.given";

// Empty if there is no such file.
Fallible<ByteVector> read_given_renewals(const std::filesystem::path& directory);
// Merges `list` into the file: of each id the highest serial stays, unless it has expired. A damaged file is replaced.
// Requires: all of `list` is verified.
Fallible<void> add_given_renewals(const std::filesystem::path& directory, const RenewalList& list, WallTime now);

}  // namespace quorumor
