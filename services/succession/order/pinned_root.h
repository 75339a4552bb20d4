// Which orders count if the setting `root` *pins* a root by its fingerprint. A running node, a stopped node and a node
// that follows another pool's terms (`[[accept]]` in its configuration) all use this rule.
// ../terms.h defines the terms.
#pragma once

#include "services/succession/order/succession_head.h"

namespace quorumor {

// True if this root is the signer of one of the orders. Does not verify signatures.
bool has_signed_in(const SuccessionHead& head, const Digest& root);

// As judge_succession, with the setting `pin`. `followed`: the orders that began the held term; nullptr if unknown.
//
// * The pinned root must have signed in `head`.
// * If it has signed in `followed`, the held term's root decides, so a root that has handed over cannot come back.
// * If it has not, its order replaces the held term, whatever the numbers are.
HeadVerdict judge_with_pin(const SuccessionHead& head, Authorities held, const std::optional<Digest>& pin,
                           const SuccessionHead* followed, bool takes_named_root);

}  // namespace quorumor
