#include "sim/check/sent_numbers.h"

#include "sim/cast/inspect.h"

namespace quorumor::sim {

std::vector<EventPosition> SentNumbers::on_call(const Stage& stage, World::Index node) {
  constexpr std::uint64_t kInOneCallMax = 65'536;  // a liar may jump much further
  const NodeParts& state = look_into(stage.world, node);
  if (node >= next_.size()) next_.resize(node + 1);
  auto& [boot, next] = next_[node];
  if (std::exchange(boot, stage.world.boot(node)) != stage.world.boot(node) || next == Sequence{}) {
    next = state.self->core ? state.self->core->core.next_event : state.next_event;
  }
  std::vector<EventPosition> used;
  if (state.next_event.value - next.value > kInOneCallMax) next = state.next_event;
  for (; next < state.next_event; ++next.value) used.push_back({state.generation, next});
  for (const EventPosition event : used) add(stage, node, event);
  return used;
}

void SentNumbers::add(const Stage& stage, World::Index origin, EventPosition event) {
  times_[origin].try_emplace(event, stage.world.now());
}

const SentNumbers::Times& SentNumbers::of(World::Index origin) const {
  static const Times kNone;
  const auto found = times_.find(origin);
  return found != times_.end() ? found->second : kNone;
}

std::optional<Instant> SentNumbers::sent_at(World::Index origin, EventPosition event) const {
  const auto found = of(origin).find(event);
  return found != of(origin).end() ? std::optional(found->second) : std::nullopt;
}

}  // namespace quorumor::sim
