// Serves visits, in which `quorumor doctor` tests its network against this node (docs/protocol/paths.md). An
// authenticated visitor gets a token, and this node echoes the datagrams that carry it.
//
// A visitor does not become a member: this class holds all that the node knows about it. A reply is as large as its
// request, so echoes amplify nothing. A liar can keep one token for each of its identities.
#pragma once

#include "base/gcra.h"
#include "membership/streams/connections.h"
#include "wire/visit.h"

#include <vector>

namespace quorumor {

class Visits final : private ConnectionUser {
 public:
  static constexpr std::size_t kVisitorsMax = 64;
  static constexpr Duration kLifetime = 10s;
  static constexpr Rate kEchoes{4, 1s, 32};  // for each visitor
  static_assert(kEchoes.time_of(kEchoes.burst()) <= kLifetime, "waiting for a new place must not gain echoes");

  using Needs =
      quorumor::Needs<ReadsClock, ReadsRing, ReadsVerdicts, ReadsSilent, UsesSecretRng, UsesCounters, UsesOutputs>;

  // Must be the first user of `connections`, because a visitor's hello also asks for a probe, and the user that serves
  // probes would take it.
  Visits(const Needs& needs, Connections& connections) : s_(needs), connections_(connections) {
    connections.add_user(*this);
  }

  // True if this is an echo request with a live token. It is then answered or dropped, and counted.
  bool on_datagram(const Endpoint& from, Bytes datagram);

 private:
  struct Visit {
    NodeId visitor{};
    Digest token{};  // hashed, so that the time of a comparison reveals nothing
    Instant until;
    Gcra echoes;
  };

  bool serves(const Hello& hello) const override { return hello.visit; }
  bool admits(const Credential& peer, const Hello& hello) override;
  void on_open(Connection& connection, const Hello& hello) override;
  // The connection is inbound, and on_open closes it.
  void on_connected(Connection& /*connection*/) override {}
  void on_frame(Connection& /*connection*/, Bytes /*frame*/) override {}
  void on_drained(Connection& /*connection*/) override {}
  void on_closed(Connection& /*connection*/) override {}

  Needs s_;
  Connections& connections_;
  std::vector<Visit> visits_;  // at most kVisitorsMax
};

}  // namespace quorumor
