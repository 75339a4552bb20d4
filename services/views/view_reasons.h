// Reasons in the status of the views that the command line recognizes.
#pragma once

#include <string_view>

namespace quorumor {

// Begins the reason of an orphaned node (fork_watch.h).
inline constexpr std::string_view kOrphanedReason = "two nodes were bootstrapped";

}  // namespace quorumor
