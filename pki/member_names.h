// Which members a name means to the authority. A machine that was replaced under its name can still use that name, so
// a name means every id that has it. Revocations cover all of them. Any other order needs exactly one.
#pragma once

#include "pki/ledger.h"

#include <span>
#include <string>
#include <vector>

namespace quorumor {

// "NAME (ID)".
std::string name_and_id(const Credential& member);
// Of a member that the authority itself has admitted, the ledger has only the time of its newest credential.
WallTime admission_time(const std::map<NodeId, Ledger::Invited>& invited, const Credential& member);
// "ID (admitted TIME), ...".
std::string ids_with_admission_times(const Ledger& ledger, std::span<const Credential> members);

// The id that a name or an id means. Fails for an unknown name, and for one that a member with another key can use too.
// Revoked namesakes count only `for_pardon`. An id that the ledger lacks is accepted.
Fallible<NodeId> find_one_member(const Ledger& ledger, const std::string& word, bool for_pardon = false);

// The members that revoking a name or an id covers, the name's holder last. `accepted`: credentials that a node still
// accepts, whatever the ledger says. If all are revoked already, or with `even_revoked`, the revoked ones are listed
// too, so that a lost order can be written again. Of an unknown id only that field is set.
Fallible<std::vector<Credential>> members_to_revoke(const Ledger& ledger, const std::string& word,
                                                    std::span<const Credential> accepted = {},
                                                    bool even_revoked = false);

// The unrevoked members that have the key of one of `members` under another id, as "NAME (ID)".
std::vector<std::string> others_with_same_key(const Ledger& ledger, std::span<const Credential> members);

// Makes a namesake the holder of its name, before it gets a new credential. Fails if the present holder has a role.
Fallible<void> give_name_to(Ledger& ledger, const NodeId& id);

// The reason in the revocation of an id whose name went to `successor`. It links the two, because the ledger drops the
// replaced id's entry.
std::string replaced_reason(const NodeId& successor);
// The name that the id has, or had until it was replaced. Empty if the ledger cannot tell.
std::string last_name_of(const Ledger& ledger, NodeId id);

}  // namespace quorumor
