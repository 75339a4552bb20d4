// An option that names a file or directory. An empty value is refused: it usually comes from an unset variable in a
// script, and must not mean the current directory.
#pragma once

#include "base/typed_text.h"
#include "cli/common/cli11.h"

#include <string>

namespace quorumor {

inline CLI::Option* add_path(CLI::App* command, const std::string& name, std::string& into, const std::string& help) {
  const auto problem = [](const std::string& path) {
    return path.empty() ? "is empty" : unexpanded_path_problem(path);
  };
  return command->add_option(name, into, help)->check(problem);
}

inline constexpr const char* kDirectoryVariable = "QUORUMOR_DIR";

// --dir NODEDIR of a command; the environment may have it.
inline CLI::Option* add_node_directory(CLI::App* command, std::string& into, const std::string& help) {
  return add_path(command, "--dir", into, help)->envname(kDirectoryVariable);
}

inline void add_authority_path(CLI::App* command, std::string& into) {
  add_path(command, "--authority", into, "The authority's directory")->required();
}

inline void add_key_passphrase(CLI::App* command, std::string& into) {
  add_path(command, "--passphrase-file", into,
           "File with the passphrase of a sealed key, or its token's PIN ('-': standard input)");
}

}  // namespace quorumor
