// Updates a ledger from the signed records of a node: a pure function. A ledger lacks the admissions by invitation, and
// after a restore also the decisions made since the backup.
//
// * A name goes to its newest holder. A member with a role keeps its name. Otherwise the node's holder goes first if it
//   answers, then any that answers, then one that has ever joined, then the one that was admitted or started last. The
//   others stay in the ledger as namesakes.
// * Of two admissions under one number, the earlier one is learned if the node or the ledger holds it. Otherwise the
//   ledger keeps the one that it has, unless the node is their keymaster. In all other cases the operator must choose,
//   because a keymaster can backdate an admission, and a restored one holds the later.
#pragma once

#include "pki/ledger.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

struct NodeEvidence {
  // Signed records, not verified. The credentials are those of listed and forgotten members.
  std::vector<ByteVector> endorsements, credentials, revocations, closures;
  // A closure is being written again, so admissions made before the first one was published count too.
  bool even_closed = false;
  std::vector<ByteVector> issued{};  // admissions that the node does not hold as a member's credential

  struct Presence {
    bool answers = false;
    std::optional<WallTime> started{};
    bool holds_name = false;  // it answers, and the node prefers it to its namesakes
    // A member that is `gone` has left or failed. A node forgets such a member after one to three days.
    enum class Listing : std::uint8_t { forgotten, evicted, gone, running } listing = Listing::forgotten;
  };
  std::map<NodeId, Presence> presence{};
  bool has_member_list = false;  // so a member without a presence is unknown to the node
  bool is_running = false;       // a running agent has said who answers

  PublicKey own_key{};
  std::map<NodeId, std::uint16_t> next_numbers{};  // of the node's admission book, by invitation id
  bool is_current = false;                         // the node knows the latest admission of `answering_keymasters`
  std::set<PublicKey> answering_keymasters{};

  // The operator's choice between two admissions under one number: names, or keys as Learned::repeats shows them.
  std::vector<std::string> preferred{}, excepted{};

  std::optional<Term> term{};  // the node's, if its files state it

  // Signed records, not verified. A proposal after a leak reads neither.
  std::vector<ByteVector> renewals{};  // credentials that may not have reached their members
  ByteVector era_order{};              // began the node's era of views (view_order.h)
  // Nothing signs these two, so they never enter the authority's directory.
  std::uint32_t era = 0;
  std::set<PublicKey> banned{};  // in the node's term

  std::optional<WallTime> exported_at{};  // empty for a single file of a node
  WallTime known_until{};                 // the same if the node was running and had joined; otherwise zero
};

struct Learned {
  std::size_t verified_credentials = 0, verified_revocations = 0;
  std::size_t credentials = 0, revocations = 0;  // new to the ledger
  std::vector<std::string> displaced;            // members whose name has a newer holder, as "NAME (ID)"
  std::vector<std::string> contested;  // those of them that may still run, or that the ledger has just dropped
  std::vector<std::string> conflicts;  // names that the ledger has given to another id or key since
  struct Repeated {
    std::string winner;  // empty if the operator must choose
    std::vector<std::string> others;
  };
  std::vector<Repeated> repeats;          // the admissions as "NAME (key KEY)"
  std::map<std::string, NodeId> choices;  // the words of `preferred` and `excepted` that named such an admission
  std::vector<std::string> unjoined;      // names of admitted nodes that the node has never seen as members
  std::vector<std::string> unasked;       // keymasters that may have admitted members unknown to the node
  // Members that the node accepts and the ledger does not, mostly because of an order that was never published. The
  // ledger must not take them: a renewed credential would survive a closure.
  std::vector<Credential> excluded;
};

// Ignores records that `signers` have not signed.
Learned learn_evidence(Ledger& ledger, const NodeEvidence& evidence, const Authorities& signers, WallTime now);

}  // namespace quorumor
