// Tells operators who floods this node: once a minute, a line for each member that was refused kMany requests or more
// within that minute. Why: a member above its budgets is dropped silently, and people should know that it misbehaves.
// An honest member is refused nothing, unless it restarts without end (membership/parts/limits/budgets.h).
#pragma once

#include "node/core/core.h"
#include "node/core/services.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace quorumor {

class FloodWatch {
 public:
  static constexpr Duration kEvery = 1min;
  static constexpr std::uint32_t kMany = 100;

  // Called every few seconds.
  void look(Instant now, const NodeCore& core, const std::function<void(const std::string& line)>& tell) {
    if (now < next_) return;
    next_ = now + kEvery;
    std::map<NodeId, Refused> all;  // members that have left the table are forgotten
    core.for_each_peer(now, [&](const PeerView& peer) {
      Refused held(peer.channels.size());
      std::uint64_t sum = 0;
      std::string what;
      const auto before = refused_.find(peer.id);
      for (std::size_t i = 0; i < held.size(); ++i) {
        held[i] = peer.channels[i].refused;
        const std::uint32_t more = held[i] - (before == refused_.end() ? 0 : before->second[i]);
        sum += more;
        if (more == 0) continue;
        what += (what.empty() ? "" : ", ") + std::to_string(more) + " " + std::string(declared_budgets()[i].name);
      }
      if (std::ranges::all_of(held, [](std::uint32_t count) { return count == 0; })) return;
      all.emplace(peer.id, std::move(held));
      if (sum >= kMany) {
        tell(std::string(peer.name) +
             " asks too much of this node; above its budgets, and dropped in the last minute: " + what);
      }
    });
    refused_ = std::move(all);
  }

 private:
  using Refused = std::vector<std::uint32_t>;  // by Channel
  std::map<NodeId, Refused> refused_;
  Instant next_;
};

}  // namespace quorumor
