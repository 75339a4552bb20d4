// A simulated cluster, with access to its payload services.
#pragma once

#include "membership/paths/site.h"
#include "services/payloads/payloads.h"
#include "services/payloads/swarm.h"
#include "support/counter.h"

namespace quorumor::test {

inline constexpr std::size_t kMiB = std::size_t{1} << 20;

// All its chunks differ.
inline Payload sample_payload(std::size_t size, char fill = 'a') {
  std::string bytes(size, fill);
  for (std::size_t at = 0; at < size; at += limits::kChunk) {
    const std::string mark = std::to_string(at).substr(0, size - at);
    bytes.replace(at, mark.size(), mark);
  }
  return make_payload(std::move(bytes));
}

struct PayloadLab : Site {
  explicit PayloadLab(std::size_t members, std::uint64_t seed = 1) : Site(0, seed) {
    config.of_services["payload_memory"] = 32 * kMiB;
    for (std::size_t i = 0; i < members; ++i) add(std::nullopt);
    settle(5s);
  }

  PayloadSwarm& swarm(Index node) { return static_cast<PayloadSwarm&>(state(node).services.get<Payloads>()); }
  std::uint64_t count(Index node, const char* name) { return counter_named(state(node).counters, name); }
  std::uint64_t sum(const char* name) {
    std::uint64_t all = 0;
    for (Index i = 0; i < world.size(); ++i) all += world.is_running(i) ? count(i, name) : 0;
    return all;
  }
  Payloads::Lease lease(Index owner, std::optional<Index> peer = std::nullopt, Duration time = 120s) {
    return {world.id(owner), peer ? std::optional(world.id(*peer)) : std::nullopt, world.now() + time};
  }
  Manifest publish(Index node, const Payload& payload, const Payloads::Lease& terms) {
    std::optional<Manifest> manifest;
    sim::with_core(world, node, [&](auto&) { manifest = swarm(node).publish(payload, terms); });
    REQUIRE(manifest);
    return manifest.value_or(Manifest{});
  }
  void fetch(Index node, const Manifest& manifest, const Payloads::Lease& terms) {
    sim::with_core(world, node, [&](auto&) { swarm(node).fetch(manifest, terms); });
  }
  // The members from `first` on fetch it.
  Manifest spread(const Payload& payload, Index first = 1) {
    const Manifest manifest = publish(0, payload, lease(0));
    for (Index i = first; i < world.size(); ++i) fetch(i, manifest, lease(0));
    return manifest;
  }
  bool has(Index node, const Manifest& manifest) const {
    return world.peek(node).services().get<Payloads>().find(manifest.root) != nullptr;
  }
  bool all_get(const Manifest& manifest, Duration limit, Index first = 1) {
    return world.run_until(
        [&] {
          while (first < world.size() && has(first, manifest)) ++first;
          return first == world.size();
        },
        limit);
  }
  void say(Index from, Index to, const PayloadMessage& message) {
    sim::with_core(world, from, [&](auto& core) {
      CHECK(core.channels.send(member(to, from), kPayloadChannel, encode_payload_message(message)) ==
            SendResult::queued);
    });
  }
};

}  // namespace quorumor::test
