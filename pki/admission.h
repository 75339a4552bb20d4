// The authority's decision when it admits a node: a pure function of its ledger, the request, the time and a random
// source, so that every rule can be tested without files.
//
// Rules (docs/protocol/identity.md):
//  * The authority chooses the NodeId at random, so nobody can search for an id close to a victim's. No two ids in a
//    ledger share their first 8 bytes, which are the part that a datagram's header carries.
//  * Each name belongs to one key, and a known key gets no further name. Admitting the same pair again is a renewal:
//    same id, higher serial.
//  * serial = max(the ledger's serial for this id + 1, Unix time): it rises even if the ledger was restored from an
//    older backup. `known_until` takes the place of the time, so that a later revocation covers the new serial too.
//  * A renewal keeps zone and roles unless the request changes them, so that it does not silently demote a keymaster.
//  * A credential never expires before an earlier one with a role or zone that it lacks. Nodes drop an expired renewal,
//    and the member could then use the earlier credential again.
//  * A keymaster needs a chain of draws (crypto/keys/draw_chain.h), whose tip comes with its request. The ledger keeps
//    the tip and the first number of each node, and every renewal repeats both: a second chain, or another beginning,
//    would be a choice of observers. Release ca616dc had no draws: from its requests and ledger entries a keymaster
//    gets a credential that cannot begin epochs, and the command warns.
//  * A revoked id is admitted again only with `pardon`, and with a serial above the revoked one.
//  * An expiry in the past is allowed, so that expiry can be tested, but gives a warning: the command requires --force.
#pragma once

#include "base/rng.h"
#include "crypto/identity/introducers.h"
#include "pki/ledger.h"

#include <optional>

namespace quorumor {

struct Admission {
  PublicKey key{};
  std::optional<Digest> draw_tip;  // from the node's request; not set: as before
  std::string name;
  std::optional<std::string> zone;                // not set: as before, or none; empty: none
  std::optional<std::vector<std::string>> roles;  // not set: as before, or none
  WallTime not_after;                             // whole seconds
  bool pardon = false;                            // admit although revoked
  Introducers told;                       // what the node needs for its first join (crypto/identity/introducers.h)
  std::optional<NodeId> id{};             // of a renewal, whose member may be a namesake
  std::optional<WallTime> known_until{};  // the ledger may lack the revocations that came later
};

// Verifies a node's request token, and sets the key and the tip of draws from it.
Fallible<void> take_request(const std::string& token, Admission& admission);
Fallible<void> check_label(const std::string& label);
// The entry to put into the ledger, and to issue a credential from. Requires: a valid public key.
// A new entry may need Ledger::make_room.
Fallible<LedgerEntry> plan_admission(const Ledger& ledger, const Admission& admission, WallTime now, Rng& rng);
// What the authority signs of an entry: only a keymaster's credential states its draws.
Credential credential_of(const LedgerEntry& entry);
// Requests that are valid but probably unintended, one line each.
std::vector<std::string> admission_warnings(const LedgerEntry& entry, WallTime now);

}  // namespace quorumor
