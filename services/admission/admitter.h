// A keymaster's decision on an application. The number of an admission is on disk before the admission leaves: a second
// admission under one number would convict this node.
#pragma once

#include "membership/parts/needs.h"
#include "services/admission/admission_book.h"
#include "services/admission/decision.h"

#include <optional>

namespace quorumor {

inline constexpr Persist::What kAdmissionSlot{6};

// The decision that any member can make without the keymaster; empty if the keymaster must decide.
std::optional<Decision> early_decision(const Needs<ReadsClock, ReadsRing, ReadsVerdicts, ReadsJoined>& node,
                                       const Application& application, const Digest& digest);

class Admitter {
 public:
  // A node that was just admitted keeps its name for this long, although it has not joined yet.
  static constexpr Duration kNameReserved = 20s;

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsIdentity, ReadsRing, ReadsTable, ReadsFloors,
                                ReadsVerdicts, ReadsJoined, UsesOutputs>;

  // `file`: empty, or a sound book.
  Admitter(const Needs& needs, Bytes file, std::uint64_t& admitted)
      : s_(needs), book_(AdmissionBook::decode(s_.cluster, file).value_or(AdmissionBook())), admitted_(admitted) {}

  // Requires: `record` is verified, decodes to `application`, and its grant names this node. The caller sends the
  // decision within the same call into the core, so that a failed write stops it.
  Decision decide(const Application& application, Bytes record);
  void on_written(bool on_disk) noexcept { is_unwritten_ = !on_disk; }

 private:
  std::uint16_t free_number(const Grant& grant) const;
  bool is_name_taken(std::string_view name) const;

  Needs s_;
  AdmissionBook book_;
  std::uint64_t& admitted_;
  bool is_unwritten_ = false;
};

}  // namespace quorumor
