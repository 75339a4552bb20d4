#include "sim/run/far_pool.h"

#include "services/federation/operations.h"
#include "sim/cast/inspect.h"
#include "sim/world/formed.h"
#include "sim/world/succession.h"

#include <utility>

namespace quorumor::sim {
namespace {

constexpr World::Index kFarMember = 0;
constexpr unsigned kPoolStepsPerSecond = 20;
constexpr Duration kPoolStep = Duration{1s} / kPoolStepsPerSecond;

Forwarder::Pool side_of(std::string name, World& world, World::Index node) {
  return {std::move(name), [&world, node](FunctionRef<void(Federation&)> step) {
            if (!world.is_running(node)) return;
            world.act(node, [&](NodeCore& core) { return core.call(world.now_of(node), GatewayStep{step}); });
          }};
}

}  // namespace

FarPool::FarPool(World& home, Cast& cast, Audience& audience, std::uint64_t seed)
    : home_(home), cast_(cast), audience_(audience), far_(~seed, kChainLinksShort) {
  far_.set_recording(false);
  far_.set_listener([this](const Recorded& r) { on_far_event(r); });
  const ForeignPool accepted{.name = "home",
                             .authority = home_.authority_of(1).public_key(),
                             .cluster = home_.cluster(),
                             .root = root_keys().root.fingerprint()};
  far_.set_edit_options(
      [accepted](Index, CoreOptions& options) { options.service_options.emplace_back(ForeignPools{accepted}); });
  start_formed(far_, 1, by_command({}));
  step();
}

ForeignPool FarPool::as_foreign() const { return {"far", far_.authority().public_key(), far_.cluster()}; }

void FarPool::send_event(const TestData& data, std::chrono::milliseconds ttl) {
  const NodeParts& state = look_into(far_, kFarMember);
  const SentEvent event{kFarPool, state.generation, state.next_event, ttl, data.size};
  if (!far_.broadcast(kFarMember, data.name(), data.bytes(), ttl)) audience_.tell_event(event);
}

void FarPool::on_action(const Stage&, const std::string& what, Index node) {
  if (what == "start" && node % 2 == 0) start_gateway(node);
  const auto found = gateways_.find(node);
  if (found == gateways_.end()) return;
  GatewayProcess& gateway = found->second;
  if (what == "crash" || what == "left") gateway.forwarder.reset();
  if (!far_.is_running(gateway.far_node)) return;
  if (what == "crash") far_.crash(gateway.far_node);
  if (what == "leave") far_.leave(gateway.far_node);
  if (what == "pause" || what == "resume") far_.set_pause(gateway.far_node, what == "pause");
}

void FarPool::start_gateway(Index machine) {
  const auto [found, is_new] = gateways_.try_emplace(machine);
  GatewayProcess& gateway = found->second;
  if (is_new) {
    NodeSpec spec;
    spec.name = far_name_of(machine);
    spec.config = by_command({});
    spec.seeds = {kFarMember};
    gateway.far_node = far_.add(std::move(spec));
    cast_.make_gateway(machine);
  }
  far_.set_clock_drift(home_.clock_drift());
  far_.restart(gateway.far_node);
  gateway.forwarder.emplace(
      std::vector{side_of("home", home_, machine), side_of("far", far_, gateway.far_node)},
      std::vector<ForwardRule>{{"home", "far", {"*"}, {}}, {"far", "home", {"*"}, {}}},
      [woken = &gateway.is_woken] { *woken = true; }, [](const std::string&) {});
}

void FarPool::on_far_event(const Recorded& r) {
  if (r.node == kFarMember && r.event.kind == Event::Kind::user_event && !r.delivery.origin_pool.empty()) {
    audience_.tell_far_delivery(r.delivery);
  }
  if (r.event.kind != Event::Kind::left) return;
  far_.call_at(r.at, [this, node = r.node, boot = far_.boot(r.node)] {
    if (far_.boot(node) == boot) far_.crash(node);
  });
}

void FarPool::step() {
  far_.run_for(home_.now() - far_.now());
  const bool is_tick = ++steps_ % kPoolStepsPerSecond == 0;
  for (auto& [machine, gateway] : gateways_) {
    if (!gateway.forwarder || home_.is_paused(machine)) continue;
    if (is_tick) gateway.forwarder->announce(home_.wall_of(machine));
    if (std::exchange(gateway.is_woken, false) || is_tick) gateway.forwarder->forward(home_.wall_of(machine));
  }
  home_.call_at(home_.now() + kPoolStep, [this] { step(); });
}

}  // namespace quorumor::sim
