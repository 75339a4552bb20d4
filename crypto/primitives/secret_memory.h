// Reports how much memory for secrets (secret.h) is not locked. The kernel limits how much a process may lock
// (RLIMIT_MEMLOCK). Memory beyond the limit is still guarded, zeroed and kept out of core dumps, but may be written to
// swap. The node runs anyway and reports it, so that its operator can raise the limit.
#pragma once

#include <cstddef>
#include <string>

namespace quorumor {

struct SecretMemory {
  std::size_t bytes = 0;     // taken from the system so far; never given back
  std::size_t unlocked = 0;  // of these, not locked by the kernel
};
// Thread-safe.
SecretMemory secret_memory() noexcept;

// One sentence for operators: what is not locked, and what to do. Empty if all is locked.
std::string secret_memory_advice();

}  // namespace quorumor
