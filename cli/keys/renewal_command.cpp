#include "cli/keys/renewal_command.h"

#include "base/text.h"
#include "cli/authority/node_source.h"
#include "cli/client/admin_client.h"
#include "cli/client/embedded_node.h"
#include "cli/client/voters.h"
#include "cli/common/answer.h"
#include "crypto/identity/record.h"
#include "membership/state/renewal_file.h"
#include "node/api/operations.h"
#include "node/io/store/given_renewals.h"
#include "pki/files/file.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <map>

namespace quorumor {
namespace {

struct CheckedRenewals {
  Bytes own;                         // this node's, if it is valid and newer
  std::vector<NodeId> without_vote;  // whose credential lacks the role voter
};

Fallible<CheckedRenewals> check_renewals(const RenewalList& list, const Authorities& authorities,
                                         const Credential& in_force, const std::string& file, WallTime now) {
  CheckedRenewals out;
  bool has_valid = false;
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
    has_valid = true;
    if (!c.has_role(kVoterRole)) out.without_vote.push_back(c.id);
    if (c.id == in_force.id && c.identity == in_force.identity && c.serial > in_force.serial) out.own = record;
  }
  if (has_valid) return out;
  return fail("all credentials in " + file +
              " have expired; run `quorumor authority renew --all` again, or check the clock");
}

// The credentials in the node's files, by id, and the keys that may have signed them.
struct NodeCredentials {
  Authorities signers;
  std::multimap<NodeId, ByteVector> records{};  // not verified
};

// Skips a file that it cannot read, because that must not hold up a renewal.
NodeCredentials read_node_credentials(const StateDirectory& directory, const Bundle& bundle) {
  NodeCredentials out{bundle.authorities()};
  const auto add = [&out](const ByteVector& record) {
    if (!is_signed_record(record)) return;
    if (const auto decoded = decode_credential(content_of(record))) out.records.emplace(decoded.value().id, record);
  };
  add(join_record(bundle.credential.content, bundle.credential.signature));
  for (const char* const name : {"verdicts", "members", "renewals", kGivenRenewalsFile}) {
    auto content = read_file(directory.path() / name, kExportBytesMax, Privacy::open);
    if (!content || !content.value()) continue;
    NodeSource source;
    source.parts[name] = std::move(*content.value());
    const auto evidence = evidence_of(bundle.cluster(), source);
    if (!evidence) continue;
    out.signers.endorse_all(evidence.value().endorsements);
    for (const ByteVector& record : evidence.value().credentials) add(record);
    for (const ByteVector& record : evidence.value().renewals) add(record);
  }
  return out;
}

struct ComparedRenewals {
  std::vector<Bytes> to_store;
  std::size_t fresh = 0;             // their serials are higher than any that the node holds
  std::size_t known = 0;             // the node holds these, or credentials that make them needless
  std::vector<std::string> blocked;  // members that keep an older and shorter credential, because of its serial
};

// A member takes only a higher serial, and two authorities that do not know each other's renewals can issue serials
// out of order. `not_before` shows which credential was issued later. Requires: check_renewals has accepted `list`.
ComparedRenewals compare_renewals(const RenewalList& list, const NodeCredentials& node, WallTime now) {
  ComparedRenewals out;
  for (const Bytes record : list.credentials) {
    const Credential renewal = decode_credential(content_of(record)).value();
    if (check_validity(renewal, now) == Validity::expired) continue;
    bool is_held = false;
    std::optional<Credential> rival;  // the other credential with the highest serial, if that is at least as high
    for (auto [at, end] = node.records.equal_range(renewal.id); at != end; ++at) {
      const Bytes held = at->second;
      if (equal(held, record)) {
        is_held = true;
        continue;
      }
      Credential other = decode_credential(content_of(held)).value();
      if (other.serial < (rival ? rival->serial : renewal.serial)) continue;
      if (node.signers.verify(SignDomain::credential, content_of(held), signature_of(held))) rival = std::move(other);
    }
    const bool is_tied = rival && rival->serial == renewal.serial;
    if (!is_tied) out.to_store.push_back(record);
    if (rival && rival->not_after < renewal.not_after &&
        (rival->not_before < renewal.not_before || (is_tied && rival->not_before == renewal.not_before))) {
      out.blocked.push_back(renewal.name);
    } else {
      ++(rival || is_held ? out.known : out.fresh);
    }
  }
  return out;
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
  const ComparedRenewals compared = compare_renewals(*list, read_node_credentials(directory, *bundle), now);
  const RenewalList given{authorities.term_id(), list->endorsements, compared.to_store};
  BOOST_OUTCOME_TRYV(add_given_renewals(directory.path(), given, now));

  // An agent writes its own credential, after it has checked its revocations.
  auto client = AdminClient::connect(directory.path());
  if (client) {
    BOOST_OUTCOME_TRYV(client.value().request(request_of(api::LoadRenewals{})));
  } else if (!checked.own.empty()) {
    BOOST_OUTCOME_TRYV(directory.store_renewal(encode_renewal(checked.own, authorities.chain())));
  }
  const std::string stored =
      std::to_string(compared.fresh) + " renewed credential" + (compared.fresh == 1 ? "" : "s") + " in " + dir;
  if (!compared.blocked.empty()) {
    return fail("stored " + stored + ", but these members are not renewed: " + comma_list(compared.blocked) +
                "; they keep credentials that expire earlier, probably from a standby or a copy of the authority. " +
                "Renew them again with --from EXPORT");
  }
  boost::json::object out;
  out["credentials"] = compared.fresh;
  out["already_held"] = compared.known;
  out["own"] = !checked.own.empty();
  out["running"] = client.has_value();
  const char* const next = client         ? "Each member gets its own now, or when it returns.\n"
                           : is_held(dir) ? "The program that embeds this node spreads them at its next Node::renew.\n"
                                          : "No agent runs there now; it spreads them when it starts.\n";
  const std::string known =
      compared.known == 0 ? ""
                          : "The node already had the same one, or one with a higher serial, for " +
                                std::to_string(compared.known) + (compared.known == 1 ? " member. " : " members. ");
  return print_answer(as_json, "Stored " + stored + ". " + known + next, out);
}

}  // namespace quorumor
