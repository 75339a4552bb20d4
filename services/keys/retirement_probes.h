// Gathers the evidence that a held retirement needs: acks to this node's own probes under a newer key (epochs.h). The
// probe cycle brings only one per period, so this node also probes members that have not given such an ack yet.
//
//  * The members are drawn with the secret generator, so liars get only their share of the probes.
//  * Each member is drawn once. One that lacks the key must not lose its budget for this node's pings.
//  * These are check probes, which accuse nobody.
//  * A member that has already retired the key of a ping answers under that key (Sender::Answering), so its ack does
//    not count. But the ack states the newer key, and a second probe uses it. This node is then behind the others, so
//    it also probes the next member at once.
//
// Bound: kProbesMax members for each retirement, and two probes for each. The setting `proving_pings` gives the usual
// number per second. The cycle brings any acks that are still missing after that.
#pragma once

#include "membership/detect/probes.h"
#include "services/keys/epochs.h"

#include <optional>
#include <vector>

namespace quorumor {

class RetirementProbes {
 public:
  static constexpr std::size_t kProbesMax = 2 * Epochs::kAckersMost;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsContacts, UsesSampler, UsesTable, ReadsJoined,
                                ReadsLeaving>;

  RetirementProbes(const Needs& needs, const Epochs& epochs, Probes& probes)
      : s_(needs), epochs_(epochs), probes_(probes) {}

  void on_ring();
  void on_term() noexcept { retiring_through_ = Epoch{}; }
  void on_effect(const ProbeResult& result);
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return probe_at_; }

 private:
  struct Probed {
    NodeId id{};
    bool is_repeated = false;
  };

  bool needs_acks() const;
  bool probe_next();

  Needs s_;
  const Epochs& epochs_;
  Probes& probes_;
  Epoch retiring_through_;  // the highest epoch of the newest retirement for which probing has begun
  std::optional<Instant> probe_at_;
  std::vector<Probed> probed_;
};

}  // namespace quorumor
