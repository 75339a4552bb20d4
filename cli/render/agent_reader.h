// Reads all that a template needs from the agent, and says whether the agent knows enough to be believed.
//
// Each look reads everything anew, so no lost notice can leave the file wrong. An agent that has just started lacks
// members, lists others that it has not met, and gets their checks and state later. None of that may drop an entry:
//
//  * The agent's answers count once it has decided about every member of the last snapshot, and knows again the passing
//    checks and the state keys of those that are usable. The limit is 30 s after its join, so no member can freeze the
//    file. A file from an earlier run has unknown members, and so gets the whole 30 s.
//  * A member that is undecided even then keeps its last record. This happens in large clusters.
//  * The first answer also waits, for at most 10 s, while the agent asks members at their addresses.
#pragma once

#include "base/failure.h"
#include "cli/render/change_watch.h"
#include "node/api/json/objects.h"

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace quorumor::render {

using Steady = std::chrono::steady_clock;

// By key. Empty for a value that is binary or too long.
using StateValues = std::map<std::string, std::optional<std::string>>;

struct Snapshot {
  api::Members members;
  std::map<std::string, StateValues> state;      // by member id
  std::map<std::string, std::string> addresses;  // where members have answered, by id
  bool is_asking = false;                        // further addresses may still come
  std::string leader_id;                         // empty: none
};

// True unless the member has failed, is gone, or has lost its name.
bool may_answer(const api::Member& member);

struct Wanted {
  std::set<std::string> state_keys;
  bool leader = false;
  std::string role, zone;  // of the leader; empty: any
  bool addresses = false;
};

class AgentReader {
 public:
  AgentReader(std::string directory, Wanted wanted) : directory_(std::move(directory)), wanted_(std::move(wanted)) {}

  // Call before the first look if the result replaces a file from an earlier run.
  void protect_old_file() noexcept { has_old_file_ = true; }
  void set_wanted(Wanted wanted);
  // Fails if the agent is away, has not joined or is leaving. Empty while it is still learning.
  Fallible<std::optional<Snapshot>> look();
  // Call it before a look, to learn when that look is out of date.
  ChangeWatch watch() const { return {directory_, wanted_.addresses}; }

 private:
  struct Known {
    api::Member member;
    StateValues state;
  };

  Fallible<Snapshot> read(const api::Received<api::Status>& status) const;
  Fallible<void> read_state(const std::string& key, Snapshot& out) const;
  Fallible<void> read_addresses(Snapshot& out) const;
  bool is_complete(const api::Status& status, const Snapshot& snapshot) const;
  void remember(Snapshot& snapshot);

  std::string directory_;
  Wanted wanted_;
  bool has_looked_ = false;
  bool has_old_file_ = false;  // until the first snapshot
  std::string process_;        // the agent's id and generation
  Steady::time_point ready_since_{};
  Steady::time_point asks_until_{};
  bool is_settled_ = false;
  std::map<std::string, Known> known_;  // the usable members of the last snapshot, by id
};

}  // namespace quorumor::render
