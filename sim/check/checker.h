// What must hold in every run. A checker watches a run and reports broken promises; each violation has the time, the
// members concerned, and the shortest window of the trace that shows it.
#pragma once

#include "sim/cast/watcher.h"

#include <memory>
#include <string>
#include <vector>

namespace quorumor::sim {

struct Violation {
  std::string promise;  // its short name: "no-false-death", "signed-claims", "own-incarnations", "memory-bound", ...
  Instant at;
  std::string what;                // one sentence: who, of whom, what
  std::vector<std::string> trace;  // lines, oldest first
};
inline constexpr std::size_t kViolationsMax = 64;  // kept per run; more are counted

// How often a checker met a case that its invariant is about, and how many of those no exemption excused.
struct Coverage {
  std::uint64_t checks = 0, in_force = 0;
};

class Checker : public Watcher {
 public:
  virtual std::string_view promise() const noexcept = 0;
  // True while the healed run must go on, because something is still due. The checker gives up by itself.
  virtual bool is_waiting(const Stage&) const { return false; }
  const std::vector<Violation>& violations() const noexcept { return violations_; }
  std::uint64_t count() const noexcept { return count_; }
  const Coverage& coverage() const noexcept { return coverage_; }

 protected:
  // Counts one check, and returns `applies`.
  bool in_force(bool applies = true) noexcept {
    ++coverage_.checks;
    coverage_.in_force += applies ? 1 : 0;
    return applies;
  }
  void violated(const Stage& stage, std::string what, std::vector<std::string> trace);

 private:
  std::vector<Violation> violations_;
  std::uint64_t count_ = 0;
  Coverage coverage_;
};

// All safety checkers. If a scenario is out of bounds (more liars than B of n, faults out of bounds), the checkers
// whose promises depend on those bounds report nothing, or count false deaths without calling them violations.
std::vector<std::unique_ptr<Checker>> safety_checkers(const Stage& stage);

// After the heal, within the time `liveness_limit`: every crashed member is dead everywhere (or unreachable, if fewer
// than k of its observers live), every honest member is alive everywhere, and all digests are equal.
class Liveness;
std::unique_ptr<Checker> liveness_checker(const Stage& stage);
Duration liveness_limit(const Stage& stage);
// Whether the healed world fulfils this now. The runner goes on until it does, or until the limit.
bool is_settled(const Stage& stage);

}  // namespace quorumor::sim
