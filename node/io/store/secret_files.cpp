#include "node/io/store/secret_files.h"

#include "base/codec.h"
#include "base/magics.h"
#include "base/wording.h"
#include "crypto/primitives/container.h"
#include "node/io/store/old_formats/first_ring.h"
#include "node/io/store/old_formats/migration.h"
#include "pki/files/hidden_characters.h"
#include "pki/files/later_format.h"
#include "pki/files/sealed_file.h"
#include "pki/files/seed_file.h"
#include "pki/files/system_rng.h"

#include <algorithm>

namespace quorumor {
namespace {

namespace fs = std::filesystem;

constexpr SeedLayout kIdentityLayout{kIdentityMagic, "quorumor identity"};
// Reading takes somewhat more than belongs there: what was appended is damage too, and told as such.
constexpr std::size_t kSecretSlack = 4096;

Failure damaged_identity(const fs::path& file) {
  return fail(file.string() +
              " is damaged; restore it from a backup, or make a new node with `quorumor node init --dir NEWDIR` and "
              "have the authority admit it under another name");
}

Failure damaged_ring(const fs::path& file) {
  return fail(file.string() + " is damaged; restore it from a backup, or move it away and start with " +
              node_option("join") + ": the cluster gives its keys again to a member with a valid credential");
}

Failure no_memory() { return fail("not enough memory to use the passphrase (64 MiB); free some and try again"); }

Failure needs_passphrase(const fs::path& file) {
  return fail(file.string() + " is sealed with a passphrase; give " +
              Wording("--passphrase-file FILE or, in a systemd unit, --passphrase-credential NAME",
                      "NodeOptions::passphrase_file"));
}

Failure wrong_passphrase(const fs::path& file, const char* hidden = nullptr) {
  return fail("the passphrase does not open " + file.string() + "; " + passphrase_advice(hidden, "give the right one") +
              " (nothing was changed)");
}

// The cluster that a serialised ring says it is of; nothing if the ring is damaged.
std::optional<ClusterId> cluster_of(Bytes serialized) {
  Reader r(serialized);
  r.raw(kMagicBytes);
  const ClusterId cluster{r.array<32>()};
  if (r.failed() || !decode_stored_ring(cluster, serialized)) return std::nullopt;
  return cluster;
}

Fallible<std::shared_ptr<const PassphraseKey>> key_of(Bytes box, Bytes passphrase, const Failure& damaged) {
  auto key = PassphraseKey::of(box, passphrase);
  if (!key && key.error() == PassphraseError::out_of_memory) return no_memory();
  if (!key) return damaged;
  return std::make_shared<const PassphraseKey>(std::move(key).value());
}

Fallible<std::shared_ptr<const PassphraseKey>> new_key(Bytes passphrase, Rng& secret_rng) {
  auto key = PassphraseKey::make(passphrase, secret_rng);
  if (!key) return no_memory();
  return std::make_shared<const PassphraseKey>(std::move(key).value());
}

}  // namespace

// --- reading ---

Fallible<WipedBytes> SecretFiles::identity_file() const {
  BOOST_OUTCOME_TRY(auto bytes,
                    read_file(identity_path(), kSeedFileBytes + kSealedOverhead + kSecretSlack, Privacy::secret));
  if (bytes) {
    WipedBytes stored(std::move(*bytes));
    if (const auto later = later_format(identity_path().string(), stored.view())) return *later;
    return stored;
  }
  if (may_exist(identity_path().parent_path() / "authority")) {
    return fail(identity_path().parent_path().string() + " is an authority's directory; give the node's");
  }
  const fs::path directory = identity_path().parent_path();
  const auto traces = {"request", "credential", "ring", "generation", "members"};
  if (std::ranges::none_of(traces, [&](const char* name) { return may_exist(directory / name); })) {
    return fail(directory.string() + " holds no node yet; " +
                Wording("start it with --invitation FILE",
                        "set NodeOptions::invitation, use NodeOptions::test_cluster instead") +
                ", or run `quorumor node init --dir " + shell_word(directory) + "`");
  }
  return fail(identity_path().string() +
              " is missing; restore it from a backup, or make a new node with"
              " `quorumor node init --dir NEWDIR`");
}

Fallible<std::optional<WipedBytes>> SecretFiles::ring_file(const fs::path& path) const {
  BOOST_OUTCOME_TRY(auto bytes, read_file(path, kRingBytesMax + kSealedOverhead + kSecretSlack, Privacy::secret));
  if (!bytes) return std::optional<WipedBytes>{};
  WipedBytes stored(std::move(*bytes));
  if (const auto later = later_format(path.string(), stored.view())) return *later;
  return std::optional<WipedBytes>(std::move(stored));
}

Fallible<bool> SecretFiles::is_sealed() const {
  BOOST_OUTCOME_TRY(const auto stored, identity_file());
  return is_sealed_file(kSealedIdentity, stored.view());
}

Fallible<PublicKey> SecretFiles::public_key() const {
  BOOST_OUTCOME_TRY(const auto stored, identity_file());
  if (is_sealed_file(kSealedIdentity, stored.view())) {
    const auto sealed = parse_sealed_file(kSealedIdentity, stored.view());
    if (!sealed || !is_valid_public_key(sealed->bound)) return damaged_identity(identity_path());
    return sealed->bound;
  }
  BOOST_OUTCOME_TRY(const auto key, identity());
  return key.public_key();
}

Fallible<void> SecretFiles::unlock(const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(const auto stored, identity_file());
  if (!is_sealed_file(kSealedIdentity, stored.view())) {
    if (!passphrase) return success();
    return fail(folder_.string() + " is not sealed, but a passphrase was given; seal it: `quorumor node seal --dir" +
                " " + shell_word(folder_) + " --passphrase-file FILE`, or leave the passphrase out");
  }
  const auto sealed = parse_sealed_file(kSealedIdentity, stored.view());
  if (!sealed) return damaged_identity(identity_path());
  if (!passphrase) return needs_passphrase(identity_path());
  BOOST_OUTCOME_TRY(key_, key_of(sealed->box, passphrase->view(), damaged_identity(identity_path())));
  const auto opened = identity();
  if (!opened) key_.reset();
  const char* const hidden = hidden_characters(passphrase->view());
  if (!opened && hidden != nullptr) return wrong_passphrase(identity_path(), hidden);
  if (!opened) return opened.error();
  return success();
}

Fallible<SigningKey> SecretFiles::identity() const {
  BOOST_OUTCOME_TRY(const auto stored, identity_file());
  const Failure damaged = damaged_identity(identity_path());
  if (!is_sealed_file(kSealedIdentity, stored.view())) {
    auto key = decode_seed(kIdentityLayout, stored.view());
    if (!key) return damaged;
    return std::move(*key);
  }
  const auto sealed = parse_sealed_file(kSealedIdentity, stored.view());
  if (!sealed) return damaged;
  if (!key_) return needs_passphrase(identity_path());
  auto opened = open_sealed_file(kSealedIdentity, *sealed, *key_);
  if (!opened) return wrong_passphrase(identity_path());
  const WipedBytes plain(std::move(opened).value());
  auto key = decode_seed(kIdentityLayout, plain.view());
  if (!key || key->public_key() != sealed->bound) return damaged;
  return std::move(*key);
}

// The serialised ring out of either form. Whose cluster it is, the caller asks.
Fallible<WipedBytes> SecretFiles::open_ring(const fs::path& path, Bytes stored) const {
  if (!is_sealed_file(kSealedRing, stored)) return WipedBytes(to_vector(stored));
  const auto sealed = parse_sealed_file(kSealedRing, stored);
  if (!sealed) return damaged_ring(path);
  BOOST_OUTCOME_TRY(const bool is_sealed, this->is_sealed());
  if (!is_sealed && !key_) {
    return fail(path.string() + " is sealed and the identity is not: `quorumor node seal --dir " + shell_word(folder_) +
                " --passphrase-file FILE` was interrupted; run it again with the same passphrase");
  }
  if (!key_) return needs_passphrase(path);
  if (!key_->has_salt_of(sealed->box)) {
    return fail(path.string() +
                " was not sealed together with the identity beside it; restore both files from the same backup, or "
                "move the ring away and start with " +
                node_option("join"));
  }
  auto opened = open_sealed_file(kSealedRing, *sealed, *key_);
  if (!opened) return wrong_passphrase(path);
  return WipedBytes(std::move(opened).value());
}

Fallible<std::optional<Keyring>> SecretFiles::ring(const ClusterId& cluster, bool ignores_others) const {
  BOOST_OUTCOME_TRY(const auto stored, ring_file(ring_path()));
  if (!stored) return std::optional<Keyring>{};
  const Failure foreign =
      fail(ring_path().string() + " belongs to another cluster than " + (folder_ / "credential").string() +
           "; restore the files that belong together, or use another directory");
  const auto sealed = parse_sealed_file(kSealedRing, stored->view());
  if (sealed && sealed->bound != cluster && !ignores_others) return foreign;
  BOOST_OUTCOME_TRY(const auto plain, open_ring(ring_path(), stored->view()));
  if (const auto later = later_format(ring_path().string(), plain.view())) return *later;
  auto ring = decode_stored_ring(cluster, plain.view());
  if (ring) return std::optional<Keyring>(std::move(ring).value());
  if (ring.error() == RingError::wrong_cluster && ignores_others) return std::optional<Keyring>{};
  return ring.error() == RingError::wrong_cluster ? foreign : damaged_ring(ring_path());
}

// --- writing ---

Fallible<void> SecretFiles::write_identity(const SigningKey& identity, Rng& secret_rng) const {
  const WipedBytes plain = encode_seed(kIdentityLayout, identity);
  if (!key_) return replace_secret_file(identity_path(), plain.view());
  return replace_secret_file(identity_path(),
                             seal_file(kSealedIdentity, identity.public_key(), plain.view(), *key_, secret_rng));
}

Fallible<void> SecretFiles::write_ring(const fs::path& path, Bytes serialized, Rng& secret_rng) const {
  if (!key_) return replace_secret_file(path, serialized);
  const auto cluster = cluster_of(serialized);
  if (!cluster) return damaged_ring(path);
  return replace_secret_file(path, seal_file(kSealedRing, *cluster, serialized, *key_, secret_rng));
}

Fallible<void> SecretFiles::store_ring(Bytes serialized) const {
  SystemRng rng;
  return write_ring(ring_path(), serialized, rng);
}

// Writes the ring in `path`, if there is one, in the form that `target` has.
Fallible<void> SecretFiles::reseal(const fs::path& path, const SecretFiles& target, Rng& secret_rng) const {
  BOOST_OUTCOME_TRY(const auto stored, ring_file(path));
  if (!stored) return success();
  BOOST_OUTCOME_TRY(const auto plain, open_ring(path, stored->view()));
  if (!cluster_of(plain.view())) return damaged_ring(path);
  return target.write_ring(path, plain.view(), secret_rng);
}

Fallible<bool> SecretFiles::migrate_ring(const ClusterId& cluster) const {
  BOOST_OUTCOME_TRY(const auto held, ring(cluster));
  BOOST_OUTCOME_TRY(const auto stored, ring_file(ring_path()));
  if (!held || !stored) return false;
  BOOST_OUTCOME_TRY(const auto plain, open_ring(ring_path(), stored->view()));
  if (!is_first_ring(plain.view())) return false;
  BOOST_OUTCOME_TRYV(replace_secret_file(copy_before_migration(ring_path()), stored->view()));
  const WipedBytes migrated(held->serialize());
  BOOST_OUTCOME_TRYV(store_ring(migrated.view()));
  return true;
}

Fallible<void> SecretFiles::create(const SigningKey& identity, const Passphrase& passphrase, Rng& secret_rng) {
  if (passphrase) {
    BOOST_OUTCOME_TRY(key_, new_key(passphrase->view(), secret_rng));
  }
  return write_identity(identity, secret_rng);
}

Fallible<void> SecretFiles::seal(const WipedBytes& passphrase, Rng& secret_rng) {
  BOOST_OUTCOME_TRY(const bool is_sealed, this->is_sealed());
  if (is_sealed) {
    return fail(folder_.string() + " is sealed already; to change the passphrase run `quorumor node unseal --dir " +
                shell_word(folder_) + " --passphrase-file OLD` first");
  }
  BOOST_OUTCOME_TRY(const auto identity, this->identity());
  BOOST_OUTCOME_TRY(const auto stored, ring_file(ring_path()));
  // An interrupted one left a sealed ring: its key is the one to go on with.
  const auto left = stored ? parse_sealed_file(kSealedRing, stored->view()) : std::nullopt;
  BOOST_OUTCOME_TRY(key_, left ? key_of(left->box, passphrase.view(), damaged_ring(ring_path()))
                               : new_key(passphrase.view(), secret_rng));
  BOOST_OUTCOME_TRYV(reseal(ring_path(), *this, secret_rng));
  BOOST_OUTCOME_TRYV(reseal(copy_before_migration(ring_path()), *this, secret_rng));
  return write_identity(identity, secret_rng);
}

Fallible<void> SecretFiles::unseal(const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(const bool is_sealed, this->is_sealed());
  if (!is_sealed) return fail(folder_.string() + " is not sealed");
  BOOST_OUTCOME_TRYV(unlock(passphrase));
  BOOST_OUTCOME_TRY(const auto identity, this->identity());
  SystemRng unused;
  const SecretFiles plain(folder_);
  BOOST_OUTCOME_TRYV(reseal(ring_path(), plain, unused));
  BOOST_OUTCOME_TRYV(reseal(copy_before_migration(ring_path()), plain, unused));
  key_.reset();
  return write_identity(identity, unused);
}

}  // namespace quorumor
