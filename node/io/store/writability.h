// Asks the kernel whether a node could write to its directory. An idle node may not write for hours, so it would not
// notice a file system that was remounted read-only after an error. Trial writes would wear a flash card.
#pragma once

#include "base/failure.h"

#include <filesystem>

namespace quorumor {

// Writes nothing. The code is `unavailable` if only space or inodes are missing, and otherwise `disk`.
Fallible<void> check_directory_writable(const std::filesystem::path& directory);

}  // namespace quorumor
