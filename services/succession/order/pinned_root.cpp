#include "services/succession/order/pinned_root.h"

#include <algorithm>

namespace quorumor {

bool has_signed_in(const SuccessionHead& head, const Digest& root) {
  return std::ranges::any_of(head.orders, [&](const SuccessionOrder& order) {
    return head.term(order.term.number - 1).root.fingerprint() == root;
  });
}

HeadVerdict judge_with_pin(const SuccessionHead& head, Authorities held, const std::optional<Digest>& pin,
                           const SuccessionHead* followed, bool takes_named_root) {
  if (!pin || head.newest() == held.term()) return judge_succession(head, held, takes_named_root);
  const bool is_term_signed = followed != nullptr && has_signed_in(*followed, *pin);
  // Forget the held term, and judge as a node that knows only the founding key.
  if (followed != nullptr && !is_term_signed) held = Authorities(held.root(), held.cluster());
  held.pin_root(is_term_signed ? std::nullopt : pin);
  const HeadVerdict verdict = judge_succession(head, held, takes_named_root);
  return verdict == HeadVerdict::next && !has_signed_in(head, *pin) ? HeadVerdict::other_root : verdict;
}

}  // namespace quorumor
