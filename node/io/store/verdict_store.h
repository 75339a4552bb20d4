// Writes the file `verdicts` (services/revocation/verdict_file.h).
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

#include <cstddef>
#include <filesystem>

namespace quorumor {

// A shorter list is replaced as a whole, which costs no more than a few blocks.
inline constexpr std::size_t kGrowingVerdictsBytesMin = 16 * 1024;

// Ensures: the file holds the list of `content`, and is synced. If the process or the machine dies meanwhile, the file
// holds the former list or the new one.
Fallible<void> store_verdicts(const std::filesystem::path& file, Bytes content);

}  // namespace quorumor
