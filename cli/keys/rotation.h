// Runs a rotation for an operator: announces the new epoch, shows progress until every alive member holds it, then
// retires the old epochs. The cluster completes all of this by itself, even if this process is interrupted.
//
// Rotations may cross, at one keymaster or at several. A command follows another command's epoch, and begins none, if
// this node took that epoch after the command began, and if it has the requested parameters and excludes all revoked
// members. Otherwise the command waits for the cluster's minimum interval, and begins its own epoch. The same
// rule applies when another epoch displaces the command's own before every member holds it.
#pragma once

#include "base/failure.h"
#include "base/time.h"
#include "crypto/identity/cluster.h"
#include "node/api/json/objects.h"
#include "services/keys/keymaster/operations.h"

#include <optional>
#include <string>

namespace quorumor {

struct RotationOrder {
  std::string dir;
  RotateKeys request;
  bool keep = false;       // do not retire the older epochs
  bool quiet = false;      // show no progress, because the answer is JSON
  bool patient = false;    // wait for the cluster's minimum interval even if that is longer than `timeout`
  Duration timeout = 60s;  // for the minimum interval, and again until all members hold the key
};
QUORUMOR_JSON_OBJECT(RotationResult, (api::U64, epoch), (api::Count, holders), (api::Count, alive), (double, seconds),
                     (api::Omittable<api::U64>, retired_through), (api::Omittable<api::Texts>, notes));
// A failure says in which state the rotation is.
Fallible<RotationResult> run_rotation(const RotationOrder& order);
Fallible<void> retire_through(const std::string& dir, std::uint64_t epoch);

// The agent's answer to GetKeys; keys_text shows it as a table with the lagging members.
Fallible<api::Received<api::Keys>> ask_keys(const std::string& dir);
// The agent's entry for a member; empty if it knows no member with that id.
Fallible<std::optional<api::Member>> find_member_of(const std::string& dir, const NodeId& id);
std::string keys_text(const api::Keys& keys);

// Shows a changing text: in place on a terminal, else as lines, each line once.
class LiveText {
 public:
  void show(const std::string& block, const std::string& line);

 private:
  std::size_t lines_ = 0;
  std::string last_;
};

}  // namespace quorumor
