// Returns free heap pages to the system. glibc keeps them, so an agent would stay as large as it was with its largest
// payloads, answers and states. A fixed M_MMAP_THRESHOLD would cover only large blocks, and slow down each transfer.
#pragma once

#include <cstdint>

namespace quorumor {

class HeapTrimmer {
 public:
  static constexpr std::int64_t kSlackMax = std::int64_t{4} << 20;  // bytes

  // Makes all threads share one heap, because malloc_trim does not shrink the heaps of other threads. Requires: no
  // other thread has allocated yet.
  HeapTrimmer() noexcept;

  // True if resident memory that is not in use has grown by kSlackMax since the last trim. With a small heap it makes
  // no system call.
  bool is_due();
  void trim();

 private:
  std::int64_t unused_least_ = 0;  // since the last trim: what trimming cannot return
};

}  // namespace quorumor
