// The counters of the driver and of the agent's handlers: events caused by the operating system or by strangers. The
// tables work like the core's (membership/parts/results/counters.h); their metrics have the prefixes driver_ and
// handler_.
#pragma once

#include "node/core/counter_list.h"

namespace quorumor {

// clang-format off
#define QUORUMOR_DRIVER_COUNTERS(ONE) \
  ONE(datagrams_lost, "Datagrams dropped by the kernel because the receive buffer was full.") \
  ONE(datagrams_unsent, "Datagrams that the kernel refused to send.") \
  ONE(streams_accepted, "TCP connections accepted.") \
  ONE(streams_refused, "TCP connections closed at once, over a cap.") \
  ONE(streams_displaced, "TCP connections that had not authenticated and made room for another.") \
  ONE(streams_over_rate, "Streams closed by the TLS handshake rate limit.") \
  ONE(streams_undialled, "Streams not opened, over a cap.") \
  ONE(streams_stalled, "Dialled streams that ended after a silence. Further ones to that host use small segments.") \
  ONE(tls_key_updates, "Times that this node replaced the TLS keys of a stream after many records.") \
  ONE(accept_failures, "TCP connections that could not be accepted.") \
  ONE(write_failures, "Files that could not be written.") \
  ONE(events_refused, "Events blocked by this node's [events] rules.")

#define QUORUMOR_HANDLER_COUNTERS(ONE) \
  ONE(runs, "Programs that handlers have started.") \
  ONE(failures, "Programs that did not start, or ended with an error.") \
  ONE(timeouts, "Programs that were killed after their time limit.") \
  ONE(events_dropped, "Runs of handlers that were given up, or dropped before they started.")
// clang-format on

struct DriverCounters {
  QUORUMOR_DRIVER_COUNTERS(QUORUMOR_COUNTER_MEMBER)
};
struct HandlerCounters {
  QUORUMOR_HANDLER_COUNTERS(QUORUMOR_COUNTER_MEMBER)
};

inline CounterList list_counters(const DriverCounters& counters) {
  return {QUORUMOR_DRIVER_COUNTERS(QUORUMOR_COUNTER_VALUE)};
}
inline CounterList list_counters(const HandlerCounters& counters) {
  return {QUORUMOR_HANDLER_COUNTERS(QUORUMOR_COUNTER_VALUE)};
}

}  // namespace quorumor
