// Asks the kernel whether a node could write to its directory. An idle node may not write for hours, so it would not
// notice a file system that was remounted read-only after an error. Trial writes would wear a flash card.
#pragma once

#include "base/failure.h"

#include <filesystem>

namespace quorumor {

// Writes nothing. The code is `unavailable` if only space or inodes are missing, and otherwise `disk`.
Fallible<void> check_directory_writable(const std::filesystem::path& directory);
// True for network and FUSE file systems. There the check asks a server, and may block for as long as that is silent.
bool is_served_remotely(const std::filesystem::path& directory);

}  // namespace quorumor
