#include "pki/authority_directory.h"

#include "base/assert.h"
#include "crypto/identity/passphrase.h"
#include "pki/authority_formats.h"
#include "pki/authority_key.h"

namespace quorumor {
namespace {

namespace fs = std::filesystem;

constexpr const char* kAuthority = "authority";
constexpr const char* kKey = "key";
constexpr const char* kLedger = "ledger";
constexpr std::size_t kSmallFileMax = 4096;  // the description, and the key sealed or not

// A new authority's directory, or why there cannot be one here.
Fallible<void> make_place(const fs::path& path) {
  BOOST_OUTCOME_TRYV(make_private_directory(path));
  if (may_exist(path / "identity")) {
    return fail(path.string() + " holds a node's identity; an authority belongs offline, in a directory of its own");
  }
  const bool is_whole = may_exist(path / kAuthority);
  for (const char* name : {kAuthority, kKey, kLedger}) {
    if (!may_exist(path / name)) continue;
    return fail(path.string() + " already holds an authority" +
                (is_whole ? "; use another directory"
                          : " (" + std::string(name) +
                                "); its file 'authority' is missing: if a command that made it was cut off, remove the "
                                "directory, else restore it from a backup"));
  }
  return success();
}

std::optional<Failure> check_label(const std::string& label) {
  if (is_valid_label(label)) return std::nullopt;
  return misuse("--label '" + label + "' is not a valid label; use 1 to 64 characters of a-z, 0-9, '.', '_', '-', '/'");
}

}  // namespace

AuthorityDirectory::AuthorityDirectory(fs::path path, AuthorityDescription description)
    : path_(std::move(path)),
      label_(std::move(description.label)),
      public_key_(description.key),
      authorities_(std::move(description.authorities)),
      has_shared_secret_(description.has_shared_secret) {}

Fallible<AuthorityDirectory> AuthorityDirectory::create(const fs::path& path, const std::string& label,
                                                        const Passphrase& passphrase, Rng& secret_rng,
                                                        std::optional<SigningKey> given) {
  if (const auto problem = check_label(label)) return *problem;
  BOOST_OUTCOME_TRYV(make_place(path));
  const SigningKey key = given ? std::move(*given) : SigningKey::generate(secret_rng);
  BOOST_OUTCOME_TRY(const auto stored, seal_key(key, passphrase, secret_rng));
  const PublicKey& root = key.public_key();
  AuthorityDirectory out(path, {label, root, Authorities(root, make_cluster_id(root, label)), given.has_value()});
  BOOST_OUTCOME_TRYV(out.write(stored.view(), Ledger(out.cluster())));
  return out;
}

Fallible<AuthorityDirectory> AuthorityDirectory::create_from(const fs::path& path, const std::string& label,
                                                             const AuthorityDirectory& from,
                                                             const Passphrase& passphrase, Rng& secret_rng) {
  if (const auto problem = check_label(label)) return *problem;
  if (from.is_standby()) {
    return misuse(
        "--from " + from.path_.string() + " is a standby authority of '" + from.label_ +
        "', whose key cannot start a cluster; leave --from out, or name the authority that was made by `init`");
  }
  // Two ledgers of one cluster would give one name to two keys.
  if (label == from.label_) return misuse("--label '" + label + "' is the label of " + from.path_.string() + " itself");
  BOOST_OUTCOME_TRY(auto stored, from.key_file());
  const bool must_open = passphrase.has_value() || !is_passphrase_box(stored.view());
  if (must_open) {
    BOOST_OUTCOME_TRY(const auto key, from.key(passphrase));
    BOOST_OUTCOME_TRY(stored, seal_key(key, passphrase, secret_rng));
  }
  BOOST_OUTCOME_TRYV(make_place(path));
  const PublicKey& root = from.public_key_;
  AuthorityDirectory out(path, {label, root, Authorities(root, make_cluster_id(root, label)), from.has_shared_secret_});
  BOOST_OUTCOME_TRYV(out.write(stored.view(), Ledger(out.cluster())));
  return out;
}

Fallible<AuthorityDirectory> AuthorityDirectory::endorse(const fs::path& path, const SigningKey& key,
                                                         const Passphrase& passphrase, WallTime now,
                                                         Rng& secret_rng) const {
  Authorities chain = authorities_;
  if (chain.full()) {
    return fail(path_.string() + " is the last of a chain of " + std::to_string(kEndorsedMax) +
                " standby authorities, and no node takes more; endorse from an earlier one");
  }
  if (now < WallTime{} || now > kEndorsementTimeMax) return fail("the clock is outside 1970 to 2200; set the clock");
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(const auto known, ledger());
  BOOST_OUTCOME_TRYV(make_place(path));
  const SigningKey fresh = SigningKey::generate(secret_rng);
  BOOST_OUTCOME_TRY(const auto stored, seal_key(fresh, passphrase, secret_rng));
  const auto signed_for = chain.endorse(sign_endorsement(key, cluster(), {fresh.public_key(), now}));
  QUORUMOR_ASSERT(signed_for == Authorities::Fit::news);
  AuthorityDirectory out(path, {label_, fresh.public_key(), std::move(chain), has_shared_secret_});
  BOOST_OUTCOME_TRYV(out.write(stored.view(), known));
  return out;
}

Fallible<void> AuthorityDirectory::refresh(const AuthorityDirectory& from, WallTime now) const {
  if (!is_standby() || from.cluster() != cluster() || from.public_key_ == public_key_) {
    return fail(path_.string() + " holds an authority that is not a standby of " + from.path_.string() +
                "; give --out another directory");
  }
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(const auto newer, from.ledger());
  BOOST_OUTCOME_TRY(const auto older, ledger());
  if (const auto beyond = newer.first_lacking(older, now)) {
    return fail("the ledger of " + path_.string() + " has '" + *beyond + "', which is missing in " +
                from.path_.string() + ": the standby was used since, so continue with the standby");
  }
  return write_ledger(newer);
}

Fallible<AuthorityDirectory> AuthorityDirectory::open(const fs::path& path) {
  const fs::path file = path / kAuthority;
  if (!may_exist(path)) {
    return fail(path.string() + " does not exist; `quorumor authority init --label LABEL --out " + shell_word(path) +
                "` makes it");
  }
  BOOST_OUTCOME_TRYV(check_private_directory(path));
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kSmallFileMax, Privacy::secret));
  if (!bytes && may_exist(path / kKey)) return needs_restore(file.string() + " is missing");
  if (!bytes) {
    return fail(file.string() +
                " is missing: this is not an authority's directory; `quorumor authority init` makes one");
  }
  auto description = decode_description(as_text(*bytes));
  if (!description) return needs_restore(file.string() + " is damaged");
  return AuthorityDirectory(path, std::move(*description));
}

Fallible<FileLock> AuthorityDirectory::lock() const {
  auto lock = FileLock::acquire(path_ / "lock", path_.string() + " is in use by another command; try again");
  if (lock) remove_leftovers(path_);
  return lock;
}

// The description comes last: until it is there, this is no authority. What a failure leaves is taken away
// again, so that the command can be repeated.
Fallible<void> AuthorityDirectory::write(Bytes key_file, const Ledger& ledger) const {
  const std::string lines = ledger.serialize();
  auto written = write_file_atomically(path_ / kKey, key_file, Privacy::secret);
  if (written) written = write_file_atomically(path_ / kLedger, as_bytes(lines), Privacy::secret);
  if (written) {
    const std::string text = encode_description(description());
    written = write_file_atomically(path_ / kAuthority, as_bytes(text), Privacy::secret);
  }
  if (written) return success();
  std::error_code ignored;
  for (const char* name : {kAuthority, kKey, kLedger}) fs::remove(path_ / name, ignored);
  return written;
}

Fallible<WipedBytes> AuthorityDirectory::key_file() const {
  const fs::path file = path_ / kKey;
  BOOST_OUTCOME_TRY(auto bytes, read_file(file, kSmallFileMax, Privacy::secret));
  if (!bytes) return needs_restore(file.string() + " is missing");
  return WipedBytes(std::move(*bytes));
}

Fallible<bool> AuthorityDirectory::is_sealed() const {
  BOOST_OUTCOME_TRY(const auto stored, key_file());
  return is_passphrase_box(stored.view());
}

Fallible<SigningKey> AuthorityDirectory::key(const Passphrase& passphrase) const {
  const fs::path file = path_ / kKey;
  BOOST_OUTCOME_TRY(const auto stored, key_file());
  BOOST_OUTCOME_TRY(auto key, open_key(stored.view(), passphrase, file));
  if (key.public_key() != public_key_) {
    return needs_restore(file.string() + " is not the key that " + (path_ / kAuthority).string() + " names");
  }
  return key;
}

Fallible<Ledger> AuthorityDirectory::ledger() const {
  const fs::path file = path_ / kLedger;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kLedgerBytesMax, Privacy::secret));
  if (!bytes) return needs_restore(file.string() + " is missing");
  return Ledger::parse(cluster(), as_text(*bytes), file.string());
}

Fallible<void> AuthorityDirectory::write_ledger(const Ledger& ledger) const {
  const std::string lines = ledger.serialize();
  return write_file_atomically(path_ / kLedger, as_bytes(lines), Privacy::secret);
}

Fallible<WipedBytes> AuthorityDirectory::backup() const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(auto stored, key_file());
  BOOST_OUTCOME_TRY(auto known, ledger());
  if (!is_passphrase_box(stored.view())) {
    BOOST_OUTCOME_TRYV(key(std::nullopt));  // no backup of a damaged key
  }
  return encode_backup({description(), std::move(stored), std::move(known)});
}

Fallible<AuthorityDirectory> AuthorityDirectory::restore(const fs::path& path, Bytes backup, const std::string& file) {
  BOOST_OUTCOME_TRY(const auto read, decode_backup(backup, file));
  AuthorityDirectory out(path, read.description);
  BOOST_OUTCOME_TRYV(make_place(path));
  BOOST_OUTCOME_TRYV(out.write(read.key_file.view(), read.ledger));
  return out;
}

}  // namespace quorumor
