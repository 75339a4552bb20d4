// What this node knows of the lease of one scope (leases.h defines the terms): who leads, how long a new leader must
// wait for earlier leases to end, and which applications on this node may still act under the lease. All times are on
// this node's clock. A clock that stood still during a suspension only makes the node wait longer.
#pragma once

#include "services/views/chain/ownership.h"

#include <map>
#include <optional>
#include <string>

namespace quorumor {

// Adds a margin for clock drift. The result outlasts a lease on another clock, if each of the two clocks is off by less
// than 9 %. chrony slews a clock by up to 8.3 %.
inline Duration with_drift(Duration lease) noexcept { return lease + lease / 5; }

// A member with its key, because an id may get another key while the old one still runs.
using LeaseLeader = ViewVoter;
// The leader of the scope `among` in this view. Empty if the scope has no member.
std::optional<LeaseLeader> lease_leader_of(const AgreedView& view, const Among& among) noexcept;

class LeaseScope {
 public:
  static constexpr std::size_t kHoldersMax = 64;  // further holders share the empty name

  explicit LeaseScope(Among among) : among_(std::move(among)) {}

  const Among& among() const noexcept { return among_; }
  bool is(const Among& among) const noexcept { return among.role == among_.role && among.zone == among_.zone; }

  // Returns true if the leader may have changed, which begins a new wait that ends at `wait_until`. `is_consecutive`:
  // the view directly follows the last one given. Otherwise any member may have led in between.
  bool on_view(const AgreedView& view, bool is_consecutive, Instant wait_until);
  bool is_led_by(const LeaseLeader& member) const noexcept { return leader_ == member; }
  // When all leases of earlier leaders, and of earlier processes of this node, have ended.
  Instant free_at() const noexcept { return free_at_; }
  // The leader before the present one, while its release would help.
  const std::optional<LeaseLeader>& predecessor() const noexcept { return predecessor_; }
  // The predecessor holds no lease any more. That leaves the leases of the leaders before it.
  void on_release() noexcept;
  // The voters' ages show that the predecessor's leases have ended by `end`.
  void on_end_known(Instant end) noexcept;

  // Records that an application may act until `until`. A holder with an empty name cannot release its lease early.
  void hold(const std::string& holder, Instant until, Instant now);
  void release(const std::string& holder) { lease_ends_.erase(holder); }
  bool is_held(Instant now) const noexcept;

 private:
  Among among_;
  std::optional<LeaseLeader> leader_, predecessor_;
  Instant free_at_;
  Instant predecessor_free_at_;                // when the leases of the leaders before the predecessor have ended
  std::map<std::string, Instant> lease_ends_;  // when the lease of each holder ends
};

}  // namespace quorumor
