// Asks the agent for the lease, renews it and releases it. Calls block for a limited time; the guard (guard.h) keeps
// the deadlines meanwhile.
#pragma once

#include "agent/process/guard.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace quorumor {

struct LeaseTarget {
  std::string dir, role, zone;  // an empty role or zone selects all members
};

struct LeaseGrant {
  Deadlines deadlines;
  BootTime renewal{};
  std::string leader, view;
  std::uint64_t token = 0;
};

struct LeaseStep {
  std::optional<LeaseGrant> grant{};
  bool is_deposed = false;   // the agent says that this node does not lead
  std::string reason{};      // why a request brought no grant
  bool is_handover = false;  // this node leads, but an earlier lease or run of the job may not have ended
};

class LeaseHolder {
 public:
  explicit LeaseHolder(LeaseTarget target) : target_(std::move(target)) {}

  // Reads whether this node leads, which causes no traffic. If it does and `wants_grant` is set, asks the voters.
  LeaseStep step(bool wants_grant);
  // Requires: no process acts under an earlier grant. If the agent does not answer, the lease runs out by itself.
  void release();
  // Empty if the agent does not answer.
  std::string leader_id() const;
  // The last leader that was seen while this node waited, or empty.
  const std::string& previous_leader() const noexcept { return previous_leader_; }

 private:
  LeaseStep ask(std::chrono::seconds patience);

  LeaseTarget target_;
  std::string name_;  // new after each release, because a late release must not end a later grant
  std::string previous_leader_;
};

}  // namespace quorumor
