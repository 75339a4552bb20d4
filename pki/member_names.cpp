#include "pki/member_names.h"

#include "base/suggest.h"
#include "base/text.h"
#include "pki/times.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kReplacedBy = "replaced by ";

// The holder comes last.
std::vector<Credential> members_named(const Ledger& ledger, const std::string& name) {
  if (name.empty()) return {};
  std::vector<Credential> out = ledger.namesakes(name);
  if (const LedgerEntry* const holder = ledger.find_name(name)) out.push_back(*holder);
  return out;
}

// Requires: no member has `word` as its name.
Fallible<NodeId> parse_member_id(const Ledger& ledger, const std::string& word) {
  if (const auto id = array_from_hex<sizeof(NodeId)>(word)) return *id;
  std::vector<std::string> names;
  names.reserve(ledger.entries().size());
  for (const LedgerEntry& entry : ledger.entries()) names.push_back(entry.name);
  const auto near = suggest(word, names);
  return fail("this authority has admitted no node named '" + word + "'" +
              (near ? "; did you mean '" + *near + "'?"
                    : "; give a name of `quorumor authority list`, or an id of `quorumor members --json`"));
}

// An id goes before a name, because an invited node can choose another member's id as its name.
const Credential* member_with_id(const Ledger& ledger, const std::string& word) {
  const auto id = array_from_hex<sizeof(NodeId)>(word);
  return id ? ledger.find_newest(*id) : nullptr;
}

}  // namespace

std::string name_and_id(const Credential& member) { return member.name + " (" + to_hex(member.id) + ")"; }

WallTime admission_time(const std::map<NodeId, Ledger::Invited>& invited, const Credential& member) {
  if (const auto found = invited.find(member.id); found != invited.end()) return found->second.at;
  // A serial from the authority is the second of its issue.
  const std::uint64_t issued = std::min(member.serial.value, static_cast<std::uint64_t>(kLatestSecond));
  return std::max(member.not_before, wall_from_seconds(static_cast<std::int64_t>(issued)));
}

std::string ids_with_admission_times(const Ledger& ledger, std::span<const Credential> members) {
  const auto invited = ledger.invited();
  std::vector<std::string> out;
  out.reserve(members.size());
  for (const Credential& member : members) {
    const char* const event = invited.contains(member.id) || member.admitted ? " (admitted " : " (admitted or renewed ";
    out.push_back(to_hex(member.id) + event + to_text(admission_time(invited, member)) +
                  (ledger.is_revoked(member) ? ", revoked)" : ")"));
  }
  return comma_list(out);
}

Fallible<NodeId> find_one_member(const Ledger& ledger, const std::string& word, bool for_pardon) {
  if (const Credential* const member = member_with_id(ledger, word)) return member->id;
  std::vector<Credential> members = members_named(ledger, word);
  if (members.empty()) return parse_member_id(ledger, word);
  // A node that lost a keymaster's answer has a second id for its key, which it has never used.
  const Credential holder = members.back();
  std::erase_if(members, [&](const Credential& one) {
    const bool is_unused = one.identity == holder.identity && one.serial == kInvitedSerial;
    return one.id != holder.id && (is_unused || (!for_pardon && ledger.is_revoked(one)));
  });
  if (members.size() == 1) return holder.id;
  return fail("several members have the name '" + word + "': " + ids_with_admission_times(ledger, members) +
              "; give the id that you mean");
}

Fallible<std::vector<Credential>> members_to_revoke(const Ledger& ledger, const std::string& word,
                                                    std::span<const Credential> accepted, bool even_revoked) {
  if (const Credential* const member = member_with_id(ledger, word)) return std::vector{*member};
  std::vector<Credential> members = members_named(ledger, word);
  for (const Credential& one : accepted) {
    if (to_hex(one.id) == word) return std::vector{one};
    if (one.name == word && std::ranges::count(members, one.id, &Credential::id) == 0)
      members.insert(members.begin(), one);
  }
  if (members.empty()) {
    BOOST_OUTCOME_TRY(const NodeId id, parse_member_id(ledger, word));
    members.emplace_back().id = id;
  }
  const auto is_out = [&](const Credential& one) {
    return ledger.is_revoked(one) && std::ranges::count(accepted, one.id, &Credential::id) == 0;
  };
  if (!even_revoked && !std::ranges::all_of(members, is_out)) std::erase_if(members, is_out);
  return members;
}

std::vector<std::string> others_with_same_key(const Ledger& ledger, std::span<const Credential> members) {
  const std::vector<Credential> namesakes = ledger.namesakes();
  std::vector<std::string> out;
  for (const auto* const list : {&ledger.entries(), &namesakes}) {
    for (const Credential& one : *list) {
      if (std::ranges::count(members, one.identity, &Credential::identity) == 0 || ledger.is_revoked(one)) continue;
      if (std::ranges::count(members, one.id, &Credential::id) == 0) out.push_back(name_and_id(one));
    }
  }
  return out;
}

Fallible<void> give_name_to(Ledger& ledger, const NodeId& id) {
  const Credential* const found = ledger.find_id(id) == nullptr ? ledger.find_newest(id) : nullptr;
  if (found == nullptr) return success();
  Credential member = *found;
  if (const LedgerEntry* const holder = ledger.find_name(member.name)) {
    if (!holder->roles.empty() && holder->identity != member.identity && !ledger.is_revoked(*holder)) {
      return fail(name_and_id(*holder) + " has a role, so it keeps its name; revoke that id first, or the id " +
                  to_hex(id));
    }
    ledger.displace(NodeId(holder->id));
  }
  if (ledger.entries().size() == kLedgerEntriesMax) return fail("the ledger is full; admit this node again instead");
  ledger.advance(std::move(member));
  return success();
}

std::string replaced_reason(const NodeId& successor) { return std::string(kReplacedBy) + to_hex(successor); }

std::string last_name_of(const Ledger& ledger, NodeId id) {
  // Operators can write any reason, so the links may form a cycle.
  for (std::size_t links = 0; links <= ledger.revocations().size(); ++links) {
    if (const Credential* const member = ledger.find_newest(id)) return member->name;
    const Revocation* const revocation = ledger.find_revocation(id);
    if (revocation == nullptr || !revocation->reason.starts_with(kReplacedBy)) break;
    const auto successor = array_from_hex<sizeof(NodeId)>(revocation->reason.substr(kReplacedBy.size()));
    if (!successor) break;
    id = *successor;
  }
  return {};
}

}  // namespace quorumor
