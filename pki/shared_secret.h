// A cluster whose nodes admit themselves: every node that knows a passphrase makes the authority's key from it
// (crypto/identity/authority.h) and signs its own credential. Nothing else differs: the agent, the protocol and the
// files are the same.
//
// What is lost: identities are free. Anybody who knows the passphrase can add as many members as they like, so quorums
// of members protect nobody from them; and anybody who knows it can revoke members. The credential has the role
// `shared-secret` so that `status` can say so.
//
// A node has no ledger, so it may not know that it was revoked. A revocation covers every serial up to the Unix time at
// which it was made. Therefore a renewal raises the serial by one for each hour since the last one, not to the present
// time: the new credential is revoked as well. Only `pardon` takes a serial above the revocation.
#pragma once

#include "crypto/identity/authority.h"
#include "pki/files/passphrase_source.h"
#include "wire/records.h"

namespace quorumor {

struct SelfAdmission {
  std::string label;  // the cluster's name; part of the key
  std::string name;
  std::string zone;
  int days = 0;
  bool pardon = false;                     // renew although revoked
  std::optional<Revocation> revocation{};  // this node's revocation with the greatest serial, if it knows one
};

// A secret with hidden characters gives another cluster than the secret that its owner sees. It is refused, unless one
// of these says that the characters are meant.
struct SecretReading {
  bool is_exact = false;
  std::optional<ClusterId> known{};  // the cluster that the node belongs to already
};

// The authority's key of the cluster. Costs a third of a second and 64 MB, on purpose.
Fallible<SigningKey> authority_from_file(const std::string& secret_file, const std::string& label,
                                         const SecretReading& reading = {});

// Admits the node to the cluster. With `before`, the node's present bundle, renews that one: same id, higher serial.
Fallible<Bundle> admit_self(const SigningKey& authority, const SigningKey& identity, const SelfAdmission& admission,
                            const std::optional<Bundle>& before, WallTime now, Rng& rng);

}  // namespace quorumor
