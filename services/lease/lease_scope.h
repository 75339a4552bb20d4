// What this node knows of the lease of one scope: since when its leader leads, and which applications here may still
// act under it. All times are on this node's clock. A clock that stood still in a suspension only makes it wait longer.
#pragma once

#include "services/views/chain/ownership.h"

#include <map>
#include <optional>
#include <string>

namespace quorumor {

// Outlasts a lease on another clock, if each of the two is off by less than 9 %. chrony slews a clock by up to 8.3 %.
inline Duration with_drift(Duration lease) noexcept { return lease + lease / 5; }

// A member with its key, because an id may get another key while the old one still runs.
using LeaseLeader = ViewVoter;
std::optional<LeaseLeader> holder_of(const AgreedView& view, const Among& among) noexcept;

class LeaseScope {
 public:
  static constexpr std::size_t kHoldersMax = 64;  // further ones count as nameless

  explicit LeaseScope(Among among) : among_(std::move(among)) {}

  const Among& among() const noexcept { return among_; }
  bool is(const Among& among) const noexcept { return among.role == among_.role && among.zone == among_.zone; }

  // `is_step`: the view directly follows the last one given. Otherwise anybody may have led in between.
  // True if a new wait begins.
  bool on_view(const AgreedView& view, bool is_step, Instant wait_until);
  bool is_led_by(const LeaseLeader& member) const noexcept { return leader_ == member; }
  // When all leases of earlier leaders, and of earlier processes of this node, have ended.
  Instant free_at() const noexcept { return free_at_; }
  // The leader before the present one, while its release would help.
  const std::optional<LeaseLeader>& predecessor() const noexcept { return predecessor_; }
  // The predecessor holds no lease any more. That leaves the leases of the leaders before it.
  void on_release() noexcept;
  // The predecessor's leases have ended by then.
  void on_end_known(Instant end) noexcept;

  // An empty name cannot be released.
  void hold(const std::string& holder, Instant until, Instant now);
  void release(const std::string& holder) { holds_.erase(holder); }
  bool is_held(Instant now) const noexcept;

 private:
  Among among_;
  std::optional<LeaseLeader> leader_, predecessor_;
  Instant free_at_, predecessor_free_at_;
  std::map<std::string, Instant> holds_;
};

}  // namespace quorumor
