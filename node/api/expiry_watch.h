// Decides when to warn that this node's credential expires. Why: a node with an expired credential stays in the
// cluster, but cannot rejoin after a restart. If all nodes were admitted together, this would cause an outage on one
// day.
//
// Rules: one warning when 30 days, 7 days and 1 day are left, and one when the credential has expired; from 7 days on,
// repeated daily. A renewal starts this over. Changes of the clock cause at most one warning too many or too few.
#pragma once

#include "base/time.h"

#include <optional>
#include <string>

namespace quorumor {

enum class ExpiryStage : std::uint8_t { none, month, week, day, expired };  // ordered by urgency
ExpiryStage expiry_stage(WallTime not_after, WallTime now) noexcept;
const char* to_string(ExpiryStage stage) noexcept;  // "none", "30_days", "7_days", "1_day", "expired"
// "expires in 6 days", "has expired: after a restart it cannot join".
std::string expiry_phrase(WallTime not_after, WallTime now);

class ExpiryWatch {
 public:
  // Called about once an hour. Returns the stage to warn of now, or empty.
  std::optional<ExpiryStage> look(WallTime not_after, WallTime now) noexcept;

 private:
  WallTime watched_;  // the expiry time that told_ refers to
  ExpiryStage told_ = ExpiryStage::none;
  WallTime told_at_;
};

}  // namespace quorumor
