// Three members, of which n0 may rotate, and what one call into its core gives, without a driver that carries it out.
#pragma once

#include "node/core/services.h"
#include "support/labs/support.h"

namespace quorumor::test {

// Kinds of outputs in their order; what must be on disk before sending is in capitals.
inline std::string words(std::span<const Output> outputs) {
  constexpr const char* kUrgent[] = {"GENERATION", "RING", "MEMBERS", "VERDICTS"};
  constexpr const char* kQueued[] = {"generation", "ring", "members", "verdicts"};
  std::string out;
  for (const Output& output : outputs) {
    out += out.empty() ? "" : " ";
    if (std::holds_alternative<Transmit>(output)) out += "datagram";
    if (std::holds_alternative<StreamRequest>(output)) out += "stream";
    if (std::holds_alternative<Report>(output)) out += "event";
    if (const auto* persist = std::get_if<Persist>(&output)) {
      const auto slot = static_cast<std::size_t>(persist->what);
      out += slot < std::size(kQueued) ? (persist->before_sending ? kUrgent : kQueued)[slot] : "file";
    }
  }
  return out;
}

struct OnDiskLab {
  sim::World world;
  std::vector<ByteVector> persisted{file_slots()};

  explicit OnDiskLab(std::uint64_t seed, const Config& config = Config::local()) : world(seed) {
    ClusterParameters parameters;
    parameters.min_interval_s = 1;
    world.set_parameters(parameters);
    for (std::size_t i = 0; i < 3; ++i) {
      sim::NodeSpec s =
          spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
      s.config = config;
      world.add(std::move(s));
    }
    world.start(0, true);
    world.run_for(100ms);
    for (std::size_t i = 1; i < 3; ++i) world.start(i);
    world.set_seeds(0, {1, 2});  // from its next start
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
    world.run_for(config.rotate_interval == Config::local().rotate_interval ? 3s : 100ms);
  }
  Instant now() const { return world.now(); }
  NodeCore& core() { return world.core(0); }

  // What the call gives, which nobody carries out.
  template <class Call>
  std::string told(Call call) {
    const auto outputs = call(world.core(0));
    for (const Output& output : outputs) {
      if (const auto* p = std::get_if<Persist>(&output)) persisted[static_cast<std::size_t>(p->what)] = p->bytes;
    }
    return words(outputs);
  }
  const ByteVector& written(Persist::What what) const { return persisted[static_cast<std::size_t>(what)]; }
};

}  // namespace quorumor::test
