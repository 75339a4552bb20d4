#include "node/io/tls/openssl_secrets.h"

#include "crypto/primitives/secret.h"
#include "pki/files/system_rng.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <malloc.h>
#include <algorithm>
#include <cstdlib>
#include <cstring>

namespace quorumor {
namespace {

void* openssl_allocate(std::size_t size, const char* /*file*/, int /*line*/) { return std::malloc(size); }

void openssl_release(void* block, const char* /*file*/, int /*line*/) {
  if (block != nullptr) OPENSSL_cleanse(block, malloc_usable_size(block));
  std::free(block);
}

// realloc would leave the content behind when it moves a block.
void* openssl_resize(void* block, std::size_t size, const char* file, int line) {
  if (size == 0) return openssl_release(block, file, line), nullptr;
  const std::size_t held = block != nullptr ? malloc_usable_size(block) : 0;
  void* const moved = std::malloc(size);
  if (moved == nullptr || block == nullptr) return moved;
  std::memcpy(moved, block, std::min(size, held));
  openssl_release(block, file, line);
  return moved;
}

}  // namespace

void make_openssl_wipe() noexcept { CRYPTO_set_mem_functions(openssl_allocate, openssl_resize, openssl_release); }

// This reseeds the primary generator, and each thread's generators follow it at their next use.
void reseed_openssl() {
  ByteArray<32> entropy;
  system_random(entropy);
  RAND_seed(entropy.data(), static_cast<int>(entropy.size()));
  wipe(entropy);
}

}  // namespace quorumor
