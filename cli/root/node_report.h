// Reads what a node's directory says of its cluster. The node may be running.
#pragma once

#include "node/io/store/state_directory.h"
#include "pki/succession/proposal_input.h"

namespace quorumor {

// The term, root and standbys with which the node would start.
Authorities stored_authorities(const Bundle& bundle, const std::vector<VerdictRecord>& verdicts);
// Fails if the directory has no credential.
Fallible<Bundle> member_bundle(const StateDirectory& directory);
// `passphrase` opens a sealed directory.
Fallible<NodeReport> read_node_report(const std::string& dir, const Passphrase& passphrase);
// The ids of the listed members against which the node's files hold a proof, or a revocation without a pardon.
Fallible<std::set<NodeId>> barred_at_node(const StateDirectory& directory, const Succession& order);

}  // namespace quorumor
