// Converts Serf's JSON configuration into this agent's TOML, for `quorumor config from-serf`.
//  * Files merge as in Serf: a later value wins unless it is empty, lists are appended, and tags are merged.
//  * The result always passes `quorumor config check`. A value that would fail it is left out.
//  * Every value that is left out or changed gets a note. Serf's keys appear in neither the result nor the notes.
#pragma once

#include "base/failure.h"

#include <string>
#include <vector>

namespace quorumor {

struct SerfFile {
  std::string name{}, text{};
};

struct ConvertedConfig {
  std::string toml{};                // has the notes as comments
  std::vector<std::string> notes{};  // one line each, beginning with Serf's key
};

// A directory stands for its *.json files, sorted by name.
Fallible<std::vector<SerfFile>> read_serf_files(const std::vector<std::string>& paths);
// Fails if a file is no JSON object, if a value has a type that Serf refuses, or if there are too many values.
Fallible<ConvertedConfig> convert_serf_config(const std::vector<SerfFile>& files);

}  // namespace quorumor
