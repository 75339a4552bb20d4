// No honest member reports another honest member as an offender, whatever the liars and the network do.
#include "services/offenders/offenders.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

namespace quorumor::sim {
namespace {

class HonestUnnamed final : public Checker {
 public:
  std::string_view promise() const noexcept override { return "no-honest-offender"; }

  void on_second(const Stage& stage) override {
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!stage.cast.is_honest(reader) || !stage.world.is_running(reader)) continue;
      in_force();
      for (const Offenders::Offender& named : look_into(stage.world, reader).services.get<Offenders>().list()) {
        const auto machine = stage.world.find(named.member->id());
        if (!machine || !stage.cast.is_honest(*machine)) continue;
        violated(stage,
                 name_of(stage, reader) + " reports that " + name_of(stage, *machine) + " exceeds the limit on " +
                     std::string(named.limit),
                 /*trace=*/{});
      }
    }
  }
};

}  // namespace

std::unique_ptr<Checker> honest_unnamed_checker() { return std::make_unique<HonestUnnamed>(); }

}  // namespace quorumor::sim
