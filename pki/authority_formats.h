// The two JSON formats of an authority (authority_directory.h): its description, and its backup. No files are touched.
#pragma once

#include "crypto/identity/authorities.h"
#include "pki/files/file.h"
#include "pki/ledger.h"

#include <optional>
#include <string>

namespace quorumor {

struct AuthorityDescription {
  std::string label;
  PublicKey key{};
  Authorities authorities;         // the term, and the standbys from its authority to `key`
  bool has_shared_secret = false;  // the founding key comes from a passphrase that the nodes know
};

std::string encode_description(const AuthorityDescription& description);
// Nothing unless the text is to the byte what encode_description writes; the cluster id doubles as a checksum.
std::optional<AuthorityDescription> decode_description(std::string_view text);

struct AuthorityBackup {
  AuthorityDescription description;
  WipedBytes key_file;  // authority_key.h
  Ledger ledger;
  std::optional<Ledger> own_ledger{};  // own_ledger.h
  std::string log{};                   // authority_log.h; releases up to 0.6 neither write nor read it
  WallTime time{};                     // zero in a backup of release 0.7 or earlier
};

WipedBytes encode_backup(const AuthorityBackup& backup);
// `file` is for messages.
Fallible<AuthorityBackup> decode_backup(Bytes bytes, const std::string& file);

}  // namespace quorumor
