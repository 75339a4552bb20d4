// A node's own request for admission (crypto/identity/request.h), kept as the file `request` of its directory: its
// chain of draws takes 50 ms to compute, and needs the identity, which a sealed directory does not tell. The request is
// no secret, and proves itself: a damaged file, or another node's, counts as none.
#pragma once

#include "crypto/identity/request.h"
#include "node/io/store/state_directory.h"

#include <optional>
#include <string>

namespace quorumor {

struct OwnRequest {
  std::string token;
  Request request;
};

// Makes the request of a new identity and keeps it. A disk that takes it no more costs time later, and nothing else.
std::string make_own_request(const std::string& dir, const SigningKey& identity);
// `is_locked`: the directory is sealed, and was not unlocked. The answer is then empty if the file is missing.
Fallible<std::optional<OwnRequest>> own_request(const StateDirectory& directory, bool is_locked);

}  // namespace quorumor
