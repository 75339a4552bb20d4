#include "agent/heap_trimmer.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>

namespace quorumor {
namespace {

// Resident anonymous memory, less the heap's blocks. Empty without /proc.
std::optional<std::int64_t> unused_resident_bytes(const struct mallinfo2& heap) {
  std::ifstream statm("/proc/self/statm");
  std::int64_t mapped = 0, resident = 0, of_files = 0;
  if (!(statm >> mapped >> resident >> of_files)) return std::nullopt;
  return (resident - of_files) * ::sysconf(_SC_PAGESIZE) - static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

// Without /proc, the heap's free bytes stand in. They include pages that were returned before.
std::int64_t unused_bytes(const struct mallinfo2& heap) {
  return unused_resident_bytes(heap).value_or(static_cast<std::int64_t>(heap.fordblks));
}

}  // namespace

HeapTrimmer::HeapTrimmer() noexcept {
  ::mallopt(M_ARENA_MAX, 1);
  ::malloc_trim(0);  // the command line's parser is freed, and buffers that reuse its pages may never touch them
}

bool HeapTrimmer::is_due() {
  const struct mallinfo2 heap = ::mallinfo2();
  if (static_cast<std::int64_t>(heap.fordblks) < kSlackMax) return false;
  const std::int64_t unused = unused_bytes(heap);
  unused_least_ = std::min(unused_least_, unused);
  return unused - unused_least_ >= kSlackMax;
}

void HeapTrimmer::trim() {
  ::malloc_trim(0);
  unused_least_ = unused_bytes(::mallinfo2());
}

}  // namespace quorumor
