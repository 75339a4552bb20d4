#include "pki/own_ledger.h"

#include "pki/files/file.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr const char* kOwnLedgerFile = "own-ledger";

void add_own_admission(Ledger& own, const LedgerEntry& entry, WallTime now) {
  if (const LedgerEntry* const holder = own.find_name(entry.name)) own.forget(NodeId(holder->id));
  if (const LedgerEntry* const holder = own.find_key(entry.identity)) own.forget(NodeId(holder->id));
  if (!own.has_room(now)) return;
  own.make_room(now);
  own.put(entry);
}

void add_own_renewal(Ledger& own, const Ledger& before, const LedgerEntry& former, LedgerEntry renewed) {
  const LedgerEntry* const held = own.find_id(renewed.id);
  if (held == nullptr || held->identity != renewed.identity) return;
  if (own.is_revoked(*held) && !before.is_revoked(former)) return;
  renewed.name = held->name;
  if (renewed.zone == former.zone) renewed.zone = held->zone;
  if (renewed.roles == former.roles) {
    renewed.roles = held->roles;
  } else if (std::ranges::all_of(renewed.roles, [&former](const std::string& role) { return former.has_role(role); })) {
    // Removing one role does not confirm the others.
    std::erase_if(renewed.roles, [held](const std::string& role) { return !held->has_role(role); });
  }
  if (renewed.draws == former.draws) renewed.draws = held->draws;
  own.put(std::move(renewed));
}

}  // namespace

void add_own_decision(Ledger& own, const Ledger& before, const Ledger& after, WallTime now) {
  std::map<NodeId, const LedgerEntry*> former;
  for (const LedgerEntry& entry : before.entries()) former[entry.id] = &entry;
  for (const LedgerEntry& entry : after.entries()) {
    const auto found = former.extract(entry.id);
    const Credential* const known = found.empty() ? before.find_newest(entry.id) : found.mapped();
    if (known == nullptr) {
      add_own_admission(own, entry, now);
    } else if (*known != entry) {
      add_own_renewal(own, before, *known, entry);
    }
  }
  for (const auto& forgotten : former) {
    if (after.find_newest(forgotten.first) == nullptr) own.forget(forgotten.first);
  }
  // A ledger keeps the order of its revocations, and drops none.
  for (std::size_t i = 0; i < after.revocations().size(); ++i) {
    const Revocation& revocation = after.revocations()[i];
    if (i >= before.revocations().size() || before.revocations()[i] != revocation) own.put(revocation);
  }
}

Fallible<std::optional<Ledger>> read_own_ledger(const std::filesystem::path& folder, const ClusterId& cluster) {
  const std::filesystem::path file = folder / kOwnLedgerFile;
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kLedgerBytesMax, Privacy::secret));
  if (!bytes) return std::optional<Ledger>();
  BOOST_OUTCOME_TRY(auto own, Ledger::parse(cluster, as_text(*bytes), file.string()));
  return std::optional(std::move(own));
}

Fallible<void> write_own_ledger(const std::filesystem::path& folder, const std::optional<Ledger>& own) {
  const std::filesystem::path file = folder / kOwnLedgerFile;
  if (own) return write_file_atomically(file, as_bytes(own->serialize()), Privacy::secret);
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail("cannot remove " + file.string() + ": " + error.message());
  return success();
}

}  // namespace quorumor
