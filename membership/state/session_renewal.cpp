#include "membership/state/session_renewal.h"

#include "membership/parts/service.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// The whole cluster makes one claim in this time, on average.
constexpr Duration kSpreadPerMember = 100ms;
// Each renewal makes a claim. Together with one claim for tags in 12 s (tag_pacer.h), this uses the whole rate at which
// members accept this node's claims (budgets::kClaims).
constexpr Rate kRenewals{1, 60s, 3};
// These three delays are multiples of the shortest suspicion window.
constexpr int kSwitchAfterClaim = 3;
constexpr int kWipeAfterClaim = 6;
constexpr int kWipeAfterRotation = 12;

}  // namespace

SessionRenewal::SessionRenewal(const Needs& needs, SelfClaim& self, const Transitions& transitions)
    : s_(needs), self_(self), transitions_(transitions) {
  if (const Keyring::Entry* const newest = s_.ring.newest_with_key()) made_under_ = newest->commitment();
}

// The first period is left to the rotation's own messages.
void SessionRenewal::plan() {
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr || renew_at_ || needs_entropy_) return;
  if (!made_under_) made_under_ = newest->commitment();
  if (*made_under_ == newest->commitment()) return;
  const Instant earliest =
      std::max({s_.now + s_.config.probe_interval, switch_at_.value_or(s_.now), renewals_.ready_at(kRenewals)});
  const auto spread = static_cast<std::uint64_t>(kSpreadPerMember.count()) * std::max<std::size_t>(s_.live, 1);
  rotated_at_ = s_.now;
  renew_at_ = earliest + Duration{static_cast<std::int64_t>(s_.secret_rng.below(spread))};
}

void SessionRenewal::renew(std::span<const std::byte, 32> entropy) {
  if (!std::exchange(needs_entropy_, false)) return;
  if (const Keyring::Entry* const newest = s_.ring.newest_with_key()) made_under_ = newest->commitment();
  // A core with a key number has only 32 bits for its incarnation.
  if (s_.leaving || s_.silent || s_.self->core->core.at.incarnation >= kRenewedIncarnationMax) return;
  s_.public_rng.reseed(entropy);
  s_.secret_rng.reseed(entropy);
  // Pair keys that are derived later use the new session key, which these members do not hold yet. So this node derives
  // any missing pair keys now.
  for (const Member* const member : s_.table.all()) {
    if (member != s_.self && member->is_live()) link_to(s_, *member);
  }
  s_.links.renew(SessionKey::generate(s_.secret_rng));
  self_.advance();
  ++s_.counters.session_keys_renewed;
  renewals_.take(s_.now, kRenewals);

  const Duration window = transitions_.window_min();
  switch_at_ = s_.now + kSwitchAfterClaim * window;
  if (wipes_.size() == kOwnKeysMax) wipes_.erase(wipes_.begin());  // Links::renew has wiped that key
  wipes_.push_back(
      {std::max(rotated_at_ + kWipeAfterRotation * window, s_.now + kWipeAfterClaim * window), s_.links.key_number()});
}

void SessionRenewal::on_timer() {
  if (switch_at_ && s_.now >= *switch_at_) {
    switch_at_.reset();
    s_.links.switch_to_newest();
    s_.effects.post(SessionKeySwitched{});
  }
  while (!wipes_.empty() && s_.now >= wipes_.front().at) {
    s_.links.wipe_keys_below(wipes_.front().below);
    wipes_.erase(wipes_.begin());
  }
  plan();
  if (renew_at_ && s_.now >= *renew_at_) {
    renew_at_.reset();
    needs_entropy_ = true;
  }
}

std::optional<Instant> SessionRenewal::next_deadline() const {
  std::optional<Instant> next = renew_at_;
  keep_earlier(next, switch_at_);
  if (!wipes_.empty()) keep_earlier(next, wipes_.front().at);
  return next;
}

}  // namespace quorumor
