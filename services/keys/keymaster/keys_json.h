// The JSON objects about the cluster's keys. They never contain a key.
#pragma once

#include "services/keys/keys.h"
#include "services/keys/protection/report.h"
#include "services/operations/fields.h"
#include "services/operations/interface.h"

#include <functional>

namespace quorumor {
namespace api {

// `state` is "newest", "live", "retired", or "announced" if this node has no key for it yet.
// `commitment` is the start of a hash of the key. `holders` counts the alive members that state this epoch or a newer
// one, and `users` the other members whose last frame used it. `suite` is the cipher. `defense` turns the death quorum
// on, and `path_attacker` sizes it for an on-path attacker.
QUORUMOR_JSON_OBJECT(KeyEpoch, (U64, epoch), (Text, commitment), (Text, state), (Text, signed_at), (Integer, age_ms),
                     (Text, signer), (Text, suite), (Text, beta), (Text, epsilon), (bool, defense),
                     (bool, path_attacker), (Integer, epoch_interval_min_ms), (Count, holders), (Count, users));
// An announced retirement that this node has not applied yet. It waits until it holds a newer key, and `needed` members
// have acked its probes under such a key.
QUORUMOR_JSON_OBJECT(Retirement, (U64, through), (Text, signer), (bool, newer_key), (Count, acked), (Count, needed));
// A chain of epochs under the same authority that does not meet this node's own.
QUORUMOR_JSON_OBJECT(ForeignChain, (Text, chain), (U64, epoch), (Texts, shown_by));
// Of the alive members and the suspect keymasters, `laggards` state an older epoch, `unheard` have stated none or a
// later one that this node lacks, and `expired` are those of both lists whose credential has expired.
// `excludes_revoked` is true if the newest key was made after every revocation that this node holds, so that no revoked
// member can have been given it.
QUORUMOR_JSON_OBJECT(Keys, (vector<KeyEpoch>, epochs), (Count, alive), (bool, keymaster), (U64, retired_floor),
                     (optional<Retirement>, retirement), (Text, chain), (vector<ForeignChain>, foreign_chains),
                     (optional<Integer>, rotates_in_ms), (Integer, rotation_allowed_in_ms), (Texts, laggards),
                     (Texts, unheard), (Texts, expired), (bool, excludes_revoked),
                     (Omittable<ProtectionReport>, protection));
QUORUMOR_JSON_OBJECT(Rotated, (bool, accepted), (U64, epoch));

}  // namespace api

inline constexpr std::size_t kLaggardsTold = 16;
struct KeysReport {
  KeysView view;
  Laggards laggards;                   // of the newest epoch; at most kLaggardsTold in each list
  std::vector<std::string> expired{};  // those laggards that get no key because their credential has expired
  std::function<std::string(const NodeId&)> name_of;  // empty: unknown
  WallTime now;
  std::optional<api::ProtectionReport> protection{};
  bool excludes_revoked = false;
};
// The result refers to `context`.
KeysReport keys_report(const RouteContext& context);
std::string keys_json(const KeysReport& report);

}  // namespace quorumor
