#include "services/succession/order/pinned_root.h"

#include <algorithm>

namespace quorumor {

bool has_signed_in(const SuccessionHead& head, const Digest& root) {
  return std::ranges::any_of(head.orders, [&](const SuccessionOrder& order) {
    return head.term(order.term.number - 1).root.fingerprint() == root;
  });
}

Heir judge_with_pin(const SuccessionHead& head, Authorities held, const std::optional<Digest>& pin,
                    const SuccessionHead* followed, bool takes_named_root) {
  if (!pin || head.newest() == held.term()) return judge_succession(head, held, takes_named_root);
  const bool is_term_signed = followed != nullptr && has_signed_in(*followed, *pin);
  if (followed != nullptr && !is_term_signed) held = Authorities(held.root(), held.cluster());
  held.pin_root(is_term_signed ? std::nullopt : pin);
  const Heir verdict = judge_succession(head, held, takes_named_root);
  return verdict == Heir::next && !has_signed_in(head, *pin) ? Heir::other_root : verdict;
}

}  // namespace quorumor
