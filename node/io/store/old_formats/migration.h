// This folder has the readers of files that only earlier releases wrote. tests/compat has such files.
//
// Commands that only read leave an old file unchanged. An agent converts it at its start (StateDirectory::migrate): it
// writes a copy of the old file, then replaces the original, both atomically. After a crash the file is either old, and
// is converted again, or new and has its copy.
//
// Signed records cannot be converted, so the decoders in crypto/ and wire/ read every released version of them.
#pragma once

#include <filesystem>

namespace quorumor {

// Where the old form of a converted file is kept.
inline std::filesystem::path copy_before_migration(std::filesystem::path file) {
  file += ".ca616dc";  // the commit of release 0.1
  return file;
}

}  // namespace quorumor
