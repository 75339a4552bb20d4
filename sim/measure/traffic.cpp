// The bytes per second that each honest member sends, in datagrams and streams together.
//
// Only the last minute of the measured time counts, or all of it if it is shorter. So a run of one minute shows what
// the start of an attack costs, and a longer run shows the lasting cost. A member gives a sample if it ran throughout.
#include "sim/measure/parts.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorumor::sim {
namespace {

class SentTraffic final : public Measure {
 public:
  void on_phase(const Stage& stage, Phase phase) override {
    const Instant now = stage.world.now();
    if (phase == Phase::measured) since_ = now + std::max<Duration>(stage.scenario.duration - 1min, Duration::zero());
    if (std::exchange(phase_, phase) != Phase::measured || now <= since_) return;
    bytes_.resize(stage.cast.size());
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (stage.cast.is_honest(i) && stage.cast[i].running && stage.cast[i].started_at <= since_)
        rates_.push_back(static_cast<double>(bytes_[i]) / seconds_of(now - since_));
    }
  }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override { add(stage, from, t.datagram); }
  void on_stream_sent(const Stage& stage, World::Index from, World::Index /*to*/, Bytes data) override {
    add(stage, from, data);
  }

  void report(const Stage& /*stage*/, RunResult& out) override { put_samples(out, "traffic", rates_); }

 private:
  void add(const Stage& stage, World::Index from, Bytes data) {
    if (phase_ != Phase::measured || stage.world.now() < since_ || from >= stage.cast.size()) return;
    bytes_.resize(stage.cast.size());
    bytes_[from] += data.size();
  }

  Phase phase_ = Phase::warm_up;
  Instant since_;
  std::vector<std::uint64_t> bytes_;  // by member
  std::vector<double> rates_;
};

}  // namespace

std::unique_ptr<Measure> traffic_measure() { return std::make_unique<SentTraffic>(); }

}  // namespace quorumor::sim
