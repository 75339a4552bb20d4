// A *chain* is a view and the certified steps after it. It is encoded as a file that can be checked outside the
// cluster, with only the authority's public key. services/views/views.h defines the terms.
//
//   "QVIEW1" | cluster 32 | view length u32 | view (view.h) | ordered u8 | signature 64 if ordered
//   | count u32 | step ... (view_vote.h) | count u16 | {id 16 | signature 64} ... (confirmations of the last view)
//   | count u16 | credential bytes16 ... | count u8 | endorsement bytes16 ...
//
// Certificates prove each step only if the first view is true. Either the authority has signed that view, or members
// vouch for the chain: a precommit or a confirmation covers all views before it, so one honest signer is enough. The
// reader must therefore demand more vouching members than there can be liars. The chain cannot tell that number.
#pragma once

#include "base/failure.h"
#include "base/magics.h"
#include "services/views/chain/view_order.h"
#include "services/views/chain/view_vote.h"

namespace quorumor {

inline constexpr std::size_t kViewChainBytesMax = std::size_t{32} << 20;
inline constexpr std::size_t kViewChainStepsMax = 1024;

// A member's signed statement that it holds the chain's last view.
struct ViewConfirmation {
  NodeId id{};
  Signature signature{};  // of ViewStatement::confirming
};

struct ViewChain {
  ClusterId cluster{};
  ViewPtr first{};                   // never null
  std::optional<Signature> order{};  // the authority's signature of `first`
  std::vector<ViewStep> steps{};
  // The rest serves only readers outside the cluster.
  std::vector<ViewConfirmation> confirmations{};  // of the last view
  std::vector<ByteVector> credentials{};          // of the signers, each content || signature
  std::vector<ByteVector> endorsements{};         // the records of the term and of its standby authorities
};

// Requires: at most kViewChainStepsMax steps and kChainRecordsMax endorsements; other lists of at most
// kViewMembersMax.
ByteVector encode_view_chain(const ViewChain& chain);
// Checks the layout and the limits, and no signature.
std::optional<ViewChain> decode_view_chain(Bytes encoded);

// What a valid chain shows. The caller decides from `is_ordered` and `vouchers` whether to trust it.
struct CheckedChain {
  struct Entry {
    ViewNumber number{};
    std::size_t members = 0, signers = 0, voters = 0;  // no signers or voters for the first view
    std::string leader{};
  };
  std::vector<Entry> views{};
  ViewPtr last{};
  std::uint32_t term = 1;
  bool is_ordered = false;              // the authority has signed the first view
  std::vector<std::string> vouchers{};  // sorted names of the signers whose credential an authority has signed
};
// `authority`: of the chain's term. Fails with one line at the first wrong signature or step.
Fallible<CheckedChain> check_view_chain(const ViewChain& chain, const PublicKey& authority);

}  // namespace quorumor
