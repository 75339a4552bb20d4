// The authority that the reader of a certificate or a chain of views trusts, and its term.
//
// The term never comes from the file. Members that stay have credentials of the new authority, and have also signed
// views that a thief ordered in a former term. Without its term record, a chain of those views would pass as one of
// term 1 under the new key.
#pragma once

#include "base/failure.h"
#include "crypto/identity/term.h"

#include <optional>
#include <span>
#include <string>

namespace quorumor {

struct TrustedAuthority {
  PublicKey key{};
  std::uint32_t term = 1;
  bool may_be_succeeded = false;  // it comes from a directory with a root, which never learns of a later term

  // Empty if a file with this evidence_chain is of the reader's term. Otherwise one line.
  std::optional<std::string> refusal(std::span<const ByteVector> chain) const;
};

// `given`: a public key, a file with one, an authority's directory, or an order of the root. A key is of `term`, or of
// term 1. The others have their own term, which `term` must not contradict.
Fallible<TrustedAuthority> read_trusted_authority(const std::string& given, std::optional<std::uint32_t> term);

// " --term N" for a suggested `quorumor verify` of a file from the user's own node. Empty in term 1.
std::string term_option_for(std::span<const ByteVector> chain);

}  // namespace quorumor
