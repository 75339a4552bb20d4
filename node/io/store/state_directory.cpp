#include "node/io/store/state_directory.h"

#include "base/wording.h"
#include "crypto/identity/request.h"
#include "membership/parts/service.h"
#include "membership/state/renewal_file.h"
#include "node/io/store/generation_file.h"
#include "node/io/store/introducer_file.h"
#include "node/io/store/old_formats/first_snapshot.h"
#include "node/io/store/old_formats/migration.h"
#include "node/io/store/verdict_store.h"
#include "node/io/store/votes_stamp.h"
#include "pki/files/later_format.h"
#include "pki/files/turn.h"
#include "services/events/outbox_file.h"
#include "services/views/vote_file.h"

#include <algorithm>

namespace quorumor {
namespace {

namespace fs = std::filesystem;

// Reading takes somewhat more than belongs there: what was appended is damage too, and told as such.
constexpr std::size_t kSlack = 4096;
constexpr std::uint64_t kGenerationTimeMax = (std::uint64_t{1} << 48) - 1;  // milliseconds: the year 10889

constexpr const char* kIdentity = "identity";
constexpr const char* kCredential = "credential";
constexpr const char* kRing = "ring";
constexpr const char* kGeneration = "generation";
constexpr const char* kMembers = "members";
constexpr const char* kVerdicts = "verdicts";

bool is_older(const Bundle& bundle, const Bundle& than) noexcept {
  return bundle.credential.credential.serial < than.credential.credential.serial;
}

// In term 1 the root that the node has learnt first counts. In a later term the bundle alone states the root.
bool is_of_term(const Bundle& bundle, const Term& term) {
  const Term stated = bundle.authorities().term();
  return term.number == 1 ? stated.is_same_term(term) : stated == term;
}

// Two credentials of one serial: the authority's ledger was rolled back, or two authorities use one key.
bool contradicts(const Bundle& a, const Bundle& b) noexcept {
  return a.credential.credential.serial == b.credential.credential.serial &&
         a.credential.content != b.credential.content;
}

}  // namespace

Fallible<StateDirectory> StateDirectory::create(const fs::path& path, const SigningKey& identity,
                                                const Passphrase& passphrase, Rng& secret_rng) {
  if (!reclaim_volume(path, kIdentity)) {
    BOOST_OUTCOME_TRYV(make_private_directory(path));
  }
  StateDirectory out(path);
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(path));  // two at once must not overwrite each other's identity
  if (may_exist(path / kIdentity)) {
    return fail(path.string() + " already has an identity; `quorumor node show --dir " + shell_word(path) +
                "` shows it; for another node, use another directory");
  }
  BOOST_OUTCOME_TRY(const auto guard, out.lock());
  static_cast<void>(guard);
  for (const char* name : {kIdentity, kCredential, kRing, kGeneration, kMembers}) {
    if (!may_exist(path / name)) continue;
    return fail(path.string() + " has no identity of its own but already has a " + name +
                "; restore the identity from a backup, or use another directory");
  }
  BOOST_OUTCOME_TRYV(out.secrets_.create(identity, passphrase, secret_rng));
  return out;
}

Fallible<StateDirectory> StateDirectory::create(const fs::path& path, Rng& secret_rng) {
  return create(path, SigningKey::generate(secret_rng), std::nullopt, secret_rng);
}

Fallible<StateDirectory> StateDirectory::open(const fs::path& path) {
  if (!may_exist(path)) {
    return fail(path.string() + " does not exist; `quorumor node init --dir " + shell_word(path) + "` makes it");
  }
  if (!reclaim_volume(path, kIdentity)) {
    BOOST_OUTCOME_TRYV(check_private_directory(path));
  }
  return StateDirectory(path);
}

StateDirectory StateDirectory::for_dry_run() const {
  StateDirectory out = *this;
  out.is_dry_run_ = true;
  return out;
}

// An agent that is killed while it starts a handler leaves a child, which holds the lock for a moment.
Fallible<FileLock> StateDirectory::lock() const {
  const std::string busy = "an agent is already running in " + path_.string() +
                           "; stop it first: two agents with one identity look like a clone";
  auto lock = wait_for_lock(path_ / "lock", busy, /*patience=*/is_dry_run_ ? 0s : 2s);
  if (lock && !is_dry_run_) remove_leftovers(path_);
  return lock;
}

Fallible<std::optional<Bundle>> StateDirectory::bundle() const {
  const fs::path file = path_ / kCredential;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kBundleMax + kSlack, Privacy::secret));
  if (!bytes) return std::optional<Bundle>{};
  if (const auto later = later_format(file.string(), *bytes)) return *later;
  auto decoded = decode_bundle(*bytes);
  if (!decoded) {
    return fail(file.string() + " is damaged; install the bundle again with `quorumor node install --dir " +
                shell_word(path_) + " FILE`");
  }
  BOOST_OUTCOME_TRY(const auto key, public_key());
  if (decoded.value().credential.credential.identity != key) {
    return fail(file.string() + " is for another identity than " + (path_ / kIdentity).string() +
                "; install this node's own with `quorumor node install --dir " + shell_word(path_) + " FILE`");
  }
  return std::optional<Bundle>(std::move(decoded).value());
}

Fallible<void> StateDirectory::install_bundle(const Bundle& bundle) const {
  BOOST_OUTCOME_TRY(const auto key, public_key());
  const Credential& wanted = bundle.credential.credential;
  if (wanted.identity != key) {
    return fail("this bundle is for another node ('" + wanted.name + "'), not for the identity in " + path_.string() +
                "; have the authority admit this one: `quorumor node show --json --dir " + shell_word(path_) +
                "` prints its request");
  }
  const fs::path file = path_ / kCredential;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kBundleMax + kSlack, Privacy::secret));
  const auto old = bytes ? decode_bundle(*bytes) : Result<Bundle, CredentialError>(CredentialError::malformed);
  Bundle kept = bundle;  // a renewal that tells nothing of the cluster leaves what the node was told before
  if (old && old.value().cluster() != bundle.cluster()) {
    if (may_exist(path_ / kRing) || may_exist(path_ / kMembers)) {
      return fail(path_.string() + " belongs to the cluster '" + old.value().label + "' and this bundle to '" +
                  bundle.label +
                  "'; a node in another cluster needs another directory (`quorumor node init --dir NEWDIR`)");
    }
    // A failed first start has left these, without any vote, for the former cluster.
    std::error_code ignored;
    for (const std::string_view name : {kVoteStampName, kVoteFileName}) fs::remove(path_ / name, ignored);
  } else if (const auto term = old ? old.value().authorities().term() : Term{}; old && !is_of_term(bundle, term)) {
    // A bundle states its term on its own authority's word, so it must not replace the root.
    const std::string advice = bundle.authorities().term().number > term.number
                                   ? "give this node the root's order with `quorumor apply FILE --dir " +
                                         shell_word(path_) + "`, or use a new directory"
                                   : "ask the authority of that term for a bundle";
    return fail(path_.string() + " is in term " + std::to_string(term.number) +
                ", whose authority has not signed this bundle; " + advice);
  } else if (old && old.value().credential.credential.id == wanted.id) {
    if (is_older(bundle, old.value()) || contradicts(bundle, old.value())) {
      return fail("this bundle (serial " + std::to_string(wanted.serial.value) + ") is no newer than the one in " +
                  path_.string() + " (serial " + std::to_string(old.value().credential.credential.serial.value) +
                  "); have the authority issue a new one");
    }
    if (bundle.introducers.empty()) kept.introducers = old.value().introducers;
    if (kept.told().empty()) kept.introducers.clear();  // signed by a standby that this bundle does not name
  }
  return write_file_atomically(file, encode_bundle(kept), Privacy::secret);
}

Fallible<void> StateDirectory::store_renewal(Bytes encoded) const {
  const auto renewal = decode_renewal(encoded);
  BOOST_OUTCOME_TRY(auto bundle, this->bundle());
  const auto parsed = renewal ? decode_credential(content_of(renewal->credential)) : CredentialError::malformed;
  if (!bundle || !parsed) return fail("cannot store a newer credential in " + (path_ / kCredential).string());
  const Bundle former = *bundle;
  const Term before = bundle->authorities().term();
  const Serial serial_before = bundle->credential.credential.serial;
  const Signature signature = signature_of(renewal->credential);
  bundle->credential = {to_vector(content_of(renewal->credential)), signature, parsed.value()};
  bundle->endorsements = renewal->endorsements;
  const Term term = bundle->authorities().term();
  if (term.is_same_term(before)) return parsed.value().serial <= serial_before ? success() : install_bundle(*bundle);
  if (term.number == 1) return success();
  BOOST_OUTCOME_TRYV(keep_introducers(path_, former));
  bundle->introducers.clear();  // the former authority has signed them
  return write_file_atomically(path_ / kCredential, encode_bundle(*bundle), Privacy::secret);
}

ClusterId StateDirectory::term_id(const ClusterId& cluster) const {
  const auto held = bundle();
  return held && held.value() && held.value()->cluster() == cluster ? held.value()->authorities().term_id() : cluster;
}

Fallible<std::optional<Keyring>> StateDirectory::ring(const ClusterId& cluster) const {
  const ClusterId term = term_id(cluster);
  return secrets_.ring(term, term != cluster);
}

Fallible<void> StateDirectory::migrate(const ClusterId& cluster, std::vector<std::string>& notes) const {
  const auto note = [&](const char* name) {
    notes.push_back("converted " + (path_ / name).string() + " from release 0.1; the old file is kept as " +
                    copy_before_migration(name).string());
  };
  if (is_dry_run_ || term_id(cluster) != cluster) return success();
  BOOST_OUTCOME_TRY(const bool has_migrated_ring, secrets_.migrate_ring(cluster));
  if (has_migrated_ring) note(kRing);
  BOOST_OUTCOME_TRY(const bool has_migrated_members, migrate_members(cluster));
  if (has_migrated_members) note(kMembers);
  // Without this file, `authority admit --dir` cannot give draws to a sealed keymaster.
  BOOST_OUTCOME_TRY(const bool sealed, is_sealed());
  if (!sealed || may_exist(path_ / kRequestFile)) return success();
  BOOST_OUTCOME_TRY(const auto key, identity());
  return write_file_atomically(path_ / kRequestFile, as_bytes(make_request_token(key)), Privacy::secret);
}

// `snapshot` reports a file that cannot be read or decoded.
Fallible<bool> StateDirectory::migrate_members(const ClusterId& cluster) const {
  const fs::path file = path_ / kMembers;
  const auto bytes = read_file(file, kMemberLogBytesMax, Privacy::secret);
  if (!bytes || !bytes.value() || !is_first_snapshot(*bytes.value())) return false;
  const auto decoded = decode_first_snapshot(cluster, *bytes.value());
  if (!decoded) return false;
  BOOST_OUTCOME_TRYV(write_file_atomically(copy_before_migration(file), *bytes.value(), Privacy::secret));
  BOOST_OUTCOME_TRYV(store_snapshot(encode_members(cluster, decoded.value())));
  return true;
}

Fallible<Snapshot> StateDirectory::snapshot(const ClusterId& cluster, std::string& note) const {
  const fs::path file = path_ / kMembers;
  std::error_code no_size;
  const auto size = fs::file_size(file, no_size);
  const bool is_too_large = !no_size && size > kMemberLogBytesMax;  // damage, like any other
  std::string why = "is damaged";
  const char* suffix = ".damaged";
  if (!is_too_large) {
    BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kMemberLogBytesMax, Privacy::secret));
    if (!bytes) return Snapshot{};
    auto decoded = decode_stored_members(cluster, *bytes);
    if (decoded && decoded.value().lost > 0) {
      note = "the last " + std::to_string(decoded.value().lost) + " bytes of " + file.string() +
             " are torn and were passed over; this node goes on with what is before them";
    }
    if (decoded) return std::move(decoded.value().snapshot);
    if (decoded.error() == SnapshotError::wrong_cluster) why = "is for another cluster";
    if (decoded.error() == SnapshotError::other_layout) why = "was written by another version of quorumor";
    if (const auto format = later_format_name(*bytes)) {
      why = "has a later format (" + *format + ")";
      suffix = ".later";
    }
  }
  if (!is_dry_run_) set_aside(file, suffix);
  note = file.string() + " " + why + (is_dry_run_ ? " and will be set aside as " : " and was set aside as ") +
         file.filename().string() + suffix + "; this node will learn the members again from the cluster";
  return Snapshot{};
}

bool StateDirectory::has_members() const {
  std::error_code ignored;
  return fs::exists(path_ / kMembers, ignored);
}

Fallible<void> StateDirectory::store_snapshot(Bytes encoded) const {
  if (is_member_change(encoded)) return append_to_file(path_ / kMembers, encoded);
  return write_file_atomically(path_ / kMembers, encoded, Privacy::secret);
}

Fallible<std::vector<VerdictRecord>> StateDirectory::verdicts(const ClusterId& cluster) const {
  const fs::path file = path_ / kVerdicts;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kVerdictBytesMax + kSlack, Privacy::secret));
  if (!bytes) return std::vector<VerdictRecord>{};
  if (const auto later = later_format(file.string(), *bytes)) return *later;
  auto decoded = decode_verdicts(cluster, *bytes);
  if (decoded) return std::move(decoded).value();
  if (decoded.error() == VerdictFileError::wrong_cluster) {
    return fail(file.string() + " belongs to another cluster than " + (path_ / kCredential).string() +
                "; restore the files that belong together, or use another directory");
  }
  return fail(
      file.string() +
      " is damaged, and without it this node would let revoked members in; restore it from a backup, or move it away "
      "and start with " +
      node_option("join") + " of a member that you trust: this node learns the revocations again from that member");
}

Fallible<ByteVector> StateDirectory::service_file(const ClusterId& cluster, const StoredFile& declared) const {
  const fs::path file = path_ / declared.name;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, declared.bytes_max, Privacy::secret));
  if (!bytes) return ByteVector{};
  if (declared.is_sound(cluster, *bytes)) return to_vector(*bytes);
  if (const auto later = later_format(file.string(), *bytes)) return *later;
  return fail(file.string() + " is damaged or belongs to another cluster; restore it from a backup, or move it away");
}

Fallible<void> StateDirectory::store_service_file(const StoredFile& declared, Bytes content) const {
  if (declared.name == kVoteFileName) return write_stamped_votes(path_, content);
  const fs::path file = path_ / declared.name;
  if (declared.name == kOutboxFileName && is_outbox_change(content)) return append_to_file(file, content);
  if (declared.name == std::string_view(kVerdicts)) return store_verdicts(file, content);
  if (!content.empty()) return write_file_atomically(file, content, Privacy::secret);
  // To a service, no file and an empty one are the same. A removal also works on a full disk.
  std::error_code error;
  if (fs::remove(file, error)) error.assign(sync_folder(path_), std::generic_category());
  if (error) return fail("cannot remove " + file.string() + ": " + error.message());
  return success();
}

Fallible<bool> StateDirectory::has_copied_votes(const ClusterId& cluster) const {
  if (!is_dry_run_) {
    BOOST_OUTCOME_TRYV(ensure_votes_stamp(path_, encode_vote_file(cluster, {})));
  }
  return are_votes_copied(path_);
}

Fallible<std::optional<Generation>> StateDirectory::generation() const {
  const fs::path file = path_ / kGeneration;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kGenerationBytes + kSlack, Privacy::secret));
  if (!bytes) return std::optional<Generation>{};
  if (const auto later = later_format(file.string(), *bytes)) return *later;
  const auto decoded = decode_generation(*bytes);
  if (!decoded) {
    return fail(file.string() +
                " is damaged; check that the clock is right, then remove the file: the next start"
                " takes a generation from the clock");
  }
  return decoded;
}

Fallible<Generation> StateDirectory::next_generation(WallTime wall, Rng& rng) const {
  BOOST_OUTCOME_TRY(const auto persisted, generation());
  std::uint64_t time = static_cast<std::uint64_t>(std::max<std::int64_t>(unix_millis(wall), 0));
  if (persisted) time = std::max(time, (persisted->value >> kGenerationRandomBits) + 1);
  if (time > kGenerationTimeMax) {
    return fail((path_ / kGeneration).string() +
                " has reached the highest generation, or the clock is beyond the year 10889; set the clock, and if "
                "that does not help, make a new node with `quorumor node init --dir NEWDIR`");
  }
  const Generation next{time << kGenerationRandomBits | (rng.next_u64() & ((1U << kGenerationRandomBits) - 1))};
  if (is_dry_run_) return next;
  BOOST_OUTCOME_TRYV(store_generation(next));
  return next;
}

Fallible<void> StateDirectory::store_generation(Generation generation) const {
  BOOST_OUTCOME_TRY(const auto persisted, this->generation());
  if (persisted && generation < *persisted) {
    return fail((path_ / kGeneration).string() + " already holds a higher generation; was this directory copied?");
  }
  return write_file_atomically(path_ / kGeneration, encode_generation(generation), Privacy::secret);
}

}  // namespace quorumor
