// Builds the admin API's answers (objects.h) from the node's own types.
#pragma once

#include "crypto/identity/credential.h"
#include "crypto/primitives/secret_memory.h"
#include "membership/parts/results/stats.h"
#include "node/api/json/objects.h"
#include "node/api/log_ring.h"
#include "node/core/core.h"
#include "node/core/explanation.h"
#include "node/io/driver_counters.h"
#include "node/io/runtime/disk_trouble.h"
#include "node/io/runtime/event_name.h"
#include "node/io/runtime/recent_datagrams.h"
#include "services/renewal/commands.h"
#include "services/state/check_results.h"
#include "wire/tags.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

std::string error_json(std::string_view message);

// An address that this node was told to join through.
struct SeedStatus {
  std::string address;  // HOST:PORT as given
  std::string member;   // the live member at this address; empty: none known
  std::string failure;  // the last failure; empty: none yet
  WallTime failed_at;
  bool is_self = false;     // that member is this node; names do not tell, because members may share one
  std::size_t pending = 0;  // the addresses behind this one at which no member is known, and no dial has failed
};

// A clock that is wrong at present, this machine's or another's.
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
  std::optional<DatagramCounts> recent_datagrams;
  DiskTrouble disk;
  std::size_t open_streams = 0;
  std::vector<Endpoint> listening;
  std::vector<Endpoint> advertised;
  std::string_view version;
  int pid = 0;
  Duration uptime{};
  WallTime now;
  WallTime not_after;
  std::optional<EarliestExpiry> earliest_expiry;  // the member whose credential ends first
  // The fraction of liars that the newest epoch tolerates, in parts per million.
  std::uint32_t beta_ppm = 0;
  bool retirement_pending = false;  // an announced retirement has not taken effect here yet
  std::vector<PublicKey> standbys;  // endorsed authority keys
  SecretMemory secret_memory;       // the memory that holds keys
  bool has_hybrid_tls = false;
  std::string_view openssl;        // its version
  std::size_t classical_keys = 0;  // of live epochs
  std::vector<SeedStatus> seeds;
  HandlerCounters handlers;
  std::vector<api::OwnCheck> health_checks;
  std::optional<ClockWarning> clock;
  boost::json::object sections;  // of services (StatusSection)
};
std::string status_json(const StatusView& view);

// The answer to a renewal.
std::string credential_text(const Credential& credential, WallTime now);

// The array of members. Members are built and written one at a time, so ten thousand members need memory only for their
// text.
class MembersJson {
 public:
  explicit MembersJson(Instant now) : now_(now) {}
  // Skips members in state `unknown`, of which only a signed name is known. `roles`: those of its Principal.
  void add(const MemberView& member, const api::Texts& roles = {}, bool is_usable = false,
           const CheckResults& checks = {});
  std::string finish() &&;

 private:
  Instant now_;
  std::string out_ = "[";
};

// Each member's use of this node's rate limits (membership/parts/limits/budgets.h), most refusals first.
class PeersJson {
 public:
  void add(const PeerView& peer);
  std::string finish() &&;

 private:
  api::Peers all_;
};

// `at`: the wall clock at explanation.at.
std::string why_json(const Explanation& explanation, WallTime at);
// The certificate's reader checks it with the authority's key.
std::string audit_json(const Explanation& explanation, WallTime at, const PublicKey& authority, Bytes certificate);
// One line that suggests the most similar existing name.
std::string no_such_member(std::string_view name, const std::vector<std::string>& names);

}  // namespace quorumor
