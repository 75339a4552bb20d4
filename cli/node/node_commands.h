// The parts of `quorumor node ...` that other commands use too.
#pragma once

#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "pki/files/passphrase_source.h"

#include <string>

namespace quorumor {

// Adds both options for a passphrase; `what` is the start of their help text.
inline void add_passphrase(CLI::App* command, PassphraseSource& into, const std::string& what) {
  add_path(command, "--passphrase-file", into.file, what + " with the passphrase in this file ('-': standard input)");
  add_path(command, "--passphrase-credential", into.credential,
           what + " with the passphrase in this systemd credential");
}

}  // namespace quorumor
