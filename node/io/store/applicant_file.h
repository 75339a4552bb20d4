// The file `applicant` marks an identity that the node has generated to apply under one name. Under another name it
// generates another, so that copies of a disk image do not share a key. The first start as a member removes the file.
//
//   public key 32 | name
//
// The file has the key, so an identity that an operator has put there is never replaced.
#pragma once

#include "base/failure.h"
#include "crypto/primitives/sign.h"

#include <filesystem>
#include <string_view>

namespace quorumor {

Fallible<void> mark_applicant(const std::filesystem::path& directory, const PublicKey& key, std::string_view name);
// True if the file says that `key` was generated for a name other than `name`.
Fallible<bool> is_key_of_other_applicant(const std::filesystem::path& directory, const PublicKey& key,
                                         std::string_view name);
void unmark_applicant(const std::filesystem::path& directory);

}  // namespace quorumor
