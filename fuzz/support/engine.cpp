// libFuzzer's entry points (AFL++ uses them too) for the one target that is linked into this program.
#include "crypto/primitives/secret.h"
#include "target.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>

using namespace quorumor;

// libFuzzer's own mutations. Weak, because AFL++ has none to lend: it mutates by itself, and never calls our mutators.
extern "C" [[gnu::weak]] std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace {

const fuzz::Target& the_target() {
  QUORUMOR_ASSERT(fuzz::targets().size() == 1);
  return fuzz::targets().front();
}

Bytes bytes_of(const std::uint8_t* data, std::size_t size) { return std::as_bytes(std::span(data, size)); }

constexpr unsigned kRoughEvery = 4;  // of the mutations of a target with its own mutator, one in four is the engine's

std::size_t mutate(std::uint8_t* data, std::size_t size, std::size_t size_max, unsigned seed) {
  const fuzz::Target& target = the_target();
  if (target.mutate != nullptr && seed % kRoughEvery != 0) {
    const std::size_t made = target.mutate(std::as_writable_bytes(std::span(data, size_max)), size, {}, seed);
    if (made != 0) return made;
  }
  return LLVMFuzzerMutate != nullptr ? LLVMFuzzerMutate(data, size, size_max) : size;
}

std::size_t cross(Bytes one, Bytes other, MutableBytes out, unsigned seed) {
  const fuzz::Target& target = the_target();
  const std::size_t size = std::min(one.size(), out.size());
  std::copy_n(one.begin(), size, out.begin());
  if (target.mutate != nullptr) {
    if (const std::size_t made = target.mutate(out, size, other, seed); made != 0) return made;
  }
  // As libFuzzer's own: the end of one after the beginning of the other.
  const std::size_t kept = size == 0 ? 0 : seed % (size + 1);
  const Bytes taken = other.last(std::min(other.size(), out.size() - kept));
  std::copy(taken.begin(), taken.end(), out.subspan(kept).begin());
  return kept + taken.size();
}

std::size_t trimmed(std::uint8_t* data, std::size_t size, unsigned seed) {
  const fuzz::Target::Trim trim = the_target().trim;
  return trim != nullptr ? trim(std::as_writable_bytes(std::span(data, size)), ~seed) : size;
}

}  // namespace

// Cap'n Proto records the stack in each exception, so for each malformed message, and nobody reads that. Sanitizers
// find their stacks in another way.
extern "C" int backtrace(void**, int) { return 0; }

// Stands in for libFuzzer's record of a comparison, in targets whose inputs are never compared (CMakeLists.txt).
extern "C" [[gnu::used]] void quorumor_ignore_comparison() {}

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
  return trimmed(data, mutate(data, size, size_max, seed), seed);
}

extern "C" std::size_t LLVMFuzzerCustomCrossOver(const std::uint8_t* one, std::size_t one_size,
                                                 const std::uint8_t* other, std::size_t other_size, std::uint8_t* out,
                                                 std::size_t out_max, unsigned seed) {
  const MutableBytes buffer = std::as_writable_bytes(std::span(out, out_max));
  return trimmed(out, cross(bytes_of(one, one_size), bytes_of(other, other_size), buffer, seed), seed);
}
