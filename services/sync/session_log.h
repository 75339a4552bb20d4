// The last joins and syncs of this node, for operators: with which member, why, what each cost, what it found, and how
// it ended. Probes over TLS are not listed.
//
// Bound: kKept of those that this node began, and as many that peers began. So peers that sync all the time displace
// none of this node's own.
#pragma once

#include "base/endpoint.h"
#include "base/time.h"
#include "crypto/identity/credential.h"
#include "membership/parts/results/output.h"

#include <deque>
#include <optional>
#include <string>

namespace quorumor {

// Why there was a join or a sync.
enum class SyncCause : std::uint8_t {
  peer,     // the peer began it
  seed,     // to join, or to find another half of the cluster, by an address of `join` or a remembered one
  joined,   // this node has just joined, and must hear several members before it declares a death
  digests,  // other members' digests have differed for a while
  records,  // this node needs records that gossip does not bring, or the peer does
  lost,     // the member was dead or unreachable here: is it back?
  epochs,   // to compare epochs: who holds which chain
  command   // an operator's
};
const char* to_string(SyncCause cause) noexcept;  // "digests", "command", ...

struct SyncReport {
  StreamId stream = 0;  // of those that this node began, each has a greater one than those before
  SyncCause cause = SyncCause::peer;
  NodeId peer{};     // NodeId{} unless the peer has authenticated
  std::string name;  // likewise
  Endpoint endpoint;
  Instant began, ended;
  std::uint64_t bytes_in = 0, bytes_out = 0;  // inside TLS, after the peer has authenticated
  std::size_t told = 0;                       // members that this node told the peer of, beside the two themselves
  std::size_t learned = 0;                    // claims that were news here
  std::size_t rounds = 0;                     // the peer's turns
  bool succeeded = false;
  std::optional<Refusal> refusal;  // why it did not succeed, if either side has said so
  bool refused_here = false;       // this node said it
};

class SessionLog {
 public:
  static constexpr std::size_t kKept = 32;

  void add(SyncReport report);
  const std::deque<SyncReport>& all() const noexcept { return reports_; }  // in order of their ends

 private:
  std::deque<SyncReport> reports_;
};

}  // namespace quorumor
