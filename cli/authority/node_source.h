// The one reader of --from. It takes an export, a node's directory, or a copy of one file of such a directory, and
// presents each as the parts of an export (pki/node_export.h):
//
//   verdicts, members, credential, admissions, issued, succession, views, bans, renewals, renewals.given
//             the node's files of these names
//   account   a running agent's admissions (services/admission/account.h)
//   agent     a running agent's other answers, as JSON
//   epoch     the newest epoch's announcement, without its key
//   sealed    instead of `epoch`, if the node's keyring could not be opened
//   file      the single file that --from has named
#pragma once

#include "cli/common/commands.h"
#include "crypto/identity/authority.h"
#include "node/api/json/objects.h"
#include "pki/files/passphrase_source.h"
#include "pki/invitations/learning.h"
#include "pki/node_export.h"
#include "services/keys/keymaster/keys_json.h"
#include "services/views/view_objects.h"

namespace quorumor {
namespace api {

// Of the status and the members, only the fields that authorities use are set.
QUORUMOR_JSON_OBJECT(AgentAnswers, (Received<Status>, status), (Members, members), (optional<WholeView>, view),
                     (Keys, keys));

}  // namespace api

struct NodeSource : NodeExport {
  std::string place;  // for messages
  bool is_directory = false;

  std::optional<api::AgentAnswers> agent() const;  // empty unless the agent has answered
  Fallible<Bundle> bundle() const;
  Failure damage_in(std::string_view part) const {
    return fail(name_of(part) + " is damaged or of another cluster; use another node");
  }
  std::string name_of(std::string_view part) const { return is_directory ? place + "/" + std::string(part) : place; }
};

Fallible<NodeSource> read_source(const std::string& from);
// Adds `epoch` or `sealed`, which only a proposal needs. Requires: `node` is a directory.
Fallible<void> add_epoch_part(NodeSource& node, const Passphrase& passphrase);
Fallible<NodeEvidence> evidence_of(const ClusterId& cluster, const NodeSource& source);

void add_export_command(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
