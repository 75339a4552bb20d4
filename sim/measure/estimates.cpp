// How well network coordinates predict round trips at the end of the measured time. Each sample is what one honest
// member estimates for two other honest members, from the positions that it holds, however old they are.
#include "services/coordinates/operations.h"
#include "sim/measure/parts.h"

#include <cmath>
#include <utility>

namespace quorumor::sim {
namespace {

// The middle of the distribution, in seconds.
double usual_latency(const Latency& latency) {
  const double least = seconds_of(latency.least), most = seconds_of(latency.most);
  if (latency.shape == Latency::Shape::lognormal) return std::sqrt(least * most);
  return least + (most - least) / (latency.shape == Latency::Shape::exponential ? 4 : 2);
}

class EstimateFigures final : public Measure {
 public:
  static constexpr std::size_t kAsked = 2000;

  void on_phase(const Stage& stage, Phase phase) override {
    if (std::exchange(phase_, phase) != Phase::measured) return;
    std::vector<World::Index> readers;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (stage.cast.is_reader(i)) readers.push_back(i);
    }
    if (readers.size() < 3) return;
    Drbg rng(ByteArray<32>{}, "estimates");
    for (; asked_ < kAsked; ++asked_) {
      for (std::size_t i = 0; i < 3; ++i) std::swap(readers[i], readers[i + rng.below(readers.size() - i)]);
      ask(stage.world, readers[0], readers[1], readers[2]);
    }
  }

  void report(const Stage& /*stage*/, RunResult& out) override {
    if (asked_ == 0) return;
    out.figures["rtt_estimated_share"] = static_cast<double>(answered_) / static_cast<double>(asked_);
    put_samples(out, "rtt_error", std::move(errors_));
  }

 private:
  void ask(const World& world, World::Index reader, World::Index a, World::Index b) {
    const auto estimate = world.peek(reader).read(EstimateRoundTrip{world.id(a), world.id(b)});
    if (!estimate) return;
    ++answered_;
    const NetworkModel& network = world.network();
    const double truth = usual_latency(network.link(a, b).latency) + usual_latency(network.link(b, a).latency);
    if (truth > 0) errors_.push_back(std::abs(seconds_of(*estimate) - truth) / truth);
  }

  Phase phase_ = Phase::warm_up;
  std::size_t asked_ = 0, answered_ = 0;
  std::vector<double> errors_;
};

}  // namespace

std::unique_ptr<Measure> estimates_measure() { return std::make_unique<EstimateFigures>(); }

}  // namespace quorumor::sim
