// Keeps a keymaster from changing the cluster's parameters unnoticed (docs/protocol/quorum.md). Start reading this
// folder here.
//
// The core keeps a ParameterHistory (history.h) in step with the ring, because its policies depend on it. This service
// stores that history, notes which signers are revoked, reports changes and problems (report.h), and gives the
// keymaster the parameters of its next epoch (restoration.h). A damaged file counts as none: the history then starts
// again from the ring.
#pragma once

#include "membership/parts/service.h"
#include "services/keys/protection/report.h"

namespace quorumor {

inline constexpr Event::Kind kParametersChangedNotice{62}, kProtectionWarningNotice{63};

class ProtectionWatch final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit ProtectionWatch(const ServiceHost& host);

  // The parameters with which this node begins a chain: those given, raised to its minimum. It reports a difference.
  ClusterParameters raise_first_epoch(const ClusterParameters& given) const;
  struct NextEpoch {
    ClusterParameters parameters;
    bool needs_new_census = false;
  };
  NextEpoch next_epoch(const ClusterParameters& present);
  Protection minimum() const noexcept { return s_.minimum.value(); }
  // Empty while this node holds no key.
  std::optional<api::ProtectionReport> report() const;

  void on_start() override { review(); }
  void on_ring() override { review(); }
  void on_effect(const Effect& effect) override;
  void on_credential(Member& member, bool is_restored) override;
  // The detector's timer calls this at least once a period.
  void on_timer() override;
  void on_call_end() override;

 private:
  void review();
  void name_signer(ParameterChange& change) const;
  Epoch last_doubtful_epoch() const;
  void judge_signers();
  void tell_changes();
  void tell_problem();

  Needs<ReadsCluster, ReadsSelf, ReadsRing, ReadsTable, ReadsVerdicts, ReadsMinimum, UsesHistory, UsesPolicy,
        UsesOutputs>
      s_;
  Persist::What slot_;
  std::string told_problem_;
  std::size_t reviewed_size_ = 0;  // of the cluster
};

}  // namespace quorumor
