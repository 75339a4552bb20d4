#include "cli/root/node_report.h"

#include "cli/authority/authority_commands.h"
#include "crypto/identity/record.h"
#include "defense/proof/equivocation.h"
#include "membership/parts/cluster_features.h"
#include "node/core/core.h"
#include "pki/times.h"
#include "services/succession/terms.h"
#include "services/views/view_log.h"

namespace quorumor {
namespace {

// The file may still have records of a former term.
void add_verdict(const VerdictRecord& held, NodeReport& out) {
  const Rumor rumor{held.kind, held.record, {}};
  const auto is_signed_as = [&](SignDomain domain) {
    return out.authorities.verify(domain, rumor.content(), rumor.signature());
  };
  if (held.kind == RumorKind::features) {
    const auto order = decode_feature_order(rumor.content());
    if (order && is_signed_as(SignDomain::features)) out.features |= order.value().features;
  } else if (held.kind == RumorKind::force_leave) {
    const auto order = decode_force_leave(rumor.content());
    if (order && is_signed_as(SignDomain::force_leave)) out.force_leaves.push_back(order.value());
  } else if (held.kind == RumorKind::proof) {
    const auto proof = decode_proof(held.record);
    const auto conviction = proof ? verify_proof(out.authorities, proof.value()) : std::nullopt;
    if (conviction) (is_of_draw(proof.value()) ? out.convicted_by_draws : out.convicted).insert(conviction->key);
  }
}

Fallible<ViewPtr> stored_view(const StateDirectory& directory, const Authorities& authorities, Features features) {
  const std::filesystem::path file = directory.path() / "views";
  BOOST_OUTCOME_TRY(const auto bytes, read_file(file, kViewChainBytesMax, Privacy::secret));
  if (!bytes) return ViewPtr();
  const auto log = ViewLog::decode(authorities.cluster(), *bytes);
  if (!log) return fail(file.string() + " is damaged; give --from another node");
  const bool is_of_term = has_all(features, kViews) && is_era_of_term(log->view()->number.era, authorities);
  const bool is_former = authorities.term().number > 1 && !is_of_term;
  return is_former || log->is_orphaned() ? ViewPtr() : log->view();
}

}  // namespace

Authorities stored_authorities(const Bundle& bundle, const std::vector<VerdictRecord>& verdicts) {
  CoreOptions stored;
  stored.cluster = bundle.cluster();
  stored.authority = bundle.authority;
  stored.endorsements = bundle.endorsements;
  stored.verdicts = verdicts;
  return authorities_of(stored);
}

Fallible<Bundle> member_bundle(const StateDirectory& directory) {
  BOOST_OUTCOME_TRY(auto bundle, directory.bundle());
  if (!bundle) return fail(directory.path().string() + " has no credential; give the directory of a member");
  return std::move(*bundle);
}

Fallible<NodeReport> read_node_report(const std::string& dir, const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(dir));
  BOOST_OUTCOME_TRY(const Bundle bundle, member_bundle(directory));
  BOOST_OUTCOME_TRY(const bool is_sealed, directory.is_sealed());
  if (is_sealed && !passphrase) return fail(dir + " is sealed; give its passphrase with --from-passphrase-file FILE");
  BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
  const ClusterId cluster = bundle.cluster();
  BOOST_OUTCOME_TRY(const auto verdicts, directory.verdicts(cluster));
  NodeReport out{dir, bundle.label, stored_authorities(bundle, verdicts)};
  out.features = out.authorities.term().features;
  for (const VerdictRecord& held : verdicts) add_verdict(held, out);

  BOOST_OUTCOME_TRY(const auto ring, directory.ring(cluster));
  if (const Keyring::Entry* const epoch = ring ? ring->newest_with_key() : nullptr) {
    out.parameters = epoch->announcement.announcement.parameters;
    out.features |= epoch_features(*ring);
  }
  BOOST_OUTCOME_TRY(const auto order, directory.service_file(cluster, Terms::kFile));
  out.succession = Succession::decode(order);
  if (out.succession && out.succession->head().cluster() != cluster) out.succession = nullptr;
  BOOST_OUTCOME_TRY(out.view, stored_view(directory, out.authorities, out.features));
  BOOST_OUTCOME_TRY(out.evidence, read_evidence(cluster, dir));
  return out;
}

Fallible<std::set<NodeId>> barred_at_node(const StateDirectory& directory, const Succession& order) {
  BOOST_OUTCOME_TRY(const Bundle bundle, member_bundle(directory));
  BOOST_OUTCOME_TRY(const auto verdicts, directory.verdicts(bundle.cluster()));
  NodeReport node{directory.path().string(), bundle.label, stored_authorities(bundle, verdicts)};
  for (const VerdictRecord& held : verdicts) add_verdict(held, node);
  BOOST_OUTCOME_TRY(const NodeEvidence evidence, read_evidence(bundle.cluster(), node.place));
  Ledger known(bundle.cluster());
  learn_evidence(known, evidence, node.authorities, wall_now());
  std::set<NodeId> out;
  for (const Succession::Listed& member : order.members()) {
    const PublicKey key = decode_credential(content_of(member.record)).value().identity;
    const LedgerEntry* const entry = known.find_id(member.id);
    const bool is_revoked = entry != nullptr ? known.is_revoked(*entry) : known.find_revocation(member.id) != nullptr;
    if (is_revoked || node.convicted.contains(key) || node.convicted_by_draws.contains(key)) out.insert(member.id);
  }
  return out;
}

}  // namespace quorumor
