// The path of the admin socket, for the agent that listens on it and the commands that connect to it.
#pragma once

#include "base/failure.h"

#include <cstddef>
#include <filesystem>

namespace quorumor {

inline constexpr std::size_t kSocketPathMax = 107;  // sun_path less its terminator

// NODEDIR/agent.sock. On error: one line that says that the path is too long for a Unix socket, or that another kind of
// file is there.
Fallible<std::filesystem::path> admin_socket_path(const std::filesystem::path& node_directory);

}  // namespace quorumor
