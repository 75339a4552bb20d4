// A second pool beside the run's own, and the gateways between them. The far pool has one ordinary member, which never
// stops. Every second machine of the run is a gateway: its process is also a member of the far pool, and forwards all
// events in both directions with the agent's own Forwarder. So a gateway shares every restart, crash, pause and
// replacement of its machine. The far pool's network has no faults.
#pragma once

#include "services/federation/foreign_pool.h"
#include "services/federation/forwarder.h"
#include "sim/cast/application.h"
#include "sim/cast/audience.h"

#include <map>
#include <optional>
#include <string>

namespace quorumor::sim {

class FarPool final : public Watcher {
 public:
  using Index = World::Index;

  FarPool(World& home, Cast& cast, Audience& audience, std::uint64_t seed);

  // For the options of the run's own members.
  ForeignPool as_foreign() const;
  // From the ordinary member. Does nothing if its core refuses.
  void send_event(const TestData& data, std::chrono::milliseconds ttl);

  void on_action(const Stage& stage, const std::string& what, Index node) override;

 private:
  struct GatewayProcess {
    Index far_node = 0;
    std::optional<Forwarder> forwarder{};
    bool is_woken = false;
  };

  void start_gateway(Index machine);
  void on_far_event(const Recorded& r);
  void step();

  World& home_;
  Cast& cast_;
  Audience& audience_;
  World far_;
  std::map<Index, GatewayProcess> gateways_;  // by machine
  unsigned steps_ = 0;
};

}  // namespace quorumor::sim
