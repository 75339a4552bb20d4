// The channels of work that a member can cause. Each has a budget of its own: budgets.h says how much, and why.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorumor {

enum class Channel : std::uint8_t {
  frames,
  pings,
  hints,
  relays,
  wants,
  keys,
  news,
  forgeries,
  syncs,
  claims,
  refutations,
  accusations
};  // the budgets of services get the following numbers (Quotas::channel_of)

// What one member has used of one channel.
struct ChannelUse {
  std::uint32_t used = 0, refused = 0;  // since the member came into the table; they wrap
  double share = 0;                     // of a burst that is used up now: 0 to 1
};

}  // namespace quorumor
