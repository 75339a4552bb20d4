// A member that signs two states under one version every `delay`, and sends each to half of the members.
#include "services/state/state_change.h"
#include "services/state/state_wire.h"
#include "sim/adversary/families.h"

namespace quorumor::sim {
namespace {

class StateEquivocator final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void look_around() override {
    if (!is_due()) return;
    ++version_;
    for (const Index liar : liars()) {
      if (!is_active(liar)) continue;
      const std::vector<Index> readers = draw_audience(liar, liar);
      tell_state(liar, "left", std::span(readers).first(readers.size() / 2));
      tell_state(liar, "right", std::span(readers).subspan(readers.size() / 2));
    }
  }

  void tell_state(Index liar, const std::string& side, std::span<const Index> readers) {
    const NodeParts& own = state_of(world(), liar);
    const StateChange change{"side", make_payload(side + std::to_string(version_))};
    const StateImage image = StateImage{}.changed(std::span(&change, 1), version_ - 1);
    StateHead head;
    head.owner = own.id();
    head.serial = own.self->credential->credential.serial;
    head.generation = own.generation;
    head.version = version_;
    head.at = std::clamp(world().wall_of(liar), WallTime{}, kRecordTimeMax);
    head.size = static_cast<std::uint32_t>(image.size());
    head.root = image.root();
    const ByteVector record = sign_state_head(own.identity, own.cluster, head), delta = image.delta(0);
    count(tell(world(), liar, readers, [&](NodeParts&, const Member&, Message& message) {
      return add_rumor(message, {kStateRumor, record, delta});
    }));
  }

  std::uint64_t version_ = 1'000'000;  // above the versions that the liar's own core signs
};

}  // namespace

std::unique_ptr<Adversary> make_state_equivocator(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<StateEquivocator>(part, std::move(context));
}

}  // namespace quorumor::sim
