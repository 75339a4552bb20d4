// libFuzzer's entry points (AFL++ uses them too) for the one target that is linked into this program.
#include "crypto/secret.h"
#include "target.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>

using namespace quorumor;

namespace {

const fuzz::Target& the_target() {
  QUORUMOR_ASSERT(fuzz::targets().size() == 1);
  return fuzz::targets().front();
}

Bytes bytes_of(const std::uint8_t* data, std::size_t size) { return std::as_bytes(std::span(data, size)); }

constexpr unsigned kRoughEvery = 4;  // of the mutations of a target with its own mutator, one in four is the engine's

}  // namespace

// libFuzzer's own mutations. Weak, because AFL++ has none to lend: it mutates by itself, and never calls the two below.
extern "C" [[gnu::weak]] std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

// Cap'n Proto records the stack in each exception, so for each malformed message, and nobody reads that. Sanitizers
// find their stacks in another way.
extern "C" int backtrace(void**, int) { return 0; }

extern "C" int LLVMFuzzerInitialize(int*, char***) {
  crypto_init();
  std::atexit([] {
    if (fuzz::delivered != 0) std::fprintf(stderr, "stat::delivered_datagrams:      %" PRIu64 "\n", fuzz::delivered);
  });
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  the_target().run(bytes_of(data, size));
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t size_max,
                                               unsigned seed) {
  const fuzz::Target& target = the_target();
  if (target.mutate != nullptr && seed % kRoughEvery != 0) {
    const std::size_t made = target.mutate(std::as_writable_bytes(std::span(data, size_max)), size, {}, seed);
    if (made != 0) return made;
  }
  return LLVMFuzzerMutate != nullptr ? LLVMFuzzerMutate(data, size, size_max) : size;
}

extern "C" std::size_t LLVMFuzzerCustomCrossOver(const std::uint8_t* one, std::size_t one_size,
                                                 const std::uint8_t* other, std::size_t other_size, std::uint8_t* out,
                                                 std::size_t out_max, unsigned seed) {
  const fuzz::Target& target = the_target();
  const std::size_t size = std::min(one_size, out_max);
  std::copy_n(one, size, out);
  if (target.mutate != nullptr) {
    const std::size_t made =
        target.mutate(std::as_writable_bytes(std::span(out, out_max)), size, bytes_of(other, other_size), seed);
    if (made != 0) return made;
  }
  // As libFuzzer's own: the end of one after the beginning of the other.
  const std::size_t kept = size == 0 ? 0 : seed % (size + 1);
  const std::size_t taken = std::min(other_size, out_max - kept);
  std::copy_n(other + (other_size - taken), taken, out + kept);
  return kept + taken;
}
