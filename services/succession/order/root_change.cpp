#include "services/succession/order/root_change.h"

namespace quorumor {
namespace {

SuccessionOrder interim_order(std::uint32_t number, const Digest& previous, const SuccessionOrder& next) {
  SuccessionOrder out{.term = next.term,
                      .previous = previous,
                      .is_planned = next.is_planned,
                      .at = next.at,
                      .parameters = next.parameters};
  out.term.number = number;
  out.term.authority = hash("quorumor interim authority", {previous});
  return out;
}

}  // namespace

std::uint32_t next_term_number(const SuccessionHead& before, const Root& root) noexcept {
  return before.newest().number + (root == before.newest().root ? 1U : 2U);
}

SuccessionHead with_interim_order(SuccessionHead before, const SuccessionOrder& next) {
  if (next.term.root != before.newest().root) {
    before.orders.push_back(interim_order(before.newest().number + 1, before.digest(), next));
  }
  return before;
}

std::size_t first_proposed_order(const SuccessionHead& head) {
  const std::size_t newest = head.orders.size() - 1;
  if (newest == 0) return newest;
  const SuccessionOrder& earlier = head.orders[newest - 1];
  const SuccessionOrder expected = interim_order(earlier.term.number, earlier.previous, head.orders.back());
  return earlier.content() == expected.content() ? newest - 1 : newest;
}

const Root& signers_of(const SuccessionHead& head, std::size_t index) noexcept {
  return head.term(head.orders[index].term.number - 1).root;
}

std::optional<std::size_t> first_unsigned_order(const SuccessionHead& head) noexcept {
  for (std::size_t i = 0; i < head.orders.size(); ++i) {
    if (head.orders[i].signatures.size() < signers_of(head, i).threshold) return i;
  }
  return std::nullopt;
}

}  // namespace quorumor
