#include "cli/keys/renewal_command.h"

#include "cli/client/admin_client.h"
#include "cli/client/embedded_node.h"
#include "cli/client/voters.h"
#include "cli/common/answer.h"
#include "crypto/identity/record.h"
#include "membership/state/renewal_file.h"
#include "node/api/operations.h"
#include "node/io/store/given_renewals.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

struct CheckedRenewals {
  std::size_t valid = 0;
  Bytes own;                         // this node's, if it is valid and newer
  std::vector<NodeId> without_vote;  // whose credential lacks the role voter
};

Fallible<CheckedRenewals> check_renewals(const RenewalList& list, const Authorities& authorities,
                                         const Credential& in_force, const std::string& file, WallTime now) {
  CheckedRenewals out;
  for (const Bytes record : list.credentials) {
    const auto decoded = decode_credential(content_of(record));
    if (!decoded || !authorities.verify(SignDomain::credential, content_of(record), signature_of(record))) {
      return fail(file + " has a credential that this node's authority has not signed; ask the authority for it again");
    }
    const Credential& c = decoded.value();
    const Validity validity = check_validity(c, now);
    if (validity == Validity::not_yet) {
      return fail(file + " is valid from " + to_text(c.not_before) + "; check this clock and the authority's");
    }
    if (validity == Validity::expired) continue;
    ++out.valid;
    if (!c.has_role(kVoterRole)) out.without_vote.push_back(c.id);
    if (c.id == in_force.id && c.identity == in_force.identity && c.serial > in_force.serial) out.own = record;
  }
  if (out.valid > 0) return out;
  return fail("all credentials in " + file +
              " have expired; run `quorumor authority renew --all` again, or check the clock");
}

}  // namespace

Fallible<int> renew_members(const StateDirectory& directory, Bytes content, const std::string& file, bool as_json,
                            bool is_forced) {
  const std::string dir = directory.path().string();
  const auto list = decode_renewals(content);
  if (!list) return fail(file + " is damaged; copy the file that `quorumor authority renew` wrote again");
  BOOST_OUTCOME_TRY(const auto bundle, directory.bundle());
  if (!bundle) return fail(dir + " has no credential; give the directory of a member");
  if (list->cluster != bundle->cluster()) {
    return fail(file + " is for another cluster than " + dir + " ('" + bundle->label +
                "'); check --authority, or use a node of that cluster");
  }
  Authorities authorities = bundle->authorities();
  for (const Bytes record : list->endorsements) {
    const Authorities::Fit fit = authorities.endorse(record);
    if (fit == Authorities::Fit::news || fit == Authorities::Fit::known) continue;
    return fail(file + " names a standby that this node's authority has not endorsed; ask the authority for it again");
  }
  const WallTime now = wall_now();
  BOOST_OUTCOME_TRY(const auto checked, check_renewals(*list, authorities, bundle->credential.credential, file, now));
  if (!is_forced) {
    BOOST_OUTCOME_TRYV(check_voters_remain(dir, checked.without_vote, VoteEnding::by_a_view));
  }
  RenewalList given = *list;
  given.cluster = authorities.term_id();
  BOOST_OUTCOME_TRYV(add_given_renewals(directory.path(), given, now));

  // An agent writes its own credential, after it has checked its revocations.
  auto client = AdminClient::connect(directory.path());
  if (client) {
    BOOST_OUTCOME_TRYV(client.value().request(request_of(api::LoadRenewals{})));
  } else if (!checked.own.empty()) {
    BOOST_OUTCOME_TRYV(directory.store_renewal(encode_renewal(checked.own, authorities.chain())));
  }
  boost::json::object out;
  out["credentials"] = checked.valid;
  out["own"] = !checked.own.empty();
  out["running"] = client.has_value();
  const char* const next = client         ? "Each member gets its own now, or when it returns.\n"
                           : is_held(dir) ? "The program that embeds this node spreads them at its next Node::renew.\n"
                                          : "No agent runs there now; it spreads them when it starts.\n";
  return print_answer(as_json,
                      "Stored " + std::to_string(checked.valid) + " renewed credential" +
                          (checked.valid == 1 ? "" : "s") + " in " + dir + ". " + next,
                      out);
}

}  // namespace quorumor
