// Begins term 2 in a simulated cluster.
#pragma once

#include "services/succession/operations.h"
#include "sim/world/authority.h"
#include "sim/world/process.h"
#include "support/term_cast.h"

#include <doctest/doctest.h>

namespace quorumor::test {

// All machines run, and stay. Returns when the one that gets the order is in the new term.
inline void begin_second_term(sim::World& world, const RootKeys& keys, NextTerm next = {}, sim::World::Index to = 0) {
  const SuccessionHead first = first_term(world.authority(), "sim", keys.root);
  const ByteVector named = sign_term(world.authority(), world.cluster(), first.first);
  next.members.clear();
  for (sim::World::Index i = 0; i < world.size(); ++i) {
    sim::with_core(world, i, [&](auto& core) { core.state.authorities.endorse(named); });
    next.members.push_back(world.credential(i).credential);
  }
  const SuccessionPtr order = order_of(keys, first, next);
  REQUIRE(order != nullptr);
  const Succeed succeed{make_payload(order->file())};
  REQUIRE_FALSE(sim::bring(world, to, [&](NodeCore& core) { return core.call(world.now(), succeed); }));
  REQUIRE(world.run_until([&] { return world.peek(to).authorities().term().number == 2; }, 1s));
}

}  // namespace quorumor::test
