#include "crypto/primitives/secret.h"

#include "crypto/primitives/secret_memory.h"

#include <sodium.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <new>

namespace quorumor {
namespace {

// The slabs of a class double from one page to 64 KiB. Each leaves room for libsodium's canary.
constexpr std::size_t kFirstSlabBytes = 4 * 1024, kDoublingsMax = 4, kCanaryRoom = 256;
constexpr std::size_t kSmallestSlot = 32;
constexpr std::size_t kClasses = 4;  // 32, 64, 128, 256
static_assert(kSmallestSlot << (kClasses - 1) == 256, "Secret<N> allows N up to 256");
static_assert(kCanaryRoom % (kSmallestSlot << (kClasses - 1)) == 0, "a slab divides into slots of any class");

// A free slot's first bytes link to the next one; all its other bytes are zero.
struct FreeSlot {
  FreeSlot* next;
};
static_assert(sizeof(FreeSlot) <= kSmallestSlot);

// Never destroyed: a secret in static storage may be released after everything else.
struct Pool {
  std::mutex mutex;
  FreeSlot* free[kClasses] = {};
  std::size_t slabs[kClasses] = {};
  SecretMemory memory;
};
constinit Pool pool;

std::size_t class_of(std::size_t size) noexcept {
  std::size_t index = 0;
  while ((kSmallestSlot << index) < size) ++index;
  return index;
}

[[noreturn]] void stop(const char* reason) noexcept {
  std::fprintf(stderr, "quorumor: %s\n", reason);
  std::abort();
}

// Requires: pool.mutex is held.
void add_slab(std::size_t index) noexcept {
  const std::size_t bytes = (kFirstSlabBytes << std::min(pool.slabs[index]++, kDoublingsMax)) - kCanaryRoom;
  auto* slab = static_cast<std::byte*>(sodium_malloc(bytes));
  if (slab == nullptr && std::get_new_handler() != nullptr) std::get_new_handler()();  // the program may end itself
  if (slab == nullptr) stop("no guarded memory for keys: raise the limits on memory or mappings (ulimit -v)");
  // sodium_malloc locks as well, and does not say when that fails (RLIMIT_MEMLOCK). Asking again costs nothing: locks
  // do not add up. The guards and the exclusion from core dumps remain in any case.
  pool.memory.bytes += bytes;
  if (sodium_mlock(slab, bytes) != 0) pool.memory.unlocked += bytes;
  sodium_memzero(slab, bytes);  // libsodium fills with a pattern
  const std::size_t slot = kSmallestSlot << index;
  for (std::size_t offset = bytes; offset >= slot; offset -= slot) {
    pool.free[index] = ::new (slab + offset - slot) FreeSlot{pool.free[index]};
  }
}

}  // namespace

void crypto_init() noexcept {
  static const bool ready = [] {
    if (sodium_init() < 0) stop("libsodium does not initialise: no source of random numbers");
    return true;
  }();
  static_cast<void>(ready);
}

void wipe(MutableBytes bytes) noexcept {
  if (!bytes.empty()) sodium_memzero(bytes.data(), bytes.size());
}

SecretMemory secret_memory() noexcept {
  const std::lock_guard lock(pool.mutex);
  return pool.memory;
}

namespace detail {

std::byte* secret_allocate(std::size_t size) noexcept {
  crypto_init();
  const std::size_t index = class_of(size);
  const std::lock_guard lock(pool.mutex);
  if (pool.free[index] == nullptr) add_slab(index);
  FreeSlot* slot = pool.free[index];
  pool.free[index] = slot->next;
  slot->next = nullptr;  // the one part of a free slot that is not zero
  return reinterpret_cast<std::byte*>(slot);
}

void secret_release(std::byte* slot, std::size_t size) noexcept {
  sodium_memzero(slot, size);
  const std::size_t index = class_of(size);
  const std::lock_guard lock(pool.mutex);
  pool.free[index] = ::new (slot) FreeSlot{pool.free[index]};
}

}  // namespace detail
}  // namespace quorumor
