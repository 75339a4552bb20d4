// The offline directory of an authority: mode 0700, files 0600.
//   authority    JSON: label, public key, cluster id. Used by `show` without a passphrase. For a standby also the root
//                authority's key, from which the cluster id is derived, and the endorsements from the root to the
//                standby's key. If the cluster has a root (crypto/identity/term.h), also the term record
//   key          the key, or its PKCS#11 URI (authority_key.h)
//   ledger       the nodes that it has admitted (ledger.h)
//   own-ledger   the same without what it has learnt from nodes (own_ledger.h)
//   log          what it has signed and learnt; older lines are in log-archive (authority_log.h)
//   restored     present from a restore until the ledger is up to date again (restore_mark.h)
//   era          the latest era of agreed views that it has signed or learnt; missing if there is none
//   lock         held while the ledger changes; other commands wait for it
//
// Anybody who can read the key controls the cluster; without the key or the ledger, no node can be admitted any more.
// So creating or restoring an authority never overwrites anything here, and a backup contains all but the last three. A
// standby (crypto/identity/authorities.h) has the same kind of directory, and all commands of an authority work with
// it.
#pragma once

#include "crypto/identity/authority.h"
#include "pki/admission.h"
#include "pki/authority_formats.h"
#include "pki/authority_record.h"
#include "pki/era_order.h"
#include "pki/files/passphrase_source.h"
#include "pki/handover.h"
#include "pki/invitations/invitations.h"
#include "pki/invitations/learning.h"
#include "pki/leak_check.h"
#include "pki/restore_mark.h"
#include "pki/succession/root_order.h"
#include "pki/succession/term_plan.h"
#include "pki/times.h"

#include <optional>
#include <set>

namespace quorumor {

// The new credential for a name, and the revocation of the id that had the name before.
struct Reissued {
  Bundle bundle;
  AuthorityRecord order;
  std::vector<AuthorityRecord> namesakes{};  // revocations of the name's other ids
};

// A revocation closes a keymaster's shares of invitations, and the invitation that has admitted the member, whose file
// may still be on the member's disk. The closures keep the admissions that the ledger has learnt.
struct Closing {
  bool keeps_invitation = false;  // a keymaster's shares are closed all the same
  bool voids_unknown = false;     // see close_grants
  // False if the ledger was not brought up to date first. `apply` may then withhold the closures, so the ledger does
  // not record them, and goes on to learn new members. It learns of published closures from an export.
  bool is_informed = true;
};

// The arguments of AuthorityDirectory::revoke, for several members.
struct RevocationRequest {
  std::vector<NodeId> ids;
  std::string reason;
  std::set<NodeId> anew{};
  Closing closing{};
};

struct RenewalRequest {
  std::vector<std::string> members;          // names or ids; empty: all that are not revoked
  WallTime not_after;                        // whole seconds
  bool skips_expired = false;                // of all
  std::set<NodeId> skipped{};                // of all
  std::set<PublicKey> banned{};              // renewed only if `members` has the id
  std::vector<std::string> removed_roles{};  // each member must have them
  // NodeEvidence::known_until of the export that was learnt for this renewal, if there is one.
  std::optional<WallTime> known_until{};
};
struct RenewalResult {
  ByteVector file;  // wire/renewals.h
  std::vector<std::string> renewed;
  std::vector<std::string> revoked;   // skipped
  std::vector<std::string> expired;   // renewed, or skipped on request
  std::vector<std::string> skipped;   // by their ids
  std::vector<std::string> banned;    // skipped, as "NAME (ID)"
  std::vector<std::string> suspects;  // skipped because of a possible leak (leak_check.h), as "NAME (ID)"
  std::vector<std::string> extended;  // valid beyond `not_after`, to outlast a credential with other rights
};

struct EraRequest {
  std::vector<std::string> members;  // names or ids; the first one leads
  std::uint32_t beta_ppm = 0;
  std::uint32_t era_least = 0;  // above the cluster's present era, if that is known
  Voting voting = Voting::everybody;
  std::chrono::milliseconds lease = kLeaseDefault;
};

class AuthorityDirectory {
 public:
  using Passphrase = quorumor::Passphrase;

  // Creates an authority with a new key, or with the `given` key of a shared secret; sealed if there is a passphrase.
  // All credentials of a shared secret's authority have the role that tells nodes so.
  static Fallible<AuthorityDirectory> create(const std::filesystem::path& path, const std::string& label,
                                             const Passphrase& passphrase, Rng& secret_rng,
                                             std::optional<SigningKey> given = std::nullopt);
  // Creates an authority with the key that the PKCS#11 URI names, or with a new one if `key_uri` is empty (make_key).
  static Fallible<AuthorityDirectory> create_with(const std::filesystem::path& path, const std::string& label,
                                                  const std::string& key_uri, const Passphrase& passphrase,
                                                  Rng& secret_rng);
  // Uses the key of `from` under another label: another cluster of the same authority. A sealed key or a URI is copied
  // unchanged; if a passphrase is given, it must open that key, or it seals a plain key.
  static Fallible<AuthorityDirectory> create_from(const std::filesystem::path& path, const std::string& label,
                                                  const AuthorityDirectory& from, const Passphrase& passphrase,
                                                  Rng& secret_rng);
  // Creates a standby of this authority: it has its own key, endorsed by `key` (this authority's), the same label and
  // the same ledger. `key_uri` and `passphrase` are for the new key, as in create_with.
  Fallible<AuthorityDirectory> endorse(const std::filesystem::path& path, const SigningKey& key,
                                       const Passphrase& passphrase, WallTime now, Rng& secret_rng,
                                       const std::string& key_uri = {}) const;
  // Creates the authority of the next term, with the ledger of the members that stay, and hands over its order. If that
  // fails, no authority remains at `path`. `key_uri` and `passphrase` are as in create_with.
  static Fallible<AuthorityDirectory> create_successor(const std::filesystem::path& path, const TermPlan& plan,
                                                       const std::string& key_uri, const Passphrase& passphrase,
                                                       Rng& secret_rng, const Handover<SuccessionPtr>& hand_over);
  // Replaces this standby's ledger by a copy of `from`'s, and takes its root. Fails if this ledger has more entries:
  // then the standby itself was used. Open the directory again to see the root.
  Fallible<void> refresh(const AuthorityDirectory& from, WallTime now) const;
  static Fallible<AuthorityDirectory> open(const std::filesystem::path& path);
  // Restores an authority from a backup's content. Checks everything before it writes anything; `file` is for messages.
  static Fallible<AuthorityDirectory> restore(const std::filesystem::path& path, Bytes backup, const std::string& file,
                                              WallTime now = wall_now());

  const std::filesystem::path& path() const noexcept { return path_; }
  const std::string& label() const noexcept { return own_.label; }
  const PublicKey& public_key() const noexcept { return own_.key; }
  ClusterId cluster() const noexcept { return authorities().cluster(); }
  const PublicKey& root() const noexcept { return authorities().root(); }  // the founding key, in every term
  const Term& term() const noexcept { return authorities().term(); }
  bool is_standby() const noexcept { return public_key() != term().authority; }
  // The term's authority and the standbys from it to this one.
  const Authorities& authorities() const noexcept { return own_.authorities; }
  Fallible<bool> is_sealed() const;
  Fallible<std::string> key_uri() const;  // empty unless the key is in a token
  // NewKey::warning, if create_with or endorse has returned this object.
  const std::string& key_warning() const noexcept { return key_warning_; }

  Fallible<SigningKey> key(const Passphrase& passphrase) const;
  Fallible<Ledger> ledger() const;
  Fallible<Ledger> own_ledger() const;       // without what `learn` has added or changed
  Fallible<std::uint32_t> last_era() const;  // 0 if there is none
  Fallible<AuthorityLines> log() const;      // oldest first
  // What the log, and the node if one is given, show of signatures that this authority has not made. Changes nothing.
  Fallible<LeakReport> check_for_leak(const NodeEvidence* node, WallTime now) const;
  // Fails if this authority was restored, and neither has learnt from a recent export nor gets one in `node`. Otherwise
  // returns Admission::known_until for a renewal. Every function that renews a member calls it.
  Fallible<std::optional<WallTime>> check_may_renew(const NodeEvidence* node = nullptr) const;
  // Holds the lock and updates the ledger (handover.h): an id that was issued must never be forgotten, and an id that
  // was not issued must not occupy a name.
  Fallible<Bundle> admit(const Admission& admission, const SigningKey& key, WallTime now, Rng& rng,
                         const Handover<Bundle>& hand_over = {}) const;
  // The same for a name that belongs to another key, because a machine was lost or reinstalled. Issues a new id and
  // revokes the old one; zone and roles stay unless the request changes them. If interrupted, the same call again
  // completes the operation. The orders have the same closures as those of `revoke`.
  Fallible<Reissued> reissue(const Admission& admission, const SigningKey& key, WallTime now, Rng& rng,
                             const Handover<Reissued>& hand_over = {}, const Closing& closing = {}) const;
  // Holds the lock and updates the ledger. Issues a newer credential to each member, with the same zone, and the
  // roles that the request does not remove. A renewal of all members undoes no revocation that the ledger lacks,
  // because its serials do not come from the clock (Admission::known_until). A standby makes one only after an export.
  Fallible<RenewalResult> renew(const RenewalRequest& request, const SigningKey& key, WallTime now, Rng& rng,
                                const Handover<RenewalResult>& hand_over = {}) const;
  // Both hold the lock and update the ledger. A closure keeps the admissions that the ledger has learned (`learn`).
  Fallible<InvitationToken> invite(const InvitationRequest& request, const SigningKey& key, WallTime now,
                                   Rng& secret_rng, const Handover<InvitationToken>& hand_over = {}) const;
  Fallible<AuthorityRecord> close(const std::string& invitation, const Voiding& voiding, const SigningKey& key,
                                  WallTime now, const Handover<AuthorityRecord>& hand_over = {}) const;
  // Holds the lock. Signs the first view of a new era, with the members as the ledger has them. The era is on disk
  // before the order leaves, so this directory never signs two views under one number.
  Fallible<EraOrder> start_views(const EraRequest& request, const SigningKey& key, WallTime now, Rng& rng,
                                 const Handover<EraOrder>& hand_over = {}) const;
  // Holds the lock. Names the cluster's root, which all later bundles, invitations and orders carry. Repeating the call
  // is no error, but another root is. Open the directory again to see the root.
  Fallible<RootOrder> name_root(const Root& named, const SigningKey& key,
                                const Handover<RootOrder>& hand_over = {}) const;
  // The id of a member given by name or id. An id that is not in the ledger is accepted too, because the ledger may be
  // older than the id. Fails for a name that several members can use (member_names.h).
  Fallible<NodeId> find_member(const std::string& name_or_id) const;
  // Prepares a renewal: sets the name and the key that the ledger has for `admission.name`, which may be an id. If
  // `has_key`, the admission's key must be that one.
  Fallible<void> take_known_key(Admission& admission, bool has_key) const;
  // Holds the lock and updates the ledger. Revokes every serial up to now. Repeating the call is no error and gives the
  // same record, unless the member was pardoned in between. `anew`: the member is in the cluster although this ledger
  // has it as revoked, because the ledger does not know of a pardon: a new record. The order has the closures of a
  // default `Closing`.
  Fallible<AuthorityRecord> revoke(const NodeId& id, const std::string& reason, const SigningKey& key, WallTime now,
                                   const Handover<AuthorityRecord>& hand_over = {}, bool anew = false) const;
  // The same for several ids as one decision, with one order for each.
  using Orders = std::vector<AuthorityRecord>;
  Fallible<Orders> revoke_all(const RevocationRequest& request, const SigningKey& key, WallTime now,
                              const Handover<Orders>& hand_over = {}) const;
  // Adds what this ledger lacks, because it is older: the newest credentials that this authority or a standby has
  // issued, and their revocations. Ignores records with any other signature, and fails for a node of another term.
  // Also raises last_era to that of a signed order.
  using Evidence = NodeEvidence;
  Fallible<Learned> learn(const Evidence& evidence, WallTime now) const;
  // Signs the order in the form that files and agents use. Requires: it is valid (wire/records.h); `key` is this
  // authority's.
  AuthorityRecord sign(const SigningKey& key, const OrderContent& what) const;
  // Signs an order that the ledger does not record (a forced leave or a feature order), and writes it to `file`.
  Fallible<void> write_order(const std::filesystem::path& file, const SigningKey& key, const OrderContent& what,
                             bool as_text = false) const;
  // The key, the description, both ledgers and the log in one file, consistent with each other; as secret as the key
  // that it contains.
  Fallible<WipedBytes> backup(WallTime now = wall_now()) const;

 private:
  AuthorityDirectory(std::filesystem::path path, AuthorityDescription own)
      : path_(std::move(path)), own_(std::move(own)) {}
  Fallible<LedgerEntry> plan(const Ledger& ledger, const Admission& admission, WallTime now, Rng& rng) const;
  Bundle issue(const LedgerEntry& entry, const Introducers& told, const SigningKey& key) const;
  Fallible<void> add_closures(AuthorityRecord& order, std::span<const Closure> closures, const SigningKey& key) const;
  // `keymasters`: the keys whose shares end. `closed`: the invitations that earlier orders of this decision close.
  Fallible<void> close_with(AuthorityRecord& order, const std::set<PublicKey>& keymasters, const Closing& closing,
                            Ledger& ledger, std::set<std::size_t>& closed, const SigningKey& key, WallTime now) const;
  Fallible<std::vector<ViewMember>> view_members(const std::vector<std::string>& words, WallTime now) const;
  Fallible<FileLock> lock() const;
  Fallible<WipedBytes> key_file() const;
  Fallible<void> write(Bytes key_file, const Ledger& ledger, const std::optional<Ledger>& own = {},
                       std::string_view log = {}, const std::optional<RestoreMark>& mark = {}) const;
  void remove_files() const;
  Fallible<void> write_description(const AuthorityDescription& description) const;
  Fallible<void> write_ledger(const Ledger& ledger) const;
  Fallible<void> write_era(std::uint32_t era) const;
  Fallible<LeakCheck> leak_check(const Ledger& known, const Ledger& own) const;
  Fallible<AuthorityLines> lines_of_change(const Ledger& before, const Ledger& after, const std::optional<Ledger>& own,
                                           WallTime now, const NodeEvidence* learnt) const;
  // `learnt`: the source of the change; nullptr for a decision.
  template <class T>
  Fallible<void> record(const Ledger& before, const Ledger& after, WallTime now, const Handover<T>& hand_over,
                        const T& what, std::span<const NodeId> revoked = {},
                        const NodeEvidence* learnt = nullptr) const;
  Fallible<void> store_and_finish(const Ledger& before, const Ledger& after, const std::optional<Ledger>& own_before,
                                  const std::optional<Ledger>& own, const Finish& finish) const;

  std::filesystem::path path_;
  AuthorityDescription own_;
  std::string key_warning_;
};

// Maximum size of a backup: both ledgers and the log as JSON strings, and little else.
inline constexpr std::size_t kBackupBytesMax = 4 * kLedgerBytesMax;

}  // namespace quorumor
