// An honest member's application gets a large event or a direct message with exactly the bytes that were sent.
#include "sim/cast/application.h"
#include "sim/check/parts.h"

namespace quorumor::sim {
namespace {

class DataIntact final : public Checker {
 public:
  explicit DataIntact(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "data-intact"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (TestData::parse(r.delivery.topic)) in_force(stage.cast.is_honest(r.node));
    if (!stage.cast.is_honest(r.node) || !is_corrupt(r.delivery)) return;
    const auto origin = stage.world.find(r.event.id).value_or(World::kNobody);
    violated(stage,
             name_of(stage, r.node) + " delivers " + r.delivery.topic + " of " + name_of(stage, origin) +
                 " with wrong bytes",
             shared_->trace.window(stage, r.node, origin));
  }

  void on_far_delivery(const Stage& stage, const Delivery& event) override {
    if (is_corrupt(event)) violated(stage, "the far pool delivers " + event.topic + " with wrong bytes", {});
  }

 private:
  SharedPtr shared_;
};

}  // namespace

std::unique_ptr<Checker> data_intact_checker(SharedPtr shared) {
  return std::make_unique<DataIntact>(std::move(shared));
}

}  // namespace quorumor::sim
