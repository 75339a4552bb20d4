// What `authority revoke`, `evict` and `authority admit --replace` share, because a name may mean several members.
#pragma once

#include "cli/authority/authority_commands.h"
#include "pki/authority_directory.h"

#include <boost/json/object.hpp>

#include <span>
#include <string>
#include <vector>

namespace quorumor {

std::vector<NodeId> ids_of_members(std::span<const Credential> members);
// Stages one file for `quorumor apply`. Several orders are always written as text.
Fallible<Finish> stage_orders(const CarriedOut& out, std::span<const AuthorityRecord> orders);
// Calls warn_of_what_remains, and adds `ids` and `same_key` to `out`. Returns lines that list the members if there are
// several.
Fallible<std::string> report_revoked(const AuthorityDirectory& authority, std::span<const Credential> members,
                                     boost::json::object& out);
// Warns of what a thief of these members can still use. Returns the other members with the same keys as "NAME (ID)".
std::vector<std::string> warn_of_what_remains(const Ledger& ledger, std::span<const Credential> revoked);

// The admissions that stay valid under the closures of these orders, newest first. A thief may have added one and
// stopped its node, which `quorumor members` then forgets.
struct KeptAdmissions {
  std::string text;        // a table of limited length; empty if there are none
  boost::json::array all;  // for the field `kept`
};
Fallible<KeptAdmissions> report_kept(const AuthorityDirectory& authority, std::span<const AuthorityRecord> orders,
                                     const RunningMembers& running);

// "NAME (ID)", or only the id if `members` has no name for it.
std::string revoked_member_text(std::span<const Credential> members, const NodeId& id);

}  // namespace quorumor
