#include "cli/authority/revoked_members.h"

#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/suggestions.h"
#include "cli/keys/order_commands.h"
#include "pki/member_names.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace quorumor {
namespace {

// A new node trusts the grants in its invitation, and hears of the revocation only from an honest member.
void warn_of_usable_grants(const Ledger& ledger, const Credential& revoked) {
  for (const LedgerInvitation& invitation : ledger.invitations()) {
    const bool has_grant =
        std::ranges::count(invitation.ranges, revoked.identity, &LedgerInvitation::Range::keymaster) != 0;
    const bool is_spent = invitation.expires < wall_now() || invitation.used() >= invitation.uses();
    if (!has_grant || is_spent || invitation.is_closed()) continue;
    warn("a thief of " + revoked.name + " can still lure nodes that use the invitation " + invitation.id() +
         " into a false cluster; if it was stolen, give new nodes a new invitation without its address");
  }
}

// A thief of a keymaster could sign other admissions under these numbers.
void warn_of_spared_numbers(const Ledger& ledger, const Credential& revoked) {
  std::vector<UnknownAdmission> spared = unknown_admissions(ledger, wall_now());
  std::erase_if(spared, [&revoked](const UnknownAdmission& one) { return one.keymaster != revoked.identity; });
  if (spared.empty() || !ledger.owns_grants(revoked)) return;
  warn("the order does not evict " + describe_unknown(ledger, spared) +
       "; to settle them, repeat this command with --from an export of an older member, or add --void-unknown");
}

}  // namespace

std::vector<NodeId> ids_of_members(std::span<const Credential> members) {
  std::vector<NodeId> out;
  out.reserve(members.size());
  for (const Credential& member : members) out.push_back(member.id);
  return out;
}

Fallible<Finish> stage_orders(const CarriedOut& out, std::span<const AuthorityRecord> orders) {
  if (orders.size() == 1) return stage_carried(out, "ORDER", encode_record(orders.front()));
  if (orders.size() > kFileOrdersMax) {
    return fail("this name has " + std::to_string(orders.size()) + " ids, and a file holds " +
                std::to_string(kFileOrdersMax) + " orders; revoke by id, or close their invitation with --except NAME");
  }
  std::string blocks;
  for (const AuthorityRecord& order : orders) blocks += to_text_block("ORDER", encode_record(order));
  if (!out.is_standard()) return stage_file(out.place, as_bytes(blocks));
  return Finish([all = std::move(blocks)] { return write_standard_output(as_bytes(all)); });
}

std::vector<std::string> warn_of_what_remains(const Ledger& ledger, std::span<const Credential> revoked) {
  for (const Credential& member : revoked) {
    warn_of_usable_grants(ledger, member);
    warn_of_spared_numbers(ledger, member);
  }
  // They are not revoked along with it, because an applicant can name the key of any member.
  std::vector<std::string> others = others_with_same_key(ledger, revoked);
  if (!others.empty()) {
    warn("these members have the same key, and stay valid: " + comma_list(others) +
         "; if that key was stolen, revoke each of them too");
  }
  return others;
}

Fallible<std::string> report_revoked(const AuthorityDirectory& authority, std::span<const Credential> members,
                                     boost::json::object& out) {
  BOOST_OUTCOME_TRY(const Ledger ledger, authority.ledger());
  std::vector<std::string> ids;
  ids.reserve(members.size());
  for (const Credential& member : members) ids.push_back(to_hex(member.id));
  out["ids"] = to_array(ids);
  out["same_key"] = to_array(warn_of_what_remains(ledger, members));
  if (members.size() == 1) return std::string();
  return "The name " + members.back().name + " means " + std::to_string(members.size()) +
         " members: " + ids_with_admission_times(ledger, members) +
         ".\nTo revoke only one member, give its id in place of the name. To undo the revocation of one:\n"
         "  quorumor authority admit --renew ID --pardon --authority " +
         shell_word(authority.path()) + authority_passphrase_option() + " --out FILE\n";
}

std::string revoked_member_text(std::span<const Credential> members, const NodeId& id) {
  const auto found = std::ranges::find(members, id, &Credential::id);
  return found == members.end() || found->name.empty() ? to_hex(id) : name_and_id(*found);
}

}  // namespace quorumor
