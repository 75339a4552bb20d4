// What `doctor` concludes from its visits to the seeds. Pure, so that each finding can be tested.
//
// Blocked UDP, a small MTU and NAT do not fail the check, because the agent works around them.
#pragma once

#include "cli/agent/check_view.h"
#include "membership/streams/visitor.h"
#include "node/api/event_log.h"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumor {

struct SeedReport {
  enum class Stage : std::uint8_t {
    unresolved,  // `error` says why, as for the next two
    no_tcp,
    no_tls,
    tls,     // TLS works; the hello was not sent, because this node has no usable credential
    greeted  // `answer` is valid
  };
  std::string name;  // as configured
  Endpoint at;
  Stage stage = Stage::unresolved;
  std::string error;
  bool needs_hybrid = false;          // no_tls: the seed requires hybrid TLS
  bool is_hybrid = false;             // from `tls` on
  bool loses_large_segments = false;  // of TCP
  VisitAnswer answer;
  // The rest is set if the answer is a ticket.
  std::optional<Endpoint> socket;    // the UDP socket that sent the echoes; empty: none has the seed's IP version
  std::optional<Endpoint> observed;  // the source of the echoes, as the seed saw it; empty: no reply came
  std::size_t largest_echo = 0;      // bytes
  bool is_address_own = false;       // this machine has the address that the seed saw, by UDP or otherwise by TCP
};

// The subjects are "seed", and where they could be tested "udp" and "mtu".
std::vector<CheckResult> judge_seed(const SeedReport& report, const Subject& self);
// The key exchange with the seeds. `openssl` is this machine's version.
CheckResult judge_tls(std::span<const SeedReport> reports, bool has_hybrid, const std::string& openssl);
// Empty if no seed gave a ticket.
std::optional<CheckResult> judge_nat(std::span<const SeedReport> reports, std::span<const Endpoint> advertised);
// A warning if seeds see this node, but none at the host of an address that `advertise` sets.
std::optional<CheckResult> judge_advertise(std::span<const SeedReport> reports, std::span<const Endpoint> advertised);

}  // namespace quorumor
