#include "sim/world/slow_program.h"

#include "services/events/inbox_commands.h"

#include <algorithm>
#include <utility>

namespace quorumor::sim {
namespace {

constexpr Duration kPausedProgramRetry = 100ms;

bool is_offered_item(const Output& output) noexcept {
  const Delivery* const item = delivery_in(output);
  return item != nullptr && item->inbox_number != 0;
}

}  // namespace

SlowProgram::SlowProgram(World& world, World::Index node, std::size_t window)
    : world_(world),
      node_(node),
      window_(window),
      meddler_(world.add_meddler(node, [this](NodeCore& /*core*/, std::span<const Output> outputs) {
        return on_outputs(outputs);
      })) {}

SlowProgram::~SlowProgram() { world_.remove_meddler(node_, meddler_); }

void SlowProgram::edit_options(World::Index node, CoreOptions& options) const {
  if (node != node_) return;
  options.service_options.emplace_back(InboxOptions{.awaits_take = true, .items_of_sender_max = window_});
}

void SlowProgram::set_pause(std::optional<Duration> pause) {
  pause_ = pause;
  planned_.reset();
  plan_take();
}

std::size_t SlowProgram::untaken() const { return boot_ == world_.boot(node_) ? offered_.size() : 0; }

std::span<const Output> SlowProgram::on_outputs(std::span<const Output> outputs) {
  if (std::exchange(boot_, world_.boot(node_)) != world_.boot(node_)) offered_.clear();
  if (!taken_ && std::ranges::none_of(outputs, is_offered_item)) return outputs;
  passed_.clear();
  if (std::optional<Delivery> item = std::exchange(taken_, std::nullopt))
    passed_.emplace_back(Report(*std::move(item)));
  for (const Output& output : outputs) {
    if (is_offered_item(output)) {
      offered_.push_back(*delivery_in(output));
    } else {
      passed_.push_back(output);
    }
  }
  plan_take();
  return passed_;
}

void SlowProgram::plan_take() {
  if (planned_ || !pause_ || untaken() == 0) return;
  planned_ = std::make_shared<char>();
  const Duration wait = world_.is_paused(node_) ? std::max(*pause_, kPausedProgramRetry) : *pause_;
  world_.call_at(world_.now() + wait, [this, plan = std::weak_ptr(planned_)] {
    if (plan.expired()) return;
    planned_.reset();
    if (untaken() > 0 && !world_.is_paused(node_)) take();
    plan_take();
  });
}

void SlowProgram::take() {
  Delivery item = std::move(offered_.front());
  offered_.pop_front();
  world_.act(node_, [&](NodeCore& core) {
    const Review review = review_for_program(core.services(), item);
    if (review == Review::too_few_signers) return core.call(world_.now_of(node_), RefuseBelowQuorum{std::move(item)});
    const bool is_allowed = review == Review::stands;
    TakeDeliveries confirmed;
    (is_allowed ? confirmed.taken : confirmed.refused).push_back(item.inbox_number);
    if (is_allowed) taken_ = std::move(item);
    return core.call(world_.now_of(node_), confirmed);
  });
}

}  // namespace quorumor::sim
