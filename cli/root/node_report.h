// Reads what a node's directory says of its cluster. The node may be running.
#pragma once

#include "node/io/store/state_directory.h"
#include "pki/succession/proposal_input.h"

namespace quorumor {

// The term, root and standbys with which the node would start.
Authorities stored_authorities(const Bundle& bundle, const std::vector<VerdictRecord>& verdicts);
// Fails if the directory has no credential.
Fallible<Bundle> member_bundle(const StateDirectory& directory);
// `from`: as for read_source. `passphrase` opens a sealed directory.
Fallible<NodeReport> read_node_report(const std::string& from, const Passphrase& passphrase);
// The same without the keyring, so without the epoch's parameters and features.
Fallible<NodeReport> read_public_node_report(const std::string& dir);

}  // namespace quorumor
