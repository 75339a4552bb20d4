#include "cli/client/embedded_node.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cstdio>
#include <fstream>
#include <string>

namespace quorumor {

// A line of /proc/locks: "7: FLOCK  ADVISORY  WRITE 1234 fe:00:5678 0 EOF", the device in hex, the inode not.
bool is_held(const std::filesystem::path& node_directory) {
  struct stat info {};
  if (::stat((node_directory / "lock").c_str(), &info) != 0) return false;
  char device[32];
  std::snprintf(device, sizeof device, " %02x:%02x:", major(info.st_dev), minor(info.st_dev));
  const std::string file = device + std::to_string(info.st_ino) + " ";
  std::ifstream locks("/proc/locks");
  for (std::string line; std::getline(locks, line);) {
    if (line.find("FLOCK") != std::string::npos && line.find(file) != std::string::npos) return true;
  }
  return false;
}

}  // namespace quorumor
