// Nobody causes alone what needs a quorum: an honest member that delivers such an event has k signers of it, each
// counted once, and at least one of them is honest as long as no more members lie than the quorum tolerates.
#include "sim/check/parts.h"
#include "sim/check/quorum_in_call.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

class Agreed final : public QuorumChecker {
 public:
  explicit Agreed(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "agreed-by-k"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (!stage.cast.is_honest(r.node)) return;
    const NodeParts& state = look_into(stage.world, r.node);
    note_event(stage, r);
    if (!r.delivery.origin_pool.empty()) return;  // its signers are not in this world
    if (r.event.kind != Event::Kind::user_event || !r.delivery.needs_quorum) return;
    if (r.delivery.signers.size() < 2 && r.event.id != stage.world.id(r.node))
      return report(stage, r, "that one other member has signed");
    if (!state.policy->probes_itself()) return;
    const Committee quorum = required(stage, r);
    const auto& signers = r.delivery.signers;
    const bool is_twice = std::adjacent_find(signers.begin(), signers.end()) != signers.end();
    const bool has_honest = std::any_of(signers.begin(), signers.end(), [&](const std::string& name) {
      for (World::Index i = 0; i < stage.world.size(); ++i) {
        // A signer that has lost its name to a replacement is listed by its id.
        const bool is_signer = name == stage.world.credential(i).credential.name || name == to_hex(stage.world.id(i));
        if (is_signer && stage.cast.is_honest(i)) return true;
      }
      return false;
    });
    in_force();
    if (is_twice) return report(stage, r, "and counts a signer twice");
    if (signers.size() < quorum.threshold) return report(stage, r, "with too few signers");
    if (!has_honest && stage.cast.byzantine() <= quorum.tolerated) report(stage, r, "that liars alone have signed");
  }

 private:
  void report(const Stage& stage, const Recorded& r, const char* what) {
    const auto signer = stage.world.find(r.event.id).value_or(World::kNobody);
    violated(stage, name_of(stage, r.node) + " delivers event " + r.delivery.topic + " " + what,
             shared_->trace.window(stage, r.node, signer));
  }

  SharedPtr shared_;
};

}  // namespace

std::unique_ptr<Checker> agreed_checker(SharedPtr shared) { return std::make_unique<Agreed>(std::move(shared)); }

}  // namespace quorumor::sim
