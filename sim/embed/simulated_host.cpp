#include "sim/embed/simulated_host.h"

#include "node/io/runtime/boot.h"
#include "services/renewal/commands.h"
#include "sim/world/authority.h"

namespace quorumor::fuzz {

SimulatedHost::SimulatedHost(sim::World& world, sim::World::Index index) : world_(world), index_(index) {
  world_.add_meddler(index_, [this](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      const auto* const event = std::get_if<Report>(&output);
      if (event != nullptr && (event->is_delivery() || !event->notice().is_unconfirmed)) untold_.push_back(*event);
      if (const auto* const news = std::get_if<OperationNews>(&output)) tell_caller(*news);
    }
    return outputs;
  });
  world_.start(index_);
}

void SimulatedHost::run_for(Duration limit, const std::function<bool()>& is_done) {
  const Instant end = world_.now() + limit;
  const auto has_news = [this] { return callbacks_ != nullptr && !untold_.empty() && !closed_; };
  while (world_.run_until([&] { return has_news() || is_done(); }, end - world_.now()) && has_news()) {
    const Report event = std::move(untold_.front());
    untold_.pop_front();
    tell(event, wall_now());
  }
}

void SimulatedHost::wait(Duration limit, const std::function<bool()>& is_done) {
  run_for(limit, [&] { return closed_ || is_done(); });
}

bool SimulatedHost::guard(const char* /*callback*/, const Work& work) {
  run_as_sink(work);
  return true;
}

// The core stands still instead of ending: it has the last known values.
void SimulatedHost::close() {
  if (!closed_) world_.set_pause(index_, true);
  mark_closed();
}

void SimulatedHost::perform(const Call& call) {
  world_.act(index_, [&](NodeCore& core) { return call(core, world_.now()); });
}

void SimulatedHost::join(std::vector<std::string> endpoints) {
  std::vector<Endpoint> numeric;
  std::vector<HostPort> named;  // no name resolves here
  if (!closed_ && sort_seeds(endpoints, numeric, named)) world_.join(index_, numeric);
}

Fallible<void> SimulatedHost::configure_tags(const Tags& configured) {
  BOOST_OUTCOME_TRYV(check_tags(configured));
  if (!closed_) world_.core(index_).set_metadata(world_.now(), *encode_tags(configured));
  return success();
}

// As if the operator had just installed a newer credential.
Fallible<void> SimulatedHost::renew() {
  const auto error = closed_ ? RenewError::ending : sim::renew(world_, index_);
  if (error) return to_failure(*error);
  return success();
}

}  // namespace quorumor::fuzz
