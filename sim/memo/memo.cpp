#include "sim/memo/memo.h"

#include <sodium.h>

#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <set>

#include "base/bytes.h"

// The linker gives every call of these names in the program to __wrap_..., and the library's own are __real_...
extern "C" {
int __real_crypto_sign_verify_detached(const unsigned char*, const unsigned char*, unsigned long long,
                                       const unsigned char*);
int __real_crypto_sign_detached(unsigned char*, unsigned long long*, const unsigned char*, unsigned long long,
                                const unsigned char*);
int __real_crypto_sign_seed_keypair(unsigned char*, unsigned char*, const unsigned char*);
int __real_crypto_core_ed25519_is_valid_point(const unsigned char*);
int __real_crypto_scalarmult_curve25519(unsigned char*, const unsigned char*, const unsigned char*);
int __real_crypto_scalarmult_curve25519_base(unsigned char*, const unsigned char*);
int __wrap_crypto_sign_verify_detached(const unsigned char* signature, const unsigned char* message,
                                       unsigned long long size, const unsigned char* key);
int __wrap_crypto_sign_detached(unsigned char* out, unsigned long long* out_size, const unsigned char* message,
                                unsigned long long size, const unsigned char* key);
int __wrap_crypto_sign_seed_keypair(unsigned char* public_key, unsigned char* key, const unsigned char* seed);
int __wrap_crypto_core_ed25519_is_valid_point(const unsigned char* point);
int __wrap_crypto_scalarmult_curve25519(unsigned char* out, const unsigned char* scalar, const unsigned char* point);
int __wrap_crypto_scalarmult_curve25519_base(unsigned char* out, const unsigned char* scalar);
}

namespace quorumor::sim {
namespace {

using Key = ByteArray<32>;
using Pair = ByteArray<64>;  // a signature, or a signing key: its seed and its public key
static_assert(sizeof(Pair) == crypto_sign_BYTES && sizeof(Pair) == crypto_sign_SECRETKEYBYTES);

// Keys are hashes, or points that the program made itself: nobody chooses them so that they collide.
struct KeyHash {
  using is_avalanching = void;
  std::size_t operator()(const Key& key) const noexcept { return load_le<std::size_t>(key.data()); }
};

template <class Value>
class Memo {
 public:
  explicit Memo(std::size_t most) : most_(most) {}

  // Valid until the next call; nullptr if it is not known.
  const Value* find(const Key& key) {
    if (const auto young = young_.find(key); young != young_.end()) return &young->second;
    const auto old = old_.find(key);
    if (old == old_.end()) return nullptr;
    const Value value = old->second;  // `put` may drop the old ones
    return put(key, value);
  }
  const Value* put(const Key& key, const Value& value) {
    if (young_.size() >= most_) {
      old_ = std::move(young_);
      young_ = {};
    }
    return &young_.insert_or_assign(key, value).first->second;
  }

 private:
  using Map = boost::unordered_flat_map<Key, Value, KeyHash>;
  std::size_t most_;
  Map young_, old_;  // never iterated
};

struct Memos {
  Memo<int> verdicts{kVerdictsMax};
  Memo<Key> secrets{kSecretsMax};  // by the hash of both public keys
  Memo<Key> publics{kKeysMax};     // by the hash of the scalar
  Memo<Pair> signers{kKeysMax};    // by the hash of the seed
  Memo<Pair> signatures{kKeysMax};
  Memo<int> points{kKeysMax};
  MemoCounts counts;
  std::optional<std::set<Key>> signed_in_scope;  // the first half of each signature
};

std::atomic<bool> is_fast{false};

Memos& memos() {
  static thread_local Memos all;
  return all;
}

Key hash_of(std::initializer_list<std::pair<const unsigned char*, std::size_t>> parts) noexcept {
  crypto_generichash_state state;
  crypto_generichash_init(&state, nullptr, 0, sizeof(Key));
  for (const auto& [data, size] : parts) crypto_generichash_update(&state, data, size);
  Key out;
  crypto_generichash_final(&state, uchar(MutableBytes(out)), out.size());
  return out;
}

Key key_at(const unsigned char* bytes) noexcept {
  Key out;
  std::memcpy(out.data(), bytes, out.size());
  return out;
}

// Writes to `out` what `memo` holds under `key`. If it holds nothing, `compute` writes `out` and returns 0.
template <class Value, class Compute>
int recall(Memo<Value>& memo, const Key& key, unsigned char* out, const Compute& compute) {
  if (const Value* const known = memo.find(key)) {
    ++memos().counts.made_known;
    std::memcpy(out, known->data(), known->size());
    return 0;
  }
  if (const int result = compute(); result != 0) return result;
  Value value;
  std::memcpy(value.data(), out, value.size());
  memo.put(key, value);
  return 0;
}

}  // namespace

void set_fast_crypto(bool on) noexcept { is_fast = on; }
MemoCounts memo_counts() noexcept { return memos().counts; }

SignatureScope::SignatureScope() { memos().signed_in_scope.emplace(); }
SignatureScope::~SignatureScope() { memos().signed_in_scope.reset(); }

}  // namespace quorumor::sim

using namespace quorumor;
using namespace quorumor::sim;

int __wrap_crypto_sign_verify_detached(const unsigned char* signature, const unsigned char* message,
                                       unsigned long long size, const unsigned char* key) {
  if (!is_fast) return __real_crypto_sign_verify_detached(signature, message, size, key);
  Memos& m = memos();
  ++m.counts.checks_asked;
  if (m.signed_in_scope && !m.signed_in_scope->contains(key_at(signature))) return -1;
  const Key what = hash_of(
      {{key, crypto_sign_PUBLICKEYBYTES}, {signature, crypto_sign_BYTES}, {message, static_cast<std::size_t>(size)}});
  if (const int* const known = m.verdicts.find(what)) {
    ++m.counts.checks_known;
    return *known;
  }
  return *m.verdicts.put(what, __real_crypto_sign_verify_detached(signature, message, size, key));
}

int __wrap_crypto_sign_detached(unsigned char* out, unsigned long long* out_size, const unsigned char* message,
                                unsigned long long size, const unsigned char* key) {
  const auto sign = [&] { return __real_crypto_sign_detached(out, out_size, message, size, key); };
  if (!is_fast || out_size != nullptr) return sign();
  const Key what = hash_of({{key, crypto_sign_SECRETKEYBYTES}, {message, static_cast<std::size_t>(size)}});
  const int result = recall(memos().signatures, what, out, sign);
  if (auto& in_scope = memos().signed_in_scope) in_scope->insert(key_at(out));
  return result;
}

int __wrap_crypto_sign_seed_keypair(unsigned char* public_key, unsigned char* key, const unsigned char* seed) {
  const auto derive = [&] { return __real_crypto_sign_seed_keypair(public_key, key, seed); };
  if (!is_fast) return derive();
  const int result = recall(memos().signers, hash_of({{seed, crypto_sign_SEEDBYTES}}), key, derive);
  return result != 0 ? result : crypto_sign_ed25519_sk_to_pk(public_key, key);
}

int __wrap_crypto_core_ed25519_is_valid_point(const unsigned char* point) {
  if (!is_fast) return __real_crypto_core_ed25519_is_valid_point(point);
  Memo<int>& points = memos().points;
  const Key what = hash_of({{point, crypto_core_ed25519_BYTES}});
  const int* const known = points.find(what);
  return known != nullptr ? *known : *points.put(what, __real_crypto_core_ed25519_is_valid_point(point));
}

int __wrap_crypto_scalarmult_curve25519_base(unsigned char* out, const unsigned char* scalar) {
  const auto derive = [&] { return __real_crypto_scalarmult_curve25519_base(out, scalar); };
  return is_fast ? recall(memos().publics, hash_of({{scalar, sizeof(Key)}}), out, derive) : derive();
}

int __wrap_crypto_scalarmult_curve25519(unsigned char* out, const unsigned char* scalar, const unsigned char* point) {
  if (!is_fast) return __real_crypto_scalarmult_curve25519(out, scalar, point);
  Memos& m = memos();
  ++m.counts.secrets_asked;
  const Key* const own = m.publics.find(hash_of({{scalar, sizeof(Key)}}));
  if (own == nullptr) return __real_crypto_scalarmult_curve25519(out, scalar, point);
  const Key mine = *own, other = key_at(point);
  const Key pair =
      hash_of({{uchar(Bytes(std::min(mine, other))), sizeof(Key)}, {uchar(Bytes(std::max(mine, other))), sizeof(Key)}});
  if (const Key* const known = m.secrets.find(pair)) {
    ++m.counts.secrets_known;
    std::memcpy(out, known->data(), known->size());
    return 0;
  }
  const int result = __real_crypto_scalarmult_curve25519(out, scalar, point);
  if (result == 0) m.secrets.put(pair, key_at(out));
  return result;
}
