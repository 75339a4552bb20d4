// Which credential a node takes when a keymaster has signed two for one invited id (docs/protocol/identity.md).
#pragma once

#include "crypto/identity/record.h"
#include "membership/parts/needs.h"

namespace quorumor {

// The credential record of a listed or forgotten member. Empty if this node has neither.
inline Bytes known_credential(const Needs<ReadsTable, ReadsFloors>& node, const NodeId& id) noexcept {
  const Member* const held = node.table.find(id);
  return held != nullptr ? Bytes(held->credential->record) : node.floors.credential_of(id);
}

// True if the admission's number was repeated, and no closure has decided between the two.
inline bool has_open_repeat(const Verdicts& verdicts, const Credential& credential) noexcept {
  return credential.admitted && !verdicts.repeat_of(credential.id).empty() &&
         verdicts.closure_over(credential.admitted->invitation, credential.admitted->number).record.empty();
}

// True if the credential has an open repeat, and this node did not already know the id under this key. Only the
// authority can say which twin is genuine, so until its closure a node stays with the key that it knows.
inline bool is_disputed(const Needs<ReadsTable, ReadsFloors, ReadsVerdicts>& node, const Credential& credential) {
  if (!has_open_repeat(node.verdicts, credential)) return false;
  const Bytes known = known_credential(node, credential.id);
  return known.empty() || decode_credential(content_of(known)).value().identity != credential.identity;
}

}  // namespace quorumor
