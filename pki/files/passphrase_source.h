// Reads a passphrase from a file, never from the command line, because arguments are visible in every process list.
#pragma once

#include "pki/files/file.h"

#include <optional>
#include <string>

namespace quorumor {

// At most one of the two is set. If neither is, there is no passphrase.
struct PassphraseSource {
  std::string file;        // a path; "-" is standard input
  std::string credential;  // a name from systemd's LoadCredential=: a file in $CREDENTIALS_DIRECTORY

  bool is_given() const noexcept { return !file.empty() || !credential.empty(); }
};
using Passphrase = std::optional<WipedBytes>;

// The first and only line, without its line break. Empty if no source is given. A file is Privacy::provided; a
// credential's mode is not checked, because systemd protects its directory. Fails for an empty passphrase, a second
// line or more than 1024 bytes.
Fallible<Passphrase> read_passphrase(const PassphraseSource& source);

}  // namespace quorumor
