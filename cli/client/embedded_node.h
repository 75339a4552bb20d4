// A directory without an admin socket may still be in use: a program may embed its node without opening a socket
// (NodeOptions::admin_socket). Such a node answers no commands, but holds the directory's lock.
#pragma once

#include <filesystem>

namespace quorumor {

// True if some process holds the lock. Does not take the lock itself, because an agent that starts at this moment would
// find it taken.
bool is_held(const std::filesystem::path& node_directory);

}  // namespace quorumor
