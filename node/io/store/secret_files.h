// The two secret files of a node's directory, identity and ring: plain (mode 0600) or sealed with a passphrase, as the
// operator chose. The identity file's form records the choice; the ring takes the same form whenever it is written.
//
// Rules:
//  * Argon2id runs once, in `unlock`; its key stays in guarded memory for all later writes of the ring.
//  * Each replaced file is overwritten before it is deleted (file.h), so that retired keys and unsealed secrets do not
//    remain.
//  * Sealing and unsealing write the ring first and the identity, which records the choice, last: if interrupted in
//    between, running the same command again completes it. No file is replaced before it has been opened and checked.
//  * The copy of a migrated ring (old_formats/migration.h) is sealed and unsealed with the ring.
//  * A wrong passphrase, damage or a foreign file gives a one-line error, and nothing changes.
#pragma once

#include "crypto/keys/keyring.h"
#include "pki/files/passphrase_source.h"

#include <memory>

namespace quorumor {

class PassphraseKey;

class SecretFiles {
 public:
  explicit SecretFiles(std::filesystem::path folder) : folder_(std::move(folder)) {}

  // Writes the identity; sealed if there is a passphrase, or after `unlock` with one. Requires: no ring exists.
  Fallible<void> create(const SigningKey& identity, const Passphrase& passphrase, Rng& secret_rng);
  // Required before identity(), ring() and store_ring() in a sealed directory. Fails if a passphrase is given for a
  // directory that is not sealed: files that were meant to be sealed must not silently be plain.
  Fallible<void> unlock(const Passphrase& passphrase);

  Fallible<bool> is_sealed() const;
  Fallible<PublicKey> public_key() const;  // needs no passphrase
  Fallible<SigningKey> identity() const;
  Fallible<std::optional<Keyring>> ring(const ClusterId& cluster, bool ignores_others = false) const;
  Fallible<void> store_ring(Bytes serialized) const;

  // Requires: the caller holds the directory's lock.
  // Rewrites a ring of release 0.1, after copying it. Returns whether it was one.
  Fallible<bool> migrate_ring(const ClusterId& cluster) const;
  Fallible<void> seal(const WipedBytes& passphrase, Rng& secret_rng);
  Fallible<void> unseal(const Passphrase& passphrase);

 private:
  Fallible<WipedBytes> identity_file() const;
  Fallible<std::optional<WipedBytes>> ring_file(const std::filesystem::path& path) const;
  Fallible<WipedBytes> open_ring(const std::filesystem::path& path, Bytes stored) const;
  Fallible<void> write_identity(const SigningKey& identity, Rng& secret_rng) const;
  Fallible<void> write_ring(const std::filesystem::path& path, Bytes serialized, Rng& secret_rng) const;
  Fallible<void> reseal(const std::filesystem::path& path, const SecretFiles& target, Rng& secret_rng) const;
  std::filesystem::path identity_path() const { return folder_ / "identity"; }
  std::filesystem::path ring_path() const { return folder_ / "ring"; }

  std::filesystem::path folder_;
  std::shared_ptr<const PassphraseKey> key_;  // shared by copies of this object; nullptr: plain, or still locked
};

}  // namespace quorumor
