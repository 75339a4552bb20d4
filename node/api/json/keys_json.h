// The cluster's keys in the admin API: epochs by number, which members hold them, which lag. Never a key.
#pragma once

#include "base/failure.h"
#include "node/core/core.h"
#include "services/keys/keys.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kLaggardsTold = 16;

struct KeysReport {
  KeysView view;
  Laggards laggards;                   // of the newest epoch; at most kLaggardsTold in each list
  std::vector<std::string> expired{};  // those laggards that get no key because their credential has expired
  std::function<std::string(const NodeId&)> name_of;  // empty: unknown
  WallTime now;
};
KeysReport keys_report(const NodeCore& core, WallTime now);
// {"epochs": [{"epoch", "commitment", "age_ms", "signed_at", "signer", "suite", "beta", "epsilon", "defense",
// "epoch_interval_min_ms", "state": "newest" | "live" | "retired" | "announced" (no key yet), "holders", "users"} ...],
// "alive", "keymaster", "retired_floor", "retirement": null or {"through", "signer", "newer_key", "acked", "needed"},
// "chain": 16 hexadecimal digits, "foreign_chains": [{"chain", "epoch", "shown_by": [names]} ...], "rotates_in_ms":
// null or the wait, "rotation_allowed_in_ms", "laggards": [names that state an older epoch], "unheard": [names that
// have stated no epoch to this node yet], "expired": [those of both whose credential has expired]}
std::string keys_json(const KeysReport& report);

// {} or any of {"suite": "aes-256-gcm", "beta": "0.1", "epsilon": "1e-4", "defense": true, "epoch_interval_min": "5s"}.
Fallible<RotateOptions> parse_rotate(std::string_view body);
std::string rotated_json(Epoch epoch);
// {"through": "4"}.
Fallible<Epoch> parse_retire(std::string_view body);
// {"chain": "0123456789abcdef"}.
Fallible<std::uint64_t> parse_adopt(std::string_view body);

}  // namespace quorumor
