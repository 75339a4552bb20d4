// What the operator of a world does with the authority's key: revoke, force-leave, renew. Free functions, so that World
// does not depend on them. Records are given to one running node, as an operator would do; that node spreads them.
#pragma once

#include "sim/world/world.h"

namespace quorumor::sim {

// content || signature, as sent. `serial`, `generation`: the subject's current ones, unless given.
ByteVector sign_revocation(const World& world, World::Index subject, std::string reason = {},
                           std::optional<Serial> serial = std::nullopt);
// The generation that `witness` holds of the subject, unless given.
ByteVector sign_force_leave(World& world, World::Index subject, World::Index witness,
                            std::optional<Generation> generation = std::nullopt);

// Gives an order to one node: `command` calls its core. Returns the core's error; nothing if it accepted the order.
template <class Command>
auto bring(World& world, World::Index by, Command&& command) {
  std::optional<std::decay_t<decltype(command(std::declval<NodeCore&>()).error())>> error;
  world.act(by, [&](NodeCore& core) -> std::span<const Output> {
    const auto outputs = command(core);
    if (outputs) return outputs.value();
    error = outputs.error();
    return {};
  });
  return error;
}

// Nothing if the order was accepted.
std::optional<VerdictError> revoke(World& world, World::Index subject, World::Index by, std::string reason = {},
                                   std::optional<Serial> serial = std::nullopt);
std::optional<VerdictError> force_leave(World& world, World::Index subject, World::Index by);
// A credential of the next serial, on the subject's disk; a running node takes it at once.
std::optional<RenewError> renew(World& world, World::Index subject);
// A credential with a serial above that on the subject's disk and above `issued`; no node has it yet.
SignedCredential next_credential(const World& world, World::Index subject, Serial issued = {});
// Passes a credential on to `to`, which may be its owner or not. Requires: `to` runs.
void hand_out(World& world, World::Index to, const SignedCredential& credential);
// Puts the credential on the subject's disk, unless that has one as new, or is in an earlier term. A running node
// takes it at once.
void install(World& world, World::Index subject, const SignedCredential& credential);
// As renew, but on disk only: for a node that does not run, or that is to take it only when it starts again.
void reissue(World& world, World::Index subject);

}  // namespace quorumor::sim
