// How many members use relays, and how much traffic an adversary can direct at a third party. Unlike the checker
// no-reflection, this adds up all honest members and the whole run, so it includes what timers send later.
#include "sim/cast/inspect.h"
#include "sim/measure/parts.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor::sim {
namespace {

class PathFigures final : public Measure {
 public:
  void on_phase(const Stage& stage, Phase phase) override {
    if (std::exchange(phase_, phase) != Phase::measured) return;
    for (World::Index i = 0; i < stage.cast.size() && stage.world.is_routed(); ++i) {
      if (stage.cast.is_reader(i) && stage.world.peek(i).stats().network.is_hidden) ++hidden_;
    }
  }

  void on_delivery(const Stage& stage, World::Index, World::Index to, Bytes datagram) override {
    const Endpoint& source = stage.world.handed_from();
    if (stage.cast.is_honest(to) && is_third_party(source)) hosts_[source.address].forged += datagram.size();
  }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    if (is_third_party(t.to) && stage.cast.is_honest(from)) hosts_[t.to.address].received += t.datagram.size();
  }

  void report(const Stage& stage, RunResult& out) override {
    if (stage.world.is_routed()) out.figures["hidden_members"] = static_cast<double>(hidden_);
    if (stage.scenario.adversaries.empty()) return;
    double amplification = 0, most = 0;
    for (const auto& [address, host] : hosts_) {
      const auto received = static_cast<double>(host.received);
      most = std::max(most, received);
      if (host.forged > 0) amplification = std::max(amplification, received / static_cast<double>(host.forged));
    }
    out.figures["amplification"] = amplification;
    out.figures["third_party_bytes"] = most / seconds_of(stage.scenario.duration);
  }

 private:
  struct Host {
    std::size_t forged = 0, received = 0;  // bytes
  };

  Phase phase_ = Phase::warm_up;
  std::size_t hidden_ = 0;
  std::map<ByteArray<16>, Host> hosts_;
};

}  // namespace

std::unique_ptr<Measure> paths_measure() { return std::make_unique<PathFigures>(); }

}  // namespace quorumor::sim
