// The parts of `quorumor node ...` that other commands use too.
#pragma once

#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "crypto/identity/authority.h"
#include "pki/files/passphrase_source.h"

#include <string>

namespace quorumor {

// The verified bundle that the authority issued for a node.
Fallible<Bundle> read_bundle(const std::string& place);

// Adds both options for a passphrase; `what` is the start of their help text.
inline void add_passphrase(CLI::App* command, PassphraseSource& into, const std::string& what) {
  add_path(command, "--passphrase-file", into.file, what + " with the passphrase in this file ('-': standard input)");
  add_path(command, "--passphrase-credential", into.credential,
           what + " with the passphrase in this systemd credential");
}

}  // namespace quorumor
