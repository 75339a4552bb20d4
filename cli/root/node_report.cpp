#include "cli/root/node_report.h"

#include "cli/authority/authority_commands.h"
#include "crypto/identity/record.h"
#include "defense/proof/equivocation.h"
#include "membership/parts/cluster_features.h"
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
    if (order && is_signed_as(SignDomain::force_leave)) out.force_leaves.push_back(order.value());
  } else if (held.kind == RumorKind::proof) {
    const auto proof = decode_proof(held.record);
    const auto conviction = proof ? verify_proof(out.authorities, proof.value()) : std::nullopt;
    if (conviction) (is_of_draw(proof.value()) ? out.convicted_by_draws : out.convicted).insert(conviction->key);
  }
}

// A copy that has crossed to the authority's machine may have lost its modes.
Fallible<std::optional<ByteVector>> read_node_file(const std::filesystem::path& dir, std::string_view name,
                                                   std::size_t limit) {
  return read_file(dir / name, limit, Privacy::open);
}

Failure damaged_node_file(const std::filesystem::path& dir, std::string_view name) {
  return fail((dir / name).string() + " is damaged or of another cluster; use another node's directory");
}

Fallible<ViewPtr> stored_view(const std::string& dir, const Authorities& authorities, Features features) {
  BOOST_OUTCOME_TRY(const auto bytes, read_node_file(dir, "views", kViewChainBytesMax));
  if (!bytes) return ViewPtr();
  const auto log = ViewLog::decode(authorities.cluster(), *bytes);
  if (!log) return damaged_node_file(dir, "views");
  const bool is_of_term = has_all(features, kViews) && is_era_of_term(log->view()->number.era, authorities);
  const bool is_former = authorities.term().number > 1 && !is_of_term;
  return is_former || log->is_orphaned() ? ViewPtr() : log->view();
}

Fallible<NodeReport> read_node_verdicts(const std::string& dir) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(dir, ignored)) {
    return fail(dir + " is not a directory; give the directory of a member, or a copy of it without the file identity");
  }
  BOOST_OUTCOME_TRY(const auto credential, read_node_file(dir, "credential", kBundleMax));
  if (!credential) return fail(dir + " has no credential; give the directory of a member");
  const auto bundle = decode_bundle(*credential);
  if (!bundle) return damaged_node_file(dir, "credential");
  const ClusterId cluster = bundle.value().cluster();
  BOOST_OUTCOME_TRY(const auto stored, read_node_file(dir, "verdicts", kVerdictBytesMax));
  const auto verdicts = stored ? decode_verdicts(cluster, *stored) : std::vector<VerdictRecord>{};
  if (!verdicts) return damaged_node_file(dir, "verdicts");
  NodeReport out{dir, bundle.value().label, stored_authorities(bundle.value(), verdicts.value())};
  out.features = out.authorities.term().features;
  for (const VerdictRecord& held : verdicts.value()) add_verdict(held, out);

  // Like a conviction by draws, a ban counts only if no key has leaked.
  BOOST_OUTCOME_TRY(const auto banned, read_node_file(dir, Bans::kFile.name, Bans::kFile.bytes_max));
  const auto bans = banned ? Bans::decode(cluster, *banned) : std::vector<Ban>{};
  if (!bans) return damaged_node_file(dir, Bans::kFile.name);
  for (const Ban& ban : *bans) {
    if (ban.authority == out.authorities.term().authority) out.convicted_by_draws.insert(ban.key);
  }
  return out;
}

// Only a sealed ring needs the file `identity`.
Fallible<std::optional<Keyring>> read_node_ring(const NodeReport& node, const Passphrase& passphrase) {
  const std::string& dir = node.place;
  if (may_exist(std::filesystem::path(dir) / "identity")) {
    BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(dir));
    BOOST_OUTCOME_TRY(const bool is_sealed, directory.is_sealed());
    if (is_sealed && !passphrase) return fail(dir + " is sealed; give its passphrase with --from-passphrase-file FILE");
    BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
    return directory.ring(node.authorities.cluster());
  }
  BOOST_OUTCOME_TRY(auto bytes, read_node_file(dir, "ring", 2 * kRingBytesMax));
  if (!bytes) return std::optional<Keyring>{};
  const WipedBytes secret(std::move(*bytes));
  auto ring = Keyring::deserialize(node.authorities.term_id(), secret.view());
  if (ring) return std::optional<Keyring>(std::move(ring).value());
  if (ring.error() == RingError::wrong_cluster) return std::optional<Keyring>{};  // of a former term
  return fail(dir + "/ring is damaged, or sealed; a copy of a sealed directory also needs its sealed file identity");
}

Fallible<NodeReport> add_node_state(NodeReport out) {
  const ClusterId cluster = out.authorities.cluster();
  BOOST_OUTCOME_TRY(const auto order, read_node_file(out.place, Terms::kFile.name, Terms::kFile.bytes_max));
  if (order) out.succession = Succession::decode(*order);
  if (order && !out.succession) return damaged_node_file(out.place, Terms::kFile.name);
  if (out.succession && out.succession->head().cluster() != cluster) out.succession = nullptr;
  BOOST_OUTCOME_TRY(out.view, stored_view(out.place, out.authorities, out.features));
  BOOST_OUTCOME_TRY(out.evidence, read_evidence(cluster, out.place));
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

Fallible<NodeReport> read_node_report(const std::string& dir, const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(NodeReport out, read_node_verdicts(dir));
  BOOST_OUTCOME_TRY(const auto ring, read_node_ring(out, passphrase));
  if (const Keyring::Entry* const epoch = ring ? ring->newest_with_key() : nullptr) {
    out.parameters = epoch->announcement.announcement.parameters;
    out.features |= epoch_features(*ring);
  }
  return add_node_state(std::move(out));
}

Fallible<NodeReport> read_public_node_report(const std::string& dir) {
  BOOST_OUTCOME_TRY(NodeReport out, read_node_verdicts(dir));
  return add_node_state(std::move(out));
}

}  // namespace quorumor
