// A change of the root, which takes two orders in one head (docs/protocol/authority.md).
//
// A node that pins a root obeys only a chain in which that root has signed. So the former root signs an interim order,
// which only names the new root, and the new root signs the order that begins the term.
//
// No node can enter an interim term: its body is empty, and its authority is a hash, for which nobody has a key. Every
// field follows from the next order, so a signer who has read that order signs nothing unseen.
#pragma once

#include "services/succession/order/succession_head.h"

namespace quorumor {

// The number of the term that an order with this root begins after `before`.
std::uint32_t next_term_number(const SuccessionHead& before, const Root& root) noexcept;
// Appends the interim order for `next`, unless `next` keeps the root.
SuccessionHead with_interim_order(SuccessionHead before, const SuccessionOrder& next);

// The index of the first order that belongs to the newest proposal: the interim order if there is one, and otherwise
// the newest. Root keys sign the orders from there on. Requires: the head has an order.
std::size_t first_proposed_order(const SuccessionHead& head);
// The root that signs head.orders[index].
const Root& signers_of(const SuccessionHead& head, std::size_t index) noexcept;
// The index of the first order with too few signatures. Does not verify them.
std::optional<std::size_t> first_unsigned_order(const SuccessionHead& head) noexcept;

}  // namespace quorumor
