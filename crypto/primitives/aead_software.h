// AES-256-GCM through OpenSSL, for machines whose processor has no AES instructions. Internal to crypto/: all other
// code calls aead.h, which chooses the implementation. A separate header, so that tests can compare both
// implementations on machines that would otherwise use only one.
#pragma once

#include "crypto/primitives/aead.h"

namespace quorumor::detail {

// Same contracts as aead_seal and aead_open.
void software_gcm_seal(MutableBytes out, Bytes plain, Bytes associated, const Nonce96& nonce,
                       std::span<const std::byte, 32> key) noexcept;
[[nodiscard]] bool software_gcm_open(MutableBytes out, Bytes sealed, Bytes associated, const Nonce96& nonce,
                                     std::span<const std::byte, 32> key) noexcept;

}  // namespace quorumor::detail
