// The core's settings: a plain struct with units in types, presets, and a validation that returns the only type that
// the core accepts. No value is clamped silently and zero never means a default: a bad value is an error that names the
// key. Cluster-wide parameters (suite, beta, epsilon, defense) are not here: they travel in announcements.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "wire/limits.h"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace quorumor {

struct Config {
  Duration probe_interval = 1s;       // one member is probed per period
  Duration probe_timeout = 500ms;     // then a second ping, with an introduction; at most half a period. Used as is
                                      // while a member's round trips are unknown, and always the upper bound
  Duration probe_timeout_min = 50ms;  // the lower bound for timeouts from measured round trips (round_trips.h)
  unsigned indirect_probes = 3;       // relays asked when a ping is not answered; 0 asks none
  unsigned suspicion_mult = 4;        // window: mult * max(1, log10 n) * probe_interval
  unsigned retransmit_mult = 4;       // each rumor goes out mult * ceil(log10(n + 1)) times
  bool stream_probe = true;           // try TLS in parallel with the relays, for networks that block UDP
  Duration gossip_interval = 200ms;
  Duration gossip_interval_min = 20ms;        // with a backlog the tick shortens to this at least ...
  std::size_t gossip_bandwidth = 256 * 1024;  // ... while gossip sends less than this, in bytes per second
  unsigned gossip_fanout = 3;
  Duration sync_interval = 30s;    // minimum time between two syncs that this node starts with the same peer
  Duration sync_patience = 1s;     // digests must differ for this long (times a log scale of n) before a sync
  Duration rejoin_interval = 30s;  // how often this node dials seeds that are not members, and some lost members
  Duration stream_deadline = 5s;   // for a stream's peer to authenticate
  Duration sync_deadline = 30s;    // for a whole sync
  Duration rotate_interval = 24h;  // how often a keymaster rotates the cluster's key by itself; 0: never
  Duration leave_linger = 5s;      // maximum duration of a leave; 60 % of it is for handing over data
  Duration rank_after = 10min;     // a member dead, or unreachable and unheard, for this long neither ranks nor counts
  Duration reap_after = 72h;       // a member dead, or unreachable and unheard, for this long is forgotten
  Duration reap_left_after = 24h;  // the same for a member that has left
  std::size_t members_max = 10'000;
  std::size_t view_max = 0;      // the most members that are probed in turn and sent gossip; 0: all (partial_view.h)
  std::size_t streams_max = 64;  // at once, both directions; those that carry frames are extra (frame_streams.h)
  unsigned proving_pings = 50;   // per second, to endpoints not yet proven; after a rotation, as many more
  std::size_t relay_bandwidth = 1024 * 1024;  // bytes per second that this node carries for others; 0: it is no relay
  std::size_t relay_members = 1024;           // hidden members that may name this node as their relay
  std::map<std::string, std::int64_t, std::less<>> of_services;  // by name: the settings that were given

  friend bool operator==(const Config&, const Config&) = default;

  static constexpr std::size_t kViewLeast = 32;  // of view_max, unless that is 0

  static Config lan() { return {}; }
  static Config wan();
  static Config local();
};

struct ConfigError {
  std::string key;
  std::string message;   // what is wrong, and what is allowed
  std::string beside{};  // the other key, if two values contradict each other
};

class ValidatedConfig {
 public:
  // On error: the first problem of find_problems.
  static Result<ValidatedConfig, ConfigError> validate(const Config& config);
  // Every key that is out of range, then every pair of keys that contradict each other: at most one problem per key.
  static std::vector<ConfigError> find_problems(const Config& config);
  const Config* operator->() const noexcept { return &config_; }
  const Config& operator*() const noexcept { return config_; }

 private:
  explicit ValidatedConfig(const Config& config) : config_(config) {}
  Config config_;
};

}  // namespace quorumor
