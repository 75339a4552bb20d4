// What an authority decides, with its ledger: who gets a name, and who loses it.
#include "base/suggest.h"
#include "pki/authority_directory.h"
#include "pki/authority_log.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

// Of an id whose name went to another key. The ledger has no entry of it any more: by this its successor finds it.
std::string replaced_reason(const NodeId& successor) { return "replaced by " + to_hex(successor); }

const Revocation* find_replaced_by(const Ledger& ledger, const NodeId& successor) {
  for (const Revocation& r : ledger.revocations()) {
    if (r.reason == replaced_reason(successor)) return &r;
  }
  return nullptr;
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

}  // namespace

template <class T>
Fallible<void> AuthorityDirectory::record(const Ledger& before, const Ledger& after, WallTime now,
                                          const Handover<T>& hand_over, const T& what) const {
  if (after.revocations().size() > kLedgerEntriesMax) {
    return fail("the ledger holds " + std::to_string(kLedgerEntriesMax) +
                " revocations, which is its limit; move the nodes to a new cluster label");
  }
  Finish finish;
  if (hand_over) {
    BOOST_OUTCOME_TRY(finish, hand_over(what));
  }
  const bool is_news = before != after;
  if (is_news) {
    BOOST_OUTCOME_TRYV(write_ledger(after));
  }
  auto finished = finish ? finish() : Fallible<void>(success());
  if (!is_news) return finished;
  if (finished) {
    add_to_authority_log(path_, before, after, now);
    return finished;
  }
  if (const auto undone = write_ledger(before); !undone) {
    return fail(finished.error().message + "; the ledger still records the decision (" + undone.error().message +
                "); fix both, then run the same command again");
  }
  return finished;
}

ByteVector AuthorityDirectory::introducers_of(const Admission& admission, const NodeId& id,
                                              const SigningKey& key) const {
  if (admission.told.empty()) return {};
  return sign_introducers(key, cluster(), id, admission.told);
}

Fallible<LedgerEntry> AuthorityDirectory::plan(const Ledger& ledger, const Admission& admission, WallTime now,
                                               Rng& rng) const {
  BOOST_OUTCOME_TRY(LedgerEntry entry, plan_admission(ledger, admission, now, rng));
  if (!has_shared_secret_ || entry.has_role(kSharedSecretRole)) return entry;
  if (entry.roles.size() == kRolesMax) {
    return misuse("a node of a cluster with a shared secret has at most " + std::to_string(kRolesMax - 1) + " roles");
  }
  entry.roles.emplace_back(kSharedSecretRole);
  return entry;
}

Fallible<Bundle> AuthorityDirectory::admit(const Admission& admission, const SigningKey& key, WallTime now, Rng& rng,
                                           const Handover<Bundle>& hand_over) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(const auto known, ledger());
  BOOST_OUTCOME_TRY(const auto entry, plan(known, admission, now, rng));
  Ledger then = known;
  if (then.find_id(entry.id) == nullptr) then.make_room(now);
  then.put(entry);
  const Bundle bundle{root(), label_, issue_credential(key, cluster(), credential_of(entry)),
                      authorities_.endorsements(), introducers_of(admission, entry.id, key)};
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, bundle));
  return bundle;
}

Fallible<Reissued> AuthorityDirectory::reissue(const Admission& admission, const SigningKey& key, WallTime now,
                                               Rng& rng, const Handover<Reissued>& hand_over) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(const auto known, ledger());
  const LedgerEntry* old = known.find_name(admission.name);
  if (old == nullptr) return fail("no node has the name '" + admission.name + "' yet; leave --replace out");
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
  then.put(entry);
  const Reissued out{{root(), label_, issue_credential(key, cluster(), credential_of(entry)),
                      authorities_.endorsements(), introducers_of(admission, entry.id, key)},
                     sign(key, revocation)};
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, out));
  return out;
}

AuthorityRecord AuthorityDirectory::sign(const SigningKey& key, const OrderContent& what) const {
  return sign_record(key, authorities_, label_, what);
}

Fallible<NodeId> AuthorityDirectory::find_member(const std::string& word) const {
  BOOST_OUTCOME_TRY(const auto known, ledger());
  if (const LedgerEntry* entry = known.find_name(word)) return entry->id;
  if (const auto id = array_from_hex<16>(word)) return *id;
  std::vector<std::string> names;
  for (const LedgerEntry& entry : known.entries()) names.push_back(entry.name);
  const auto near = suggest(word, names);
  return fail("this authority has admitted no node named '" + word + "'" +
              (near ? "; did you mean '" + *near + "'?"
                    : "; give a name of `quorumor authority list`, or an id of `quorumor members --json`"));
}

Fallible<AuthorityRecord> AuthorityDirectory::revoke(const NodeId& id, const std::string& reason, const SigningKey& key,
                                                     WallTime now, const Handover<AuthorityRecord>& hand_over,
                                                     bool anew) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(const auto known, ledger());
  const LedgerEntry* entry = known.find_id(id);
  const Revocation* before = known.find_revocation(id);
  const bool is_again = !anew && before != nullptr && (entry == nullptr || known.is_revoked(*entry));
  const Revocation revocation = is_again ? *before : make_revocation(id, entry, reason, now);
  if (!is_valid(revocation)) {
    return misuse("--reason takes at most " + std::to_string(limits::kRevocationReason) +
                  " printable ASCII characters (and the clock must be right)");
  }
  Ledger then = known;
  then.put(revocation);
  const AuthorityRecord order = sign(key, revocation);
  BOOST_OUTCOME_TRYV(record(known, then, now, hand_over, order));
  return order;
}

Fallible<AuthorityDirectory::Learned> AuthorityDirectory::learn(std::vector<Credential> credentials,
                                                                const std::vector<Revocation>& revocations,
                                                                WallTime now) const {
  BOOST_OUTCOME_TRY(const auto guard, lock());
  static_cast<void>(guard);
  BOOST_OUTCOME_TRY(const auto known, ledger());
  Ledger then = known;
  Learned out;
  for (const Revocation& revocation : revocations) {
    const Revocation* held = then.find_revocation(revocation.id);
    if (held != nullptr && held->serial >= revocation.serial) continue;
    then.put(revocation);
    ++out.revocations;
  }
  // Of a name that went from one machine to another, the newest credential has it: the former id is revoked by now.
  std::sort(credentials.begin(), credentials.end(), [](const Credential& a, const Credential& b) {
    return std::tie(b.serial, b.id) < std::tie(a.serial, a.id);
  });
  for (Credential& credential : credentials) {
    const LedgerEntry* const held = then.find_id(credential.id);
    if (held != nullptr && held->serial >= credential.serial) continue;
    if (held != nullptr && !credential.draws) credential.draws = held->draws;  // only a keymaster's names them
    const auto is_in_the_way = [&](const LedgerEntry* one) {
      if (one == nullptr || one->id == credential.id) return false;
      if (!then.is_revoked(*one) || one->serial > credential.serial) return true;
      then.forget(NodeId(one->id));
      return false;
    };
    const bool is_new = held == nullptr;
    if (is_in_the_way(then.find_name(credential.name)) || is_in_the_way(then.find_key(credential.identity)) ||
        (is_new && !then.has_room(now))) {
      out.conflicts.push_back(credential.name);
      continue;
    }
    if (is_new) then.make_room(now);
    then.put(std::move(credential));
    ++out.credentials;
  }
  BOOST_OUTCOME_TRYV(record(known, then, now, Handover<Learned>{}, out));
  return out;
}

}  // namespace quorumor
