// Logs the members to which this node has no direct path, with advice (path_advice.h). A fault is logged once, when two
// *looks* (scans of the member table) in a row have found it.
#pragma once

#include "node/core/core.h"
#include "node/io/runtime/path_advice.h"

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

class PathWatch {
 public:
  static constexpr Duration kLookInterval = 1min;
  static constexpr unsigned kFirstLooks = 4;   // these skip the interval: most faults exist from the start
  static constexpr std::size_t kLinesMax = 3;  // of one look

  // Called every few seconds.
  void look(Instant now, const NodeCore& core, const std::function<void(const std::string& line)>& log_line) {
    if (now < next_look_at_) return;
    std::map<std::string, bool> found;
    std::vector<std::string> lines;
    bool has_new_fault = false;
    for (std::string& advice : gather_advice(core)) {
      const auto before = is_logged_.find(advice);
      const bool was_found = before != is_logged_.end();
      const bool was_logged = was_found && before->second;
      const bool is_due = was_found && !was_logged && lines.size() < kLinesMax;
      has_new_fault = has_new_fault || !was_found;
      if (is_due) lines.push_back(advice);
      found.emplace(std::move(advice), is_due || was_logged);
    }
    is_logged_ = std::move(found);
    looks_ = std::min(looks_ + 1, kFirstLooks);
    next_look_at_ = has_new_fault || looks_ < kFirstLooks ? now : now + kLookInterval;
    for (const std::string& line : lines) log_line(line);
  }

 private:
  static std::vector<std::string> gather_advice(const NodeCore& core) {
    std::vector<std::string> out;
    const NetworkView network = core.stats().network;
    if (network.is_hidden && network.relays.empty()) out.emplace_back(kNoRelayAdvice);
    std::vector<Endpoint> own;
    core.for_each_member([&](const MemberView& m) {
      if (m.endpoints == nullptr) return;
      // This node is the first member of its table, so `own` is set before it is used.
      if (m.self) own = *m.endpoints;
      const bool is_doubted = m.state == MemberState::suspect || m.state == MemberState::unreachable;
      if (m.self || m.path == PathKind::direct || (m.state != MemberState::alive && !is_doubted)) return;
      const PathFacts facts{.name = m.name,
                            .claimed = *m.endpoints,
                            .has_path = m.path != PathKind::none,
                            .has_detour = m.path == PathKind::relayed && !m.is_hidden && network.has_udp,
                            .is_hidden = m.is_hidden,
                            .answers_indirectly = m.answers == AnswerPath::relay,
                            .is_doubted = is_doubted || m.failed};
      if (std::string advice = advise_on_path(own, facts); !advice.empty()) out.push_back(std::move(advice));
    });
    return out;
  }

  std::map<std::string, bool> is_logged_;  // by the last look's advice; one entry for each member at most
  unsigned looks_ = 0;
  Instant next_look_at_;
};

}  // namespace quorumor
