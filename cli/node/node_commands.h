// Shared by the files that implement `quorumor node ...`: each adds its commands to the group, and all answer in the
// same way.
#pragma once

#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "crypto/identity/authority.h"
#include "pki/files/passphrase_source.h"

#include <memory>
#include <string>

namespace quorumor {

void add_node_key_commands(CLI::App* group, Chosen& chosen);  // seal | unseal | public-key

struct NodeDirOptions {
  std::string dir, file, identity_pem, pem_passphrase_file;
  PassphraseSource passphrase;
  std::string secret_file, label = "cluster", name, zone;  // to admit itself (shared_secret.h)
  int days = 3650;
  bool pardon = false;
  bool json = false;
};

// `quorumor node init --shared-secret-file`: makes an identity unless the directory has one, and admits it.
Fallible<int> init_by_secret(const NodeDirOptions& o);
// Commands that run once the words in capitals are filled in.
std::string next_start(const std::string& dir, const Bundle& bundle);

// The verified bundle that the authority issued for a node.
Fallible<Bundle> read_bundle(const std::string& file);

// Adds both options for a passphrase; `what` is the start of their help text.
inline void add_passphrase(CLI::App* command, PassphraseSource& into, const std::string& what) {
  add_path(command, "--passphrase-file", into.file, what + " with the passphrase in this file ('-': standard input)");
  add_path(command, "--passphrase-credential", into.credential,
           what + " with the passphrase in this systemd credential");
}

}  // namespace quorumor
