// What this program was built from, for `quorumor version`.
#pragma once

#include <string>
#include <vector>

namespace quorumor {

// The git commit, with "-dirty" if tracked files had changed, or "unknown". cmake/Commit.cmake generates this function.
const char* build_commit() noexcept;

struct LibraryVersion {
  std::string name;
  std::string version;
};

// A library that can report its version at run time does so, because a security update changes it without a rebuild.
std::vector<LibraryVersion> library_versions();

}  // namespace quorumor
