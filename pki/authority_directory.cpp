#include "pki/authority_directory.h"

#include "base/assert.h"
#include "base/text.h"
#include "crypto/identity/record.h"
#include "pki/authority_formats.h"
#include "pki/authority_key.h"
#include "pki/authority_log.h"
#include "pki/files/later_format.h"
#include "pki/files/turn.h"
#include "pki/member_names.h"
#include "pki/own_ledger.h"
#include "wire/features.h"
#include "wire/renewals.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <set>

namespace quorumor {
namespace {

namespace fs = std::filesystem;

constexpr const char* kAuthority = "authority";
constexpr const char* kKey = "key";
constexpr const char* kLedger = "ledger";
constexpr const char* kEra = "era";
constexpr const char* kBadClock = "the clock is outside 1970 to 2200; set the clock";
constexpr const char* kNeedsNewTerm = "; begin a new term, which starts afresh: see `quorumor root --help`";
constexpr std::size_t kSmallFileMax = 4096;  // the description and the era

// Makes a new authority's directory. The caller keeps the returned turn until it has written all files, so that two
// commands at once cannot overwrite each other's key.
Fallible<Descriptor> make_place(const fs::path& path) {
  BOOST_OUTCOME_TRYV(make_private_directory(path));
  BOOST_OUTCOME_TRY(Descriptor turn, wait_for_turn(path));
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
  return turn;
}

const Revocation* find_replaced_by(const Ledger& ledger, const NodeId& successor) {
  for (const Revocation& r : ledger.revocations()) {
    if (r.reason == replaced_reason(successor)) return &r;
  }
  return nullptr;
}

// The keys that have a share of an invitation, and no entry any more.
std::set<PublicKey> former_keymasters(const Ledger& ledger) {
  std::set<PublicKey> out;
  for (const LedgerInvitation& invitation : ledger.invitations()) {
    for (const LedgerInvitation::Range& range : invitation.ranges) {
      if (ledger.find_key(range.keymaster) == nullptr) out.insert(range.keymaster);
    }
  }
  return out;
}

// The member's key, unless the grants for that key belong to another member. `member` may be nullptr.
std::set<PublicKey> granted_key(const Ledger& ledger, const Credential* member) {
  if (member == nullptr || !ledger.owns_grants(*member)) return {};
  return {member->identity};
}

// Covers every serial up to now. `entry` may be nothing: an id that the ledger does not know.
Revocation make_revocation(const NodeId& id, const LedgerEntry* entry, const std::string& reason, WallTime now) {
  Revocation out;
  out.id = id;
  out.serial = Serial{static_cast<std::uint64_t>(std::max<std::int64_t>(unix_seconds(now), 0))};
  if (entry != nullptr) out.serial = std::max(out.serial, entry->serial);
  out.at = wall_from_seconds(unix_seconds(now));
  out.reason = reason;
  return out;
}

// The ids that the request names. Each becomes the holder of its name.
Fallible<std::set<NodeId>> choose_renewed(Ledger& ledger, const RenewalRequest& request) {
  std::set<NodeId> ids;
  std::set<std::string> names;
  for (const std::string& word : request.members) {
    BOOST_OUTCOME_TRY(const NodeId id, find_one_member(ledger, word));
    const Credential* const member = ledger.find_newest(id);
    if (member == nullptr) return fail("the ledger has no key of " + word + "; add --from EXPORT to learn it first");
    if (word != to_hex(id) && request.banned.contains(member->identity)) {
      return fail(name_and_id(*member) +
                  " is banned at the node of --from; revoke it, or give its id to renew it anyway");
    }
    if (ids.insert(id).second && !names.insert(member->name).second) {
      return fail("two of these ids have the name '" + member->name + "'; renew only the one that is to keep it");
    }
    BOOST_OUTCOME_TRYV(give_name_to(ledger, id));
  }
  return ids;
}

// `decided`: the entry in the own ledger, or nullptr. It still has a role whose removal was only learnt. A role that an
// earlier credential had is no typing mistake, so a removal can be repeated.
Fallible<std::vector<std::string>> roles_without(const Ledger& ledger, const LedgerEntry& entry,
                                                 const LedgerEntry* decided, const std::vector<std::string>& removed) {
  std::vector<std::string> roles = entry.roles;
  for (const std::string& role : removed) {
    if (role == kSharedSecretRole)
      return misuse("the role " + role + " ends only with a new term; see `quorumor root --help`");
    if (!ledger.has_had_role(entry.id, role) && (decided == nullptr || !decided->has_role(role))) {
      return fail("'" + entry.name + "' does not have the role '" + role + "' (it has " +
                  (entry.roles.empty() ? "none" : comma_list(entry.roles)) +
                  "); correct --remove-role, or leave it out");
    }
    std::erase(roles, role);
  }
  return roles;
}

// Makes the removal the authority's own decision, even if the ledger had learnt it before.
Fallible<void> remove_own_roles(const fs::path& folder, const ClusterId& cluster, const std::set<NodeId>& ids,
                                const std::vector<std::string>& removed) {
  if (removed.empty()) return success();
  BOOST_OUTCOME_TRY(auto own, read_own_ledger(folder, cluster));
  if (!own) return success();
  for (const NodeId& id : ids) {
    const LedgerEntry* const held = own->find_id(id);
    if (held == nullptr) continue;
    LedgerEntry entry = *held;
    for (const std::string& role : removed) std::erase(entry.roles, role);
    own->put(std::move(entry));
  }
  return write_own_ledger(folder, own);
}

// The first step of a handover. Without a handover, there is nothing to finish.
template <class T>
Fallible<Finish> prepare_handover(const Handover<T>& hand_over, const T& what) {
  if (hand_over) return hand_over(what);
  return Finish([]() -> Fallible<void> { return success(); });
}

// The first lines of a new term's authority.
AuthorityLines succession_lines(const Succession& order, const TermPlan& plan) {
  const WallTime at = order.order().at;
  std::vector<std::string> left_out;
  for (const LeftOutMember& one : plan.members.left_out) left_out.push_back(name_and_id(one.credential));
  AuthorityLines out{plain_line("proposed", at,
                                "term " + std::to_string(order.term().number) +
                                    (order.order().is_planned ? ", planned" : ", after a leak") + "; digest " +
                                    to_hex(order.head().digest()) + (plan.view ? "; with a first view" : "") +
                                    "; leaves out " + (left_out.empty() ? "nobody" : comma_list(left_out)))};
  for (const LedgerEntry& entry : plan.members.ledger.entries()) out.push_back(credential_line("kept", entry, at));
  return out;
}

AuthorityLine era_line(const AgreedView& view, std::optional<WallTime> at) {
  std::vector<std::string> names;
  for (const ViewMember& member : view.members) names.push_back(member.name);
  std::ranges::sort(names);
  return plain_line("started-views", at,
                    "era " + std::to_string(view.number.era) +
                        (view.voting == Voting::named ? "; named voters" : "; all members vote") + "; members " +
                        comma_list(names));
}

AuthorityLine feature_line(const FeatureOrder& order) {
  return plain_line("enabled", order.at, comma_list(feature_names(order.features)));
}

}  // namespace

Fallible<AuthorityDirectory> AuthorityDirectory::create(const fs::path& path, const std::string& label,
                                                        const Passphrase& passphrase, Rng& secret_rng,
                                                        std::optional<SigningKey> given) {
  if (!given) return create_with(path, label, {}, passphrase, secret_rng);
  BOOST_OUTCOME_TRYV(check_label(label));
  BOOST_OUTCOME_TRY(const auto turn, make_place(path));
  BOOST_OUTCOME_TRY(const auto stored, seal_key(*given, KeyRole::authority, passphrase, secret_rng));
  const PublicKey& root = given->public_key();
  AuthorityDirectory out(path, {label, root, Authorities(root, make_cluster_id(root, label)), true});
  BOOST_OUTCOME_TRYV(out.write(stored.view(), Ledger(out.cluster())));
  return out;
}

Fallible<AuthorityDirectory> AuthorityDirectory::create_with(const fs::path& path, const std::string& label,
                                                             const std::string& key_uri, const Passphrase& passphrase,
                                                             Rng& secret_rng) {
  BOOST_OUTCOME_TRYV(check_label(label));
  BOOST_OUTCOME_TRY(const auto turn, make_place(path));
  BOOST_OUTCOME_TRY(const NewKey made, make_key(key_uri, KeyRole::authority, passphrase, secret_rng));
  const PublicKey& root = made.key.public_key();
  AuthorityDirectory out(path, {label, root, Authorities(root, make_cluster_id(root, label)), false});
  out.key_warning_ = made.warning;
  BOOST_OUTCOME_TRYV(out.write(made.stored.view(), Ledger(out.cluster())));
  return out;
}

Fallible<AuthorityDirectory> AuthorityDirectory::create_from(const fs::path& path, const std::string& label,
                                                             const AuthorityDirectory& from,
                                                             const Passphrase& passphrase, Rng& secret_rng) {
  BOOST_OUTCOME_TRYV(check_label(label));
  if (from.is_standby()) {
    return misuse(
        "--from " + from.path_.string() + " is a standby authority of '" + from.own_.label +
        "', whose key cannot start a cluster; leave --from out, or name the authority that was made by `init`");
  }
  // Two ledgers of one cluster would give one name to two keys.
  if (label == from.own_.label)
    return misuse("--label '" + label + "' is the label of " + from.path_.string() + " itself");
  BOOST_OUTCOME_TRY(auto stored, from.key_file());
  const KeyForm form = key_form_of(stored.view());
  if (passphrase || form == KeyForm::plain) {
    BOOST_OUTCOME_TRY(const auto key, from.key(passphrase));
    if (form != KeyForm::token) {
      BOOST_OUTCOME_TRY(stored, seal_key(key, KeyRole::authority, passphrase, secret_rng));
    }
  }
  BOOST_OUTCOME_TRY(const auto turn, make_place(path));
  const PublicKey& root = from.own_.key;
  AuthorityDirectory out(path,
                         {label, root, Authorities(root, make_cluster_id(root, label)), from.own_.has_shared_secret});
  BOOST_OUTCOME_TRYV(out.write(stored.view(), Ledger(out.cluster())));
  return out;
}

Fallible<AuthorityDirectory> AuthorityDirectory::endorse(const fs::path& path, const SigningKey& key,
                                                         const Passphrase& passphrase, WallTime now, Rng& secret_rng,
                                                         const std::string& key_uri) const {
  Authorities chain = own_.authorities;
  if (chain.full()) {
    return fail(path_.string() + " is the last of a chain of " + std::to_string(kEndorsedMax) +
                " standby authorities, and no node takes more; endorse from an earlier one, or begin a new term: see " +
                "`quorumor root --help`");
  }
  if (now < WallTime{} || now > kEndorsementTimeMax) return fail(kBadClock);
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  BOOST_OUTCOME_TRY(const auto own, read_own_ledger(path_, cluster()));
  BOOST_OUTCOME_TRY(const auto mark, read_restore_mark(path_));
  BOOST_OUTCOME_TRY(const auto turn, make_place(path));
  BOOST_OUTCOME_TRY(const NewKey made, make_key(key_uri, KeyRole::authority, passphrase, secret_rng));
  const PublicKey& fresh = made.key.public_key();
  if (chain.holds(fresh)) return fail("that key is already an authority of this cluster; name another token or object");
  if (std::ranges::count(term().root.keys, fresh) != 0) {
    return fail("a root key cannot be an authority's key; name another token or object");
  }
  const auto signed_for = chain.endorse(sign_endorsement(key, cluster(), {fresh, now}));
  QUORUMOR_ASSERT(signed_for == Authorities::Fit::news);
  AuthorityDirectory out(path, {own_.label, fresh, std::move(chain), own_.has_shared_secret});
  out.key_warning_ = made.warning;
  AuthorityLine line = plain_line("endorsed", now);
  line["key"] = to_hex(fresh);
  BOOST_OUTCOME_TRYV(log_and_act(path_, {line}, [&] { return out.write(made.stored.view(), known, own, {}, mark); }));
  return out;
}

Fallible<AuthorityDirectory> AuthorityDirectory::create_successor(const fs::path& path, const TermPlan& plan,
                                                                  const std::string& key_uri,
                                                                  const Passphrase& passphrase, Rng& secret_rng,
                                                                  const Handover<SuccessionPtr>& hand_over) {
  BOOST_OUTCOME_TRY(const auto turn, make_place(path));
  const fs::path attempt = path / "attempt";
  BOOST_OUTCOME_TRY(const NewKey made, make_key(key_uri, KeyRole::authority, passphrase, secret_rng, attempt));
  if (made.existed && !plan.takes_existing_key) {
    return fail(
        "the token holds this key already, and all that it has signed would count in the new term; name another "
        "object, or add --unused-key if it has signed nothing");
  }
  BOOST_OUTCOME_TRY(const SuccessionPtr order, sign_term_plan(plan, made.key));
  AuthorityDirectory out(path, {plan.before.label, made.key.public_key(), order->head().authorities(), false});
  out.key_warning_ = made.warning;
  BOOST_OUTCOME_TRY(const Finish finish, hand_over(order));
  BOOST_OUTCOME_TRYV(
      out.write(made.stored.view(), plan.members.ledger, {}, with_log_lines({}, succession_lines(*order, plan))));
  if (const auto finished = finish(); !finished) {
    out.remove_files();
    return finished.error();
  }
  std::error_code ignored;
  fs::remove(attempt, ignored);
  return out;
}

Fallible<void> AuthorityDirectory::refresh(const AuthorityDirectory& from, WallTime now) const {
  if (!is_standby() || from.cluster() != cluster() || !from.term().is_same_term(term()) || from.own_.key == own_.key) {
    return fail(path_.string() + " holds an authority that is not a standby of " + from.path_.string() +
                "; give --out another directory");
  }
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto newer, from.ledger());
  BOOST_OUTCOME_TRY(const auto older, ledger());
  if (const auto beyond = newer.first_lacking(older, now)) {
    return fail("the ledger of " + path_.string() + " has '" + *beyond + "', which is missing in " +
                from.path_.string() + ": the standby was used since, so continue with the standby");
  }
  BOOST_OUTCOME_TRY(const auto own, read_own_ledger(from.path_, cluster()));
  BOOST_OUTCOME_TRY(const auto mark, read_restore_mark(from.path_));
  if (mark) {
    BOOST_OUTCOME_TRYV(write_restore_mark(path_, mark));
  }
  BOOST_OUTCOME_TRYV(write_own_ledger(path_, own));
  BOOST_OUTCOME_TRYV(write_ledger(newer));
  if (!term().root.empty() || from.term().root.empty()) return success();
  AuthorityDescription then = own_;
  // A standby that this one does not know may have named the root.
  if (then.authorities.endorse(from.authorities().term_record()) != Authorities::Fit::news) {
    then.authorities.endorse_all(from.authorities().chain());
  }
  return write_description(then);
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
                " is missing: this is not an authority's directory; `quorumor authority init --label LABEL --out DIR` "
                "makes one");
  }
  if (const auto later = later_format(file.string(), *bytes)) return *later;
  auto description = decode_description(as_text(*bytes));
  if (!description) return needs_restore(file.string() + " is damaged");
  return AuthorityDirectory(path, std::move(*description));
}

Fallible<FileLock> AuthorityDirectory::lock() const {
  auto lock = wait_for_lock(path_ / "lock", still_in_use(path_));
  if (lock) remove_leftovers(path_);
  return lock;
}

// The description comes last: until it is there, this is no authority. What a failure leaves is taken away
// again, so that the command can be repeated.
Fallible<void> AuthorityDirectory::write(Bytes key_file, const Ledger& ledger, const std::optional<Ledger>& own,
                                         std::string_view log, const std::optional<RestoreMark>& mark) const {
  auto written = write_file_atomically(path_ / kKey, key_file, Privacy::secret);
  if (written) written = write_ledger(ledger);
  if (written) written = write_own_ledger(path_, own);
  if (written && !log.empty()) written = write_log_text(path_, log);
  if (written) written = write_restore_mark(path_, mark);
  if (written) written = write_description(own_);
  if (!written) remove_files();
  return written;
}

void AuthorityDirectory::remove_files() const {
  std::error_code ignored;
  for (const char* name : {kAuthority, kKey, kLedger}) fs::remove(path_ / name, ignored);
  static_cast<void>(write_log_text(path_, {}));
  static_cast<void>(write_restore_mark(path_, {}));
}

Fallible<void> AuthorityDirectory::write_description(const AuthorityDescription& description) const {
  return write_file_atomically(path_ / kAuthority, as_bytes(encode_description(description)), Privacy::secret);
}

Fallible<WipedBytes> AuthorityDirectory::key_file() const {
  const fs::path file = path_ / kKey;
  BOOST_OUTCOME_TRY(auto bytes, read_file(file, kKeyFileBytesMax, Privacy::secret));
  if (!bytes) return needs_restore(file.string() + " is missing");
  return WipedBytes(std::move(*bytes));
}

Fallible<bool> AuthorityDirectory::is_sealed() const {
  BOOST_OUTCOME_TRY(const auto stored, key_file());
  return key_form_of(stored.view()) == KeyForm::sealed;
}

Fallible<std::string> AuthorityDirectory::key_uri() const {
  BOOST_OUTCOME_TRY(const auto stored, key_file());
  return key_uri_of(stored.view(), path_ / kKey);
}

Fallible<SigningKey> AuthorityDirectory::key(const Passphrase& passphrase) const {
  const fs::path file = path_ / kKey;
  BOOST_OUTCOME_TRY(const auto stored, key_file());
  BOOST_OUTCOME_TRY(auto key, open_key(stored.view(), KeyRole::authority, passphrase, file));
  if (key.public_key() == own_.key) return key;
  if (key_form_of(stored.view()) == KeyForm::token) {
    return fail("the token holds another key than the authority in " + path_.string() +
                "; connect the right token, or correct the URI in " + file.string());
  }
  return needs_restore(file.string() + " is not the key that " + (path_ / kAuthority).string() + " names");
}

Fallible<Ledger> AuthorityDirectory::ledger() const {
  const fs::path file = path_ / kLedger;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kLedgerBytesMax, Privacy::secret));
  if (!bytes) return needs_restore(file.string() + " is missing");
  return Ledger::parse(cluster(), as_text(*bytes), file.string());
}

Fallible<Ledger> AuthorityDirectory::own_ledger() const {
  BOOST_OUTCOME_TRY(auto own, read_own_ledger(path_, cluster()));
  if (own) return std::move(*own);
  return ledger();
}

Fallible<void> AuthorityDirectory::write_ledger(const Ledger& ledger) const {
  const std::string lines = ledger.serialize();
  if (lines.size() > kLedgerBytesMax) return fail(std::string("the ledger is full") + kNeedsNewTerm);
  return write_file_atomically(path_ / kLedger, as_bytes(lines), Privacy::secret);
}

Fallible<WipedBytes> AuthorityDirectory::backup(WallTime now) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(auto stored, key_file());
  BOOST_OUTCOME_TRY(auto known, ledger());
  BOOST_OUTCOME_TRYV(key_uri());
  if (key_form_of(stored.view()) == KeyForm::plain) {
    BOOST_OUTCOME_TRYV(key(std::nullopt));  // no backup of a damaged key
  }
  BOOST_OUTCOME_TRY(auto own, read_own_ledger(path_, cluster()));
  BOOST_OUTCOME_TRY(std::string log, read_log_text(path_));
  return encode_backup({own_, std::move(stored), std::move(known), std::move(own), std::move(log), now});
}

Fallible<AuthorityDirectory> AuthorityDirectory::restore(const fs::path& path, Bytes backup, const std::string& file,
                                                         WallTime now) {
  BOOST_OUTCOME_TRY(const auto read, decode_backup(backup, file));
  AuthorityDirectory out(path, read.description);
  BOOST_OUTCOME_TRY(const auto turn, make_place(path));
  const std::string log =
      with_log_lines(read.log,
                     {plain_line("restored", now, "from a backup; what came after it is missing unless it is learnt")});
  // A backup that is dated after its restore was made with a wrong clock.
  const RestoreMark mark{read.time <= now ? read.time : WallTime{}, now};
  BOOST_OUTCOME_TRYV(out.write(read.key_file.view(), read.ledger, read.own_ledger, log, mark));
  return out;
}

Fallible<std::optional<WallTime>> AuthorityDirectory::check_may_renew(const NodeEvidence* node) const {
  BOOST_OUTCOME_TRY(auto mark, read_restore_mark(path_));
  if (mark && node != nullptr) mark = mark_after_learning(*mark, *node);
  if (!mark) return std::optional<WallTime>();
  if (mark->known_until) return mark->known_until;
  return fail(path_.string() + " comes from a backup, so a renewal could readmit a revoked member; first run " +
              "`quorumor authority learn --from EXPORT`, with an export that is newer than " +
              to_text(mark->oldest_export()));
}

// --- the log ---

Fallible<LeakCheck> AuthorityDirectory::leak_check(const Ledger& known, const Ledger& own) const {
  BOOST_OUTCOME_TRY(const std::string text, read_log_text(path_));
  return LeakCheck(own_, known, own, parse_history(text, known, &own));
}

Fallible<AuthorityLines> AuthorityDirectory::log() const {
  BOOST_OUTCOME_TRY(const Ledger known, ledger());
  BOOST_OUTCOME_TRY(const Ledger own, own_ledger());
  BOOST_OUTCOME_TRY(const LeakCheck check, leak_check(known, own));
  const bool has_archive = may_exist(path_ / "log-archive");
  return sorted_history(check.history(), (path_ / (has_archive ? "log-archive, continued in log," : "log")).string());
}

Fallible<LeakReport> AuthorityDirectory::check_for_leak(const NodeEvidence* node, WallTime now) const {
  BOOST_OUTCOME_TRY(const Ledger known, ledger());
  BOOST_OUTCOME_TRY(const Ledger own, own_ledger());
  BOOST_OUTCOME_TRY(LeakCheck check, leak_check(known, own));
  if (node != nullptr) check.add_news(*node, now);
  return check.report(now);
}

Fallible<AuthorityLines> AuthorityDirectory::lines_of_change(const Ledger& before, const Ledger& after,
                                                             const std::optional<Ledger>& own, WallTime now,
                                                             const NodeEvidence* learnt) const {
  AuthorityLines news = learnt == nullptr ? decision_lines(before, after, now) : AuthorityLines{};
  // An admission replaces nothing, so it need not read the whole log.
  const auto is_admission = [](const AuthorityLine& line) { return field_of(line, "did") == "admitted"; };
  if (learnt == nullptr && std::ranges::all_of(news, is_admission)) return news;
  BOOST_OUTCOME_TRY(LeakCheck check, leak_check(before, own ? *own : before));
  AuthorityLines out = lines_to_preserve(check.history(), after);
  if (learnt != nullptr) {
    Authorities signers = authorities();
    signers.endorse_all(learnt->endorsements);
    news = check.add_news(*learnt, now);
    std::ranges::move(learnt_closure_lines(before, after, *learnt, signers, now), std::back_inserter(news));
  }
  std::ranges::move(news, std::back_inserter(out));
  return out;
}

// --- decisions ---

template <class T>
Fallible<void> AuthorityDirectory::record(const Ledger& before, const Ledger& after, WallTime now,
                                          const Handover<T>& hand_over, const T& what, std::span<const NodeId> revoked,
                                          const NodeEvidence* learnt) const {
  if (after.revocations().size() > kLedgerEntriesMax) {
    return fail("the ledger holds " + std::to_string(kLedgerEntriesMax) + " revocations, which is its limit" +
                kNeedsNewTerm);
  }
  const bool is_news = before != after;
  BOOST_OUTCOME_TRY(const auto own_before, read_own_ledger(path_, cluster()));
  std::optional<Ledger> own = own_before;
  if (learnt != nullptr) {
    if (!own && is_news) own = before;
  } else if (own) {
    add_own_decision(*own, before, after, now);
  }
  // The authority may repeat a revocation that it has learnt, which changes nothing in the ledger.
  for (const NodeId& id : revoked) {
    if (own) own->put(*after.find_revocation(id));
  }
  auto logged = lines_of_change(before, after, own_before, now, learnt);
  // A log that cannot be read holds up no revocation, nor the learning before it. The ledger has both.
  if (!logged && (!revoked.empty() || learnt != nullptr)) logged = AuthorityLines{};
  BOOST_OUTCOME_TRY(const AuthorityLines lines, std::move(logged));
  BOOST_OUTCOME_TRY(const Finish finish, prepare_handover(hand_over, what));
  return log_and_act(path_, lines, [&] { return store_and_finish(before, after, own_before, own, finish); });
}

Fallible<void> AuthorityDirectory::store_and_finish(const Ledger& before, const Ledger& after,
                                                    const std::optional<Ledger>& own_before,
                                                    const std::optional<Ledger>& own, const Finish& finish) const {
  const bool is_news = before != after;
  if (own != own_before) {
    BOOST_OUTCOME_TRYV(write_own_ledger(path_, own));
  }
  const auto written = is_news ? write_ledger(after) : Fallible<void>(success());
  auto finished = written ? finish() : written;
  if (!finished && own != own_before) {
    if (const auto undone = write_own_ledger(path_, own_before); !undone) {
      finished = fail(finished.error().message + "; " + undone.error().message);
    }
  }
  if (!written) return finished;
  if (!is_news || finished) return finished;
  if (const auto undone = write_ledger(before); !undone) {
    return fail(finished.error().message + "; the ledger still records the decision (" + undone.error().message +
                "); fix both, then run the same command again");
  }
  return finished;
}

Bundle AuthorityDirectory::issue(const LedgerEntry& entry, const Introducers& told, const SigningKey& key) const {
  return {root(), label(), issue_credential(key, cluster(), credential_of(entry)), authorities().chain(),
          told.empty() ? ByteVector() : sign_introducers(key, cluster(), entry.id, told)};
}

Fallible<LedgerEntry> AuthorityDirectory::plan(const Ledger& ledger, const Admission& admission, WallTime now,
                                               Rng& rng) const {
  BOOST_OUTCOME_TRY(LedgerEntry entry, plan_admission(ledger, admission, now, rng));
  if (!own_.has_shared_secret || entry.has_role(kSharedSecretRole)) return entry;
  if (entry.roles.size() == kRolesMax) {
    return misuse("a node of a cluster with a shared secret has at most " + std::to_string(kRolesMax - 1) + " roles");
  }
  entry.roles.emplace_back(kSharedSecretRole);
  return entry;
}

Fallible<Bundle> AuthorityDirectory::admit(const Admission& admission, const SigningKey& key, WallTime now, Rng& rng,
                                           const Handover<Bundle>& hand_over) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  Ledger then = known;
  if (admission.id) {
    BOOST_OUTCOME_TRYV(give_name_to(then, *admission.id));
  }
  BOOST_OUTCOME_TRY(auto entry, plan(then, admission, now, rng));
  if (then.find_id(entry.id) != nullptr) {
    Admission renewal = admission;
    BOOST_OUTCOME_TRY(renewal.known_until, check_may_renew());
    BOOST_OUTCOME_TRY(entry, plan(then, renewal, now, rng));
  }
  if (then.find_id(entry.id) == nullptr) then.make_room(now);
  then.advance(entry);
  const Bundle bundle = issue(entry, admission.told, key);
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, bundle));
  return bundle;
}

Fallible<Reissued> AuthorityDirectory::reissue(const Admission& admission, const SigningKey& key, WallTime now,
                                               Rng& rng, const Handover<Reissued>& hand_over,
                                               const Closing& closing) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  const LedgerEntry* old = known.find_name(admission.name);
  if (old == nullptr)
    return fail("no node has the name '" + admission.name +
                "' yet; leave --replace out, or add --from EXPORT if it was invited");
  Ledger then = known;
  Revocation revocation;
  bool is_new = false;
  Admission wanted = admission;
  if (old->identity == admission.key) {
    const Revocation* replaced = find_replaced_by(known, old->id);
    if (replaced == nullptr) {
      return fail("'" + admission.name + "' belongs to this key already; leave --replace out to renew its credential");
    }
    revocation = *replaced;
    BOOST_OUTCOME_TRY(wanted.known_until, check_may_renew());
  } else {
    is_new = !known.is_revoked(*old);
    revocation = make_revocation(old->id, old, is_new ? "" : known.find_revocation(old->id)->reason, now);
    then.put(revocation);
    then.forget(old->id);
    if (!wanted.zone) wanted.zone = old->zone;
    if (!wanted.roles) wanted.roles = old->roles;
  }
  BOOST_OUTCOME_TRY(const auto entry, plan(then, wanted, now, rng));
  if (is_new) revocation.reason = replaced_reason(entry.id);
  then.put(revocation);
  then.advance(entry);
  Reissued out{issue(entry, admission.told, key), sign(key, revocation)};
  std::set<std::size_t> closed;
  // A repeated call writes all orders again.
  for (const Credential& namesake : known.namesakes(admission.name)) {
    if (!known.is_revoked(namesake)) {
      then.put(make_revocation(namesake.id, &namesake, "its name went to " + to_hex(entry.id), now));
    }
    AuthorityRecord& order = out.namesakes.emplace_back(sign(key, *then.find_revocation(namesake.id)));
    BOOST_OUTCOME_TRYV(close_with(order, granted_key(known, &namesake), closing, then, closed, key, now));
  }
  // A repeated call does not know the former key any more.
  const bool is_repeated = old->identity == admission.key && known.owns_grants(*old);
  const std::set<PublicKey> keymasters = is_repeated ? former_keymasters(then) : granted_key(known, old);
  BOOST_OUTCOME_TRYV(close_with(out.order, keymasters, closing, then, closed, key, now));
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, out));
  return out;
}

Fallible<RenewalResult> AuthorityDirectory::renew(const RenewalRequest& request, const SigningKey& key, WallTime now,
                                                  Rng& rng, const Handover<RenewalResult>& hand_over) const {
  static_assert(kLedgerEntriesMax <= kRenewalsMax);
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  BOOST_OUTCOME_TRY(auto known_until, check_may_renew());
  // This directory may be a copy, whose original has revoked members since.
  if (request.members.empty() && !known_until) known_until = request.known_until.value_or(WallTime{});
  if (is_standby() && !request.known_until && request.members.empty()) {
    return fail(path_.string() + " is a standby, so a renewal could readmit a revoked member; add --from EXPORT");
  }
  BOOST_OUTCOME_TRY(const LeakReport leak, check_for_leak(nullptr, now));
  Ledger then = known;
  BOOST_OUTCOME_TRY(const auto named, choose_renewed(then, request));
  then.drop_expired_others(now);
  BOOST_OUTCOME_TRY(const auto decided, read_own_ledger(path_, cluster()));
  RenewalResult out;
  std::vector<ByteVector> records;
  for (const LedgerEntry& entry : std::vector(then.entries())) {
    if (!named.empty() && !named.contains(entry.id)) continue;
    if (named.empty() && known.is_revoked(entry)) {
      out.revoked.push_back(entry.name);
      continue;
    }
    if (named.empty() && request.banned.contains(entry.identity)) {
      out.banned.push_back(name_and_id(entry));
      continue;
    }
    if (named.empty() && leak.suspects.contains(entry.id)) {
      out.suspects.push_back(name_and_id(entry));
      continue;
    }
    if (entry.not_after < now) {
      out.expired.push_back(entry.name);
      if (request.skips_expired) continue;
    }
    if (request.skipped.contains(entry.id)) {
      if (entry.not_after < now) out.expired.pop_back();
      out.skipped.push_back(entry.name);
      continue;
    }
    // A renewal depends only on the member's own lines, and a search of the whole ledger for each would be quadratic.
    const Ledger own = then.part_for(entry);
    Admission admission;
    admission.key = entry.identity;
    admission.name = entry.name;
    admission.not_after = request.not_after;
    admission.known_until = known_until;
    if (!request.removed_roles.empty()) {
      BOOST_OUTCOME_TRY(admission.roles, roles_without(own, entry, decided ? decided->find_id(entry.id) : nullptr,
                                                       request.removed_roles));
    }
    BOOST_OUTCOME_TRY(LedgerEntry renewed, plan(own, admission, now, rng));
    const SignedCredential issued = issue_credential(key, cluster(), credential_of(renewed));
    records.push_back(join_record(issued.content, issued.signature));
    out.renewed.push_back(entry.name);
    if (renewed.not_after > request.not_after) out.extended.push_back(entry.name);
    then.advance(std::move(renewed));
  }
  if (records.empty() && !out.suspects.empty()) {
    return fail("every member is marked as a possible leak; to renew those that are yours, name them instead of --all");
  }
  if (records.empty()) return fail("there is no member to renew; `quorumor authority list` shows the ledger");
  const auto& chain = authorities().endorsements();
  out.file = encode_renewals({cluster(), {chain.begin(), chain.end()}, {records.begin(), records.end()}});
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, out));
  BOOST_OUTCOME_TRYV(remove_own_roles(path_, cluster(), named, request.removed_roles));
  return out;
}

AuthorityRecord AuthorityDirectory::sign(const SigningKey& key, const OrderContent& what) const {
  return sign_record(key, own_.authorities, own_.label, what);
}

Fallible<void> AuthorityDirectory::write_order(const fs::path& file, const SigningKey& key, const OrderContent& what,
                                               bool as_text) const {
  if (!std::visit([](const auto& order) { return is_valid(order); }, what)) return fail(kBadClock);
  BOOST_OUTCOME_TRY(const auto guard, lock());
  AuthorityLines lines;
  if (const auto* const features = std::get_if<FeatureOrder>(&what)) lines.push_back(feature_line(*features));
  if (const auto* const leave = std::get_if<ForceLeave>(&what)) {
    lines.push_back(plain_line("forced-leave", leave->at, "generation " + std::to_string(leave->generation.value)));
    lines.back()["id"] = to_hex(leave->id);  // the reader of the log adds the name
  }
  const ByteVector order = encode_record(sign(key, what));
  return log_and_act(path_, lines, [&] { return write_carried({file.string(), as_text}, "ORDER", order); });
}

Fallible<std::vector<ViewMember>> AuthorityDirectory::view_members(const std::vector<std::string>& words,
                                                                   WallTime now) const {
  BOOST_OUTCOME_TRY(const auto known, ledger());
  std::vector<ViewMember> members;
  std::set<NodeId> named;
  for (const std::string& word : words) {
    BOOST_OUTCOME_TRY(const NodeId id, find_one_member(known, word));
    const Credential* const entry = known.find_newest(id);
    if (entry == nullptr) {
      return fail("the ledger has no key of " + word + "; run `quorumor authority learn --from EXPORT` first");
    }
    if (known.is_revoked(*entry)) return fail(entry->name + " is revoked; leave it out");
    if (entry->not_after < now) return fail("the credential of " + entry->name + " has expired; renew it first");
    if (named.insert(entry->id).second) members.push_back(ViewMember::of(credential_of(*entry)));
  }
  return members;
}

Fallible<std::uint32_t> AuthorityDirectory::last_era() const {
  BOOST_OUTCOME_TRY(const auto stored, read_file(path_ / kEra, kSmallFileMax, Privacy::secret));
  const auto last = parse_unsigned<std::uint32_t>(stored ? as_text(*stored) : "0");
  if (last && *last <= kEraMax) return *last;
  return fail((path_ / kEra).string() + " is damaged; delete it, and give --era a number above all that were used");
}

Fallible<void> AuthorityDirectory::write_era(std::uint32_t era) const {
  return write_file_atomically(path_ / kEra, as_bytes(std::to_string(era)), Privacy::secret);
}

Fallible<EraOrder> AuthorityDirectory::start_views(const EraRequest& request, const SigningKey& key, WallTime now,
                                                   Rng& rng, const Handover<EraOrder>& hand_over) const {
  const FeatureOrder features{kViews, wall_from_seconds(unix_seconds(now))};
  if (!is_valid(features)) return fail(kBadClock);
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(auto members, view_members(request.members, now));
  const auto may_vote = [&request](const ViewMember& member) { return member.may_vote(request.voting); };
  if (!members.empty() && std::ranges::none_of(members, may_vote)) {
    return fail(
        "none of these members has the role voter; grant it with `quorumor authority admit --authority DIR "
        "--renew NAME --role keymaster --role voter --out FILE`; --role replaces all of a member's roles");
  }
  BOOST_OUTCOME_TRY(const std::uint32_t last, last_era());
  // A term's first era belongs to the bootstrap or to the root's order.
  const std::uint32_t era = std::max({last + 1, request.era_least, first_era_of(term().number) + 1});
  if (!is_era_of_term(era, authorities())) {
    return fail("the eras of term " + std::to_string(term().number) + " end at " +
                std::to_string(first_era_of(term().number + 1) - 1) + kNeedsNewTerm);
  }
  if (era > kEraMax) return fail("all eras are used; move the nodes to a new cluster label");
  Digest seed{};
  rng.fill(seed);
  ViewPtr view = first_view(era, request.beta_ppm, seed, std::move(members), request.voting, request.lease);
  if (!view) return fail("a view has 1 to " + std::to_string(kViewMembersMax) + " members");
  const EraOrder order{sign(key, features), sign_view_order(key, cluster(), std::move(view))};
  BOOST_OUTCOME_TRY(const Finish finish, prepare_handover(hand_over, order));
  BOOST_OUTCOME_TRYV(write_era(era));
  BOOST_OUTCOME_TRYV(log_and_act(path_, {feature_line(features), era_line(*order.first.view, now)}, finish));
  return order;
}

Fallible<RootOrder> AuthorityDirectory::name_root(const Root& named, const SigningKey& key,
                                                  const Handover<RootOrder>& hand_over) const {
  if (own_.has_shared_secret) {
    return fail("under a shared secret every member could sign this order; set root = \"" +
                to_hex(named.fingerprint()) + "\" in each node's configuration instead");
  }
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto before, open(path_));
  AuthorityDescription then = before.own_;
  const Root& held = before.term().root;
  if (!held.empty() && held != named) {
    return fail("this cluster has the root " + to_hex(held.fingerprint()) +
                " already; only that root can name another, with --new-root of `quorumor root propose`");
  }
  if (held.empty()) {
    if (std::ranges::any_of(named.keys, [this](const PublicKey& one) { return authorities().holds(one); })) {
      return fail("an authority's key cannot be a root key; make one with `quorumor root keygen --key FILE`");
    }
    BOOST_OUTCOME_TRY(const std::uint32_t era, last_era());
    BOOST_OUTCOME_TRYV(check_era_allows_root(era));
    const auto fit = then.authorities.endorse(sign_term(key, cluster(), {.authority = root(), .root = named}));
    QUORUMOR_ASSERT(fit == Authorities::Fit::news);
  }
  const RootOrder order{label(), then.authorities};
  BOOST_OUTCOME_TRY(const Finish finish, prepare_handover(hand_over, order));
  BOOST_OUTCOME_TRYV(write_description(then));
  AuthorityLines lines;
  if (held.empty()) {
    lines.push_back(
        plain_line("named-root", wall_now(), named.to_string() + " keys; fingerprint " + to_hex(named.fingerprint())));
  }
  const auto finished = log_and_act(path_, lines, finish);
  if (finished) return order;
  if (const auto undone = write_description(before.own_); !undone) {
    return fail(finished.error().message + "; the authority still records the root (" + undone.error().message +
                "); fix both, then run the same command again");
  }
  return finished.error();
}

Fallible<NodeId> AuthorityDirectory::find_member(const std::string& word) const {
  BOOST_OUTCOME_TRY(const auto known, ledger());
  return find_one_member(known, word);
}

Fallible<void> AuthorityDirectory::take_known_key(Admission& admission, bool has_key) const {
  BOOST_OUTCOME_TRY(const auto known, ledger());
  BOOST_OUTCOME_TRY(const auto id, find_one_member(known, admission.name, admission.pardon));
  const LedgerEntry* entry = known.find_newest(id);
  if (entry == nullptr) {
    return fail("the ledger has no key of " + admission.name + "; admit it with --name, --request and --out");
  }
  if (has_key && admission.key != entry->identity) {
    return fail("the directory holds another key than the ledger has for '" + entry->name +
                "'; give that node's own directory");
  }
  admission.id = id;
  admission.name = entry->name;
  admission.key = entry->identity;
  return success();
}

Fallible<AuthorityRecord> AuthorityDirectory::revoke(const NodeId& id, const std::string& reason, const SigningKey& key,
                                                     WallTime now, const Handover<AuthorityRecord>& hand_over,
                                                     bool anew) const {
  const RevocationRequest request{{id}, reason, anew ? std::set<NodeId>{id} : std::set<NodeId>{}};
  const auto hand_over_one = [&hand_over](const Orders& all) { return prepare_handover(hand_over, all.front()); };
  BOOST_OUTCOME_TRY(Orders orders, revoke_all(request, key, now, hand_over_one));
  return std::move(orders.front());
}

Fallible<AuthorityDirectory::Orders> AuthorityDirectory::revoke_all(const RevocationRequest& request,
                                                                    const SigningKey& key, WallTime now,
                                                                    const Handover<Orders>& hand_over) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  Ledger then = known;
  Orders orders;
  std::set<std::size_t> closed;
  for (const NodeId& id : request.ids) {
    const LedgerEntry* const entry = known.find_newest(id);
    const Revocation* const before = known.find_revocation(id);
    const bool is_again =
        !request.anew.contains(id) && before != nullptr && (entry == nullptr || known.is_revoked(*entry));
    const Revocation revocation = is_again ? *before : make_revocation(id, entry, request.reason, now);
    if (!is_valid(revocation)) {
      return misuse("--reason takes at most " + std::to_string(limits::kRevocationReason) +
                    " printable ASCII characters (and the clock must be right)");
    }
    then.put(revocation);
    AuthorityRecord& order = orders.emplace_back(sign(key, revocation));
    BOOST_OUTCOME_TRYV(close_with(order, granted_key(known, entry), request.closing, then, closed, key, now));
  }
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, orders, request.ids));
  return orders;
}

// The closures have the revocation's time, so that a repeated command signs the same records.
Fallible<void> AuthorityDirectory::close_with(AuthorityRecord& order, const std::set<PublicKey>& keymasters,
                                              const Closing& closing, Ledger& ledger, std::set<std::size_t>& closed,
                                              const SigningKey& key, WallTime now) const {
  const WallTime at = std::get<Revocation>(order.what).at;
  const std::vector<LedgerInvitation> before = ledger.invitations();
  std::vector<Closure> closures;
  for (const PublicKey& keymaster : keymasters) {
    std::ranges::move(close_grants(ledger, keymaster, closing.voids_unknown, at), std::back_inserter(closures));
  }
  const auto invited = closing.keeps_invitation ? std::nullopt : find_unexpired_invitation(ledger, order.id(), now);
  if (invited && closed.insert(invited->invitation).second) {
    std::ranges::move(close_invitation_of(ledger, *invited, closing.voids_unknown, at), std::back_inserter(closures));
  }
  if (!closing.is_informed) ledger.invitations() = before;
  return add_closures(order, closures, key);
}

Fallible<void> AuthorityDirectory::add_closures(AuthorityRecord& order, std::span<const Closure> closures,
                                                const SigningKey& key) const {
  if (closures.size() > kOrderClosuresMax) return fail("one order cannot close so many invitations; close some first");
  for (const Closure& closure : closures) order.closures.push_back(sign(key, closure).rumor());
  return success();
}

Fallible<InvitationToken> AuthorityDirectory::invite(const InvitationRequest& request, const SigningKey& key,
                                                     WallTime now, Rng& secret_rng,
                                                     const Handover<InvitationToken>& hand_over) const {
  if (own_.has_shared_secret) {
    return fail(
        "this cluster admits by a shared secret; use `quorumor node init --dir NODEDIR --name NAME "
        "--shared-secret-file FILE` on "
        "each node");
  }
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  InvitationToken out{root(), label(), authorities().chain(), SigningKey::generate(secret_rng), {}, {}};
  BOOST_OUTCOME_TRY(const LeakReport leak, check_for_leak(nullptr, now));
  BOOST_OUTCOME_TRY(const auto planned, plan_invitation(known, request, out.key.public_key(), leak.suspects, now));
  for (const auto& range : planned.ranges) out.grants.push_back(sign_grant(key, cluster(), planned.grant(range)));
  out.introducers = sign_introducers(key, cluster(), invitation_id(planned.key), request.told);
  Ledger then = known;
  then.invitations().push_back(planned);
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, out));
  return out;
}

Fallible<AuthorityRecord> AuthorityDirectory::close(const std::string& invitation, const Voiding& voiding,
                                                    const SigningKey& key, WallTime now,
                                                    const Handover<AuthorityRecord>& hand_over) const {
  if (now < WallTime{} || now > kRecordTimeMax) return fail(kBadClock);
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  Ledger then = known;
  BOOST_OUTCOME_TRY(const auto closures, close_invitation(then, invitation, voiding, now));
  AuthorityRecord order = sign(key, closures.front());
  BOOST_OUTCOME_TRYV(add_closures(order, std::span(closures).subspan(1), key));
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, order));
  return order;
}

Fallible<Learned> AuthorityDirectory::learn(const Evidence& evidence, WallTime now) const {
  if (evidence.term) {
    BOOST_OUTCOME_TRYV(check_same_term(term(), path_.string(), *evidence.term, "the node"));
  }
  BOOST_OUTCOME_TRY(const auto guard, lock());
  BOOST_OUTCOME_TRY(const auto known, ledger());
  Authorities signers = authorities();
  signers.endorse_all(evidence.endorsements);
  if (const auto order = open_view_order(evidence.era_order, signers)) {
    // A damaged file must not hold up a revocation. start_views reports it.
    if (const auto last = last_era(); last && last.value() < order->view->number.era) {
      AuthorityLine line = era_line(*order->view, std::nullopt);
      line["source"] = "learnt";
      line["learnt_at"] = to_text(now);
      line["doubt"] = "";
      // A term's first era belongs to the bootstrap or to the root's order.
      const bool is_ordered = order->view->number.era > first_era_of(term().number);
      const bool is_logged = is_ordered && read_log_text(path_).has_value();
      BOOST_OUTCOME_TRYV(log_and_act(path_, is_logged ? AuthorityLines{line} : AuthorityLines{},
                                     [&] { return write_era(order->view->number.era); }));
    }
  }
  Ledger then = known;
  // Release 0.5 dropped a member whose name an invitation had given away, and nodes may have forgotten it too.
  BOOST_OUTCOME_TRY(const auto own, read_own_ledger(path_, cluster()));
  if (own) {
    for (const LedgerEntry& entry : own->entries()) {
      if (known.find_newest(entry.id) == nullptr && !known.is_revoked(entry)) then.remember(entry);
    }
  }
  const Learned out = learn_evidence(then, evidence, signers, now);
  BOOST_OUTCOME_TRYV(record(known, then, now, Handover<Learned>{}, out, {}, &evidence));
  // A damaged mark must not hold up a revocation either. check_may_renew reports it.
  if (const auto mark = read_restore_mark(path_); mark && mark.value()) {
    BOOST_OUTCOME_TRYV(write_restore_mark(path_, mark_after_learning(*mark.value(), evidence)));
  }
  return out;
}

}  // namespace quorumor
