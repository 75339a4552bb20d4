#include "cli/root/node_report.h"

#include "cli/authority/authority_commands.h"
#include "cli/authority/node_source.h"
#include "crypto/identity/record.h"
#include "defense/proof/equivocation.h"
#include "membership/parts/services/cluster_features.h"
#include "node/core/core.h"
#include "services/succession/bans.h"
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
    if (!order || !is_signed_as(SignDomain::force_leave)) return;
    Generation& through = out.force_leaves[order.value().id];
    through = std::max(through, order.value().generation);
  } else if (held.kind == RumorKind::proof) {
    const auto proof = decode_proof(held.record);
    const auto conviction = proof ? verify_proof(out.authorities, proof.value()) : std::nullopt;
    if (conviction) (is_of_draw(proof.value()) ? out.convicted_by_draws : out.convicted).insert(conviction->key);
  }
}

Failure damaged_part(const NodeSource& node, std::string_view part) {
  return fail(node.name_of(part) + " is damaged or of another cluster; give --from another node");
}

Fallible<ViewPtr> stored_view(const NodeSource& node, const Authorities& authorities, Features features) {
  const ByteVector* const bytes = node.find("views");
  if (bytes == nullptr) return ViewPtr();
  const auto log = ViewLog::decode(authorities.cluster(), *bytes);
  if (!log) return damaged_part(node, "views");
  const bool is_of_term = has_all(features, kViews) && is_era_of_term(log->view()->number.era, authorities);
  const bool is_former = authorities.term().number > 1 && !is_of_term;
  return is_former || log->is_orphaned() ? ViewPtr() : log->view();
}

Fallible<NodeReport> report_of(const NodeSource& node) {
  BOOST_OUTCOME_TRY(const Bundle bundle, node.bundle());
  const ClusterId cluster = bundle.cluster();
  const ByteVector* const stored = node.find("verdicts");
  const auto verdicts = stored != nullptr ? decode_verdicts(cluster, *stored) : std::vector<VerdictRecord>{};
  if (!verdicts) return damaged_part(node, "verdicts");
  NodeReport out{node.place, bundle.label, stored_authorities(bundle, verdicts.value())};
  out.features = out.authorities.term().features;
  for (const VerdictRecord& held : verdicts.value()) add_verdict(held, out);

  // Like a conviction by draws, a ban counts only if no key has leaked.
  const ByteVector* const banned = node.find(Bans::kFile.name);
  const auto bans = banned != nullptr ? Bans::decode(cluster, *banned) : std::vector<Ban>{};
  if (!bans) return damaged_part(node, Bans::kFile.name);
  for (const Ban& ban : *bans) {
    if (ban.authority == out.authorities.term().authority) out.convicted_by_draws.insert(ban.key);
  }
  if (const ByteVector* const part = node.find("epoch")) {
    const auto epoch = decode_announcement(*part);
    if (!epoch) return damaged_part(node, "epoch");
    out.parameters = epoch.value().parameters;
    out.features |= announced_features(epoch.value());
  }
  if (const ByteVector* const order = node.find(Terms::kFile.name)) {
    out.succession = Succession::decode(*order);
    if (!out.succession) return damaged_part(node, Terms::kFile.name);
    if (out.succession->head().cluster() != cluster) out.succession = nullptr;
  }
  BOOST_OUTCOME_TRY(out.view, stored_view(node, out.authorities, out.features));
  BOOST_OUTCOME_TRY(out.evidence, evidence_of(cluster, node));
  return out;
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

Fallible<NodeReport> read_node_report(const std::string& from, const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(NodeSource node, read_source(from));
  if (node.is_directory) {
    BOOST_OUTCOME_TRYV(add_epoch_part(node, passphrase));
  }
  if (node.find("sealed") != nullptr) {
    return fail(node.place + (node.is_directory ? " is sealed; give its passphrase with --from-passphrase-file FILE"
                                                : " is of a sealed node; export again with --passphrase-file FILE"));
  }
  return report_of(node);
}

Fallible<NodeReport> read_public_node_report(const std::string& dir) {
  BOOST_OUTCOME_TRY(const NodeSource node, read_source(dir));
  return report_of(node);
}

}  // namespace quorumor
