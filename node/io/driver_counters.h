// The driver's counters, in addition to the core's: events caused by the operating system or by strangers. Counters
// only grow.
#pragma once

#include <cstdint>

namespace quorumor {

struct DriverCounters {
  std::uint64_t datagrams_lost = 0;    // the kernel dropped them: they came faster than this node read them
  std::uint64_t datagrams_unsent = 0;  // the kernel's queue was full, or there is no socket of that IP version
  std::uint64_t streams_accepted = 0;
  std::uint64_t streams_refused = 0;    // over a cap: closed before TLS
  std::uint64_t streams_displaced = 0;  // had not authenticated yet, and made room for a newcomer
  std::uint64_t streams_over_rate = 0;  // above the handshake rate limit: closed before TLS
  std::uint64_t streams_undialled = 0;  // not dialled: the limit of open streams was reached
  std::uint64_t accept_failures = 0;    // mostly for lack of file descriptors
  std::uint64_t write_failures = 0;     // failed file writes
  std::uint64_t events_refused = 0;     // kept from this node's application by its rules (event_rules.h)
};

struct HandlerCounters {
  std::uint64_t runs = 0;      // programs started
  std::uint64_t failures = 0;  // not started, or ended with another exit code than 0
  std::uint64_t timeouts = 0;  // of those, killed after their time limit
  std::uint64_t dropped = 0;   // events that found a handler's queue full, or whose handler ended before
};

}  // namespace quorumor
