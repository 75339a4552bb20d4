// A node's directory (docs/protocol/storage.md): mode 0700, files 0600; looser modes are refused.
//   identity     "QIDEN1" | Ed25519 seed 32 | BLAKE2b-256 checksum; secret; damaged is a clear error
//   credential   the bundle that the authority issued (crypto/identity/authority.h)
//   ring         Keyring::serialize; secret; damaged is a clear error
//                identity and ring may be sealed with a passphrase (secret_files.h)
//   generation   "QGENR1" | u64 | BLAKE2b-256 checksum; damaged: an error, never a lower generation
//   members      the snapshot and its changes (membership/table/member_log.h); damaged: set aside, reported, costs only
//                speed; a torn end is passed over
//   verdicts     the authority's revocations and force-leaves (services/revocation/verdict_file.h); damaged is a clear
//                error, because without this file a revoked member would be let in again
//   succession   the order of the root that began this term, or will begin the next (services/succession/terms.h)
//   request      the node's request for admission (cli/node/own_request.h); no secret; damaged counts as missing
//   applicant    the name for which a waiting node has generated its identity (applicant_file.h)
//   tags         what commands have changed of this node's tags (node/io/runtime/own_tags.h)
//   *.ca616dc    the ring and the member list as they were before their migration (old_formats/); never read
//   votes.stamp  tells whether these files are a copy (votes_stamp.h)
//   jobs.lock    held by the jobs of `quorumor lead` (cli/lead/job_lock.h)
//   lock         held by the running agent, so that a second start does not look like a clone
//   agent.sock   the admin socket, 0600
// Each checksum covers all bytes before it, under its own domain, so that no file is accepted in place of another.
// Checksums detect damage, not attacks: anybody who can write here can act as this node.
#pragma once

#include "crypto/identity/authority.h"
#include "crypto/keys/keyring.h"
#include "membership/table/member_log.h"
#include "node/io/store/secret_files.h"
#include "pki/files/file.h"
#include "services/revocation/verdict_file.h"

#include <optional>
#include <string>

namespace quorumor {

struct StoredFile;

inline constexpr const char* kRequestFile = "request";

class StateDirectory {
 public:
  // `quorumor node init`: creates the directory and an identity. Refuses a directory that already has an identity, or
  // that has lost its identity but still has other files.
  static Fallible<StateDirectory> create(const std::filesystem::path& path, Rng& secret_rng);
  // The same with a given identity, sealed if there is a passphrase.
  static Fallible<StateDirectory> create(const std::filesystem::path& path, const SigningKey& identity,
                                         const Passphrase& passphrase, Rng& secret_rng);
  // Checks the directory itself; reads nothing yet.
  static Fallible<StateDirectory> open(const std::filesystem::path& path);

  const std::filesystem::path& path() const noexcept { return path_; }

  // A copy for a trial start: `migrate`, `snapshot` and `next_generation` check as usual, but change no file.
  StateDirectory for_dry_run() const;

  // The lock that the agent holds while it runs. Also removes files that a killed process left half-written.
  Fallible<FileLock> lock() const;
  // See secret_files.h, also for which of the following functions require `unlock`.
  Fallible<void> unlock(const Passphrase& passphrase) { return secrets_.unlock(passphrase); }
  Fallible<bool> is_sealed() const { return secrets_.is_sealed(); }
  Fallible<void> seal(const WipedBytes& passphrase, Rng& rng) { return secrets_.seal(passphrase, rng); }
  Fallible<void> unseal(const Passphrase& passphrase) { return secrets_.unseal(passphrase); }
  Fallible<PublicKey> public_key() const { return secrets_.public_key(); }
  Fallible<SigningKey> identity() const { return secrets_.identity(); }  // if missing, the failure says what to do
  // A sealed directory stays sealed. Requires: lock and unlock; the node has never been a member.
  Fallible<void> replace_identity(const SigningKey& key, Rng& rng) { return secrets_.create(key, std::nullopt, rng); }
  // Fails unless the bundle is verified and matches this directory's identity.
  Fallible<std::optional<Bundle>> bundle() const;
  // Checks that the bundle matches this directory's identity. Refuses an older serial of the same id, and a bundle of
  // another cluster if a ring or a snapshot shows that this node has been in one. Replaces a damaged credential.
  Fallible<void> install_bundle(const Bundle& bundle) const;
  // The same for a newer credential that a running node received from another member (membership/state/renewal_file.h).
  // Changes nothing if the operator has installed a newer one in the meantime. One of a new term replaces any other.
  Fallible<void> store_renewal(Bytes encoded) const;
  // Converts the files of release 0.1 (old_formats/), with a note for each. Requires: lock and unlock.
  Fallible<void> migrate(const ClusterId& cluster, std::vector<std::string>& notes) const;
  // The ring of the credential's term. One of a former term counts as none.
  Fallible<std::optional<Keyring>> ring(const ClusterId& cluster) const;
  Fallible<void> store_ring(Bytes serialized) const { return secrets_.store_ring(serialized); }
  // A damaged snapshot is set aside: the result is then empty and `note` reports it.
  Fallible<Snapshot> snapshot(const ClusterId& cluster, std::string& note) const;
  bool has_members() const;  // the snapshot's file exists
  // Replaces the file, or appends to it if this is a change (is_member_change).
  Fallible<void> store_snapshot(Bytes encoded) const;
  Fallible<std::vector<VerdictRecord>> verdicts(const ClusterId& cluster) const;
  // The file that a service declares; empty if there is none yet.
  Fallible<ByteVector> service_file(const ClusterId& cluster, const StoredFile& declared) const;
  Fallible<void> store_service_file(const StoredFile& declared, Bytes content) const;
  // See votes_stamp.h. Also stamps a directory that has no stamp, except in a dry run.
  Fallible<bool> has_copied_votes(const ClusterId& cluster) const;
  // max(persisted + 1, wall clock ms) << 16 | 16 random bits, persisted before it is returned. `persisted` is
  // the stored value's upper 48 bits.
  Fallible<Generation> next_generation(WallTime wall, Rng& rng) const;
  // Refuses a generation lower than the stored one: a generation must never be used again.
  Fallible<void> store_generation(Generation generation) const;

 private:
  explicit StateDirectory(std::filesystem::path path) : path_(std::move(path)), secrets_(path_) {}
  Fallible<std::optional<Generation>> generation() const;
  ClusterId term_id(const ClusterId& cluster) const;
  Fallible<bool> migrate_members(const ClusterId& cluster) const;
  std::filesystem::path path_;
  SecretFiles secrets_;
  bool is_dry_run_ = false;
};

}  // namespace quorumor
