#include "crypto/primitives/secret_memory.h"

#include <sys/resource.h>

namespace quorumor {

std::string secret_memory_advice() {
  const SecretMemory memory = secret_memory();
  if (memory.unlocked == 0) return {};
  std::string out = std::to_string(memory.unlocked / 1024) + " of " + std::to_string(memory.bytes / 1024) +
                    " KB of memory for keys are not locked and may be written to swap: ";
  rlimit limit{};
  if (getrlimit(RLIMIT_MEMLOCK, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
    out += "the limit of locked memory is " + std::to_string(limit.rlim_cur / 1024) + " KB; ";
  }
  return out + "raise it (systemd: LimitMEMLOCK=64M; a shell: ulimit -l 65536) and restart, or run without swap";
}

}  // namespace quorumor
