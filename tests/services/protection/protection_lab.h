// A cluster in which n0 and n1 are keymasters. n1 is the stolen one.
#pragma once

#include "services/keys/protection/protection_watch.h"
#include "sim/world/authority.h"
#include "support/labs/rotation_lab.h"

#include <doctest/doctest.h>

namespace quorumor::test {

inline constexpr Minimum kAcceptsAny{.defense = false};

struct ProtectionLab : RotationLab {
  static constexpr std::size_t kHonest = 0, kThief = 1;

  // All nodes start with `minimum`, except that the thief has removed the limit from its own node.
  explicit ProtectionLab(std::size_t members = 10, const Minimum& minimum = {}, std::size_t keymasters = 2)
      : RotationLab(107, members, keymasters, by_command(), [minimum](std::size_t node, CoreOptions& options) {
          options.minimum = node == kThief ? kAcceptsAny : minimum;
        }) {
    for (std::size_t node = 0; node < n; ++node) minimums.push_back(state(node).minimum);
    world.set_edit_options([this](std::size_t node, CoreOptions& options) { options.minimum = minimums.at(node); });
  }

  // Restarts the node, as a change of the setting needs.
  void set_minimum(std::size_t node, const Minimum& minimum = {}) {
    minimums[node] = minimum;
    restart(node);
  }
  void restart(std::size_t node) {
    world.run_for(11s);  // for its snapshot
    world.restart(node);
    REQUIRE(world.run_until([&] { return state(node).joined && sees_all_running(node); }, 20s));
    world.run_for(5s);
  }
  bool sees_all_running(std::size_t node) {
    for (std::size_t i = 0; i < n; ++i) {
      if (i != node && world.is_running(i) && world.state_of(i, node) != MemberState::alive) return false;
    }
    return true;
  }
  // Waits for the minimum interval, and then until all hold the new epoch and have retired the older ones.
  void change(std::size_t keymaster, const RotateOptions& options = {}) {
    world.run_for(std::chrono::seconds{newest(keymaster).parameters.min_interval_s} + 100ms);
    REQUIRE_FALSE(rotate(keymaster, options));
    const std::uint64_t epoch = epoch_of(keymaster).value;
    REQUIRE(world.run_until([&] { return all_hold(epoch); }, 20s));
    REQUIRE_FALSE(retire(keymaster, epoch - 1));
    REQUIRE(world.run_until([&] { return all_retired(epoch - 1); }, 20s));
  }
  void revoke_thief() {
    world.crash(kThief);
    REQUIRE_FALSE(sim::revoke(world, kThief, 2));
    world.run_for(2s);
  }

  const NodeParts& state(std::size_t node) const { return CoreAccess::impl(world.peek(node)).state; }
  const Announcement& newest(std::size_t node = kHonest) const {
    return world.peek(node).ring().newest_with_key()->announcement.announcement;
  }
  Protection stated() const { return protection_of(newest().parameters); }
  api::ProtectionReport report(std::size_t node) const {
    return state(node).services.get<ProtectionWatch>().report().value();
  }
  bool has_logged(std::size_t node, Event::Kind kind, std::string_view text) const {
    return std::ranges::any_of(world.events(), [&](const sim::Recorded& r) {
      return r.node == node && r.event.kind == kind && r.event.reason.find(text) != std::string::npos;
    });
  }
  // The nodes other than the thief that have delivered a quorum event of this name.
  std::size_t deliveries_of(std::string_view name) const {
    return static_cast<std::size_t>(std::ranges::count_if(world.events(), [&](const sim::Recorded& r) {
      return r.node != kThief && r.event.kind == Event::Kind::user_event && r.delivery.topic == name;
    }));
  }
  void sign(std::string_view name, const std::vector<std::size_t>& signers) {
    for (const std::size_t signer : signers) REQUIRE_FALSE(world.broadcast(signer, name, "", 20s, true));
    world.run_for(3s);
  }

  std::vector<Minimum> minimums;
};

inline RotateOptions options_for(const Protection& protection) {
  RotateOptions out;
  out.defense = protection.defense;
  out.beta_ppm = protection.beta_ppm;
  out.epsilon_exponent = protection.epsilon_exponent;
  out.path_attacker = protection.path_attacker;
  return out;
}

inline constexpr Protection kDefenseOff{.defense = false}, kNoLiars{.beta_ppm = 0};

}  // namespace quorumor::test
