// The admin API's JSON documents. u64 values are JSON strings: a generation exceeds 2^53, and jq would round it.
#pragma once

#include "base/failure.h"
#include "crypto/identity/credential.h"
#include "crypto/primitives/secret_memory.h"
#include "membership/parts/stats.h"
#include "node/io/driver_counters.h"
#include "node/io/runtime/disk_trouble.h"
#include "node/io/runtime/event_name.h"
#include "wire/tags.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// "2026-01-31T23:59:59.042Z". Requires: 1970 to 9999.
std::string rfc3339(WallTime time);

const char* message_name(std::size_t kind) noexcept;  // "ping", ...; requires: less than kMessageKinds

// {"error": "..."}
std::string error_json(std::string_view message);

// The array of members. Members are built and written one at a time, so ten thousand members need memory only for their
// text.
class MembersJson {
 public:
  explicit MembersJson(Instant now) : now_(now) {}
  // Skips members in state `unknown`, of which only a signed name is known.
  void add(const MemberView& member);
  std::string finish() &&;

 private:
  Instant now_;
  std::string out_ = "[";
};

// An address that this node was told to join through.
struct SeedStatus {
  std::string address;  // HOST:PORT as given
  std::string member;   // the live member at this address; empty: none known
  std::string failure;  // the last failure; empty: none yet
  WallTime failed_at;
  bool is_self = false;     // that member is this node; names do not tell, because members may share one
  std::size_t pending = 0;  // the addresses behind this one at which no member is known, and no dial has failed
};

// The last time that a clock was found wrong, this machine's or another's.
struct ClockWarning {
  std::string message;
  WallTime at;
};

struct StatusView {
  ClusterId cluster{};
  std::string_view label;
  NodeId id{};
  std::string name;
  std::string zone;
  Tags tags;
  bool has_shared_secret = false;               // its nodes admit themselves by a passphrase
  std::optional<std::string> rotation_problem;  // why this keymaster cannot rotate, and the command that fixes it
  Stats stats;
  DriverCounters driver;
  DiskTrouble disk;
  std::size_t open_streams = 0;
  std::vector<Endpoint> listening;
  std::vector<Endpoint> advertised;
  std::string_view version;
  int pid = 0;
  Duration uptime{};
  WallTime now;
  WallTime not_after;
  std::uint32_t beta_ppm = 0;  // of the newest epoch
  bool retirement_pending = false;
  std::vector<PublicKey> standbys;  // endorsed authority keys
  SecretMemory secret_memory;
  std::vector<SeedStatus> seeds;
  HandlerCounters handlers;
  std::optional<ClockWarning> clock;
};
std::string status_json(const StatusView& view);

// {"serial", "roles", "zone", "credential": as in the status}: the answer to a renewal.
std::string credential_text(const Credential& credential, WallTime now);

// {"endpoints": ["HOST:PORT", ...]}: 1 to kJoinEndpointsMax, nothing else. Ports may be left out.
inline constexpr std::size_t kJoinEndpointsMax = 16;
Fallible<std::vector<std::string>> parse_join(std::string_view body);
// Accepts an empty body or {}.
Fallible<void> parse_empty(std::string_view body);

}  // namespace quorumor
