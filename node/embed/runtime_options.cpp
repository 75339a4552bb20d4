#include "node/embed/runtime_options.h"

#include "base/names.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "node/embed/errors.h"
#include "node/embed/node_addresses.h"
#include "node/embed/node_settings.h"
#include "services/access/own_pool.h"
#include "services/coordinates/coordinates.h"
#include "services/events/inbox_commands.h"
#include "services/federation/foreign_pool.h"
#include "services/succession/order/root_text.h"
#include "services/succession/terms.h"

#include <algorithm>

namespace quorumor {
namespace {

// A program has no queue on disk. So its window is large: an event in it survives a pause that outlasts its TTL.
constexpr std::size_t kUntakenOfSenderMax = 16'384;

// `subject` begins the message for a wrong text.
std::optional<Digest> to_root(const std::string& text, const std::string& subject) {
  const auto fingerprint = parse_root_fingerprint(text);
  if (fingerprint || trim(text).empty()) return fingerprint;
  throw UsageError(subject + " must be " + kRootTextRule + "; " + kRootTextSource);
}

std::vector<ForeignPool> to_foreign_pools(const std::vector<AcceptedPool>& accepted) {
  if (accepted.size() > kForeignPoolsMax) {
    throw UsageError("NodeOptions::accepted_pools has more than " + std::to_string(kForeignPoolsMax) + " entries");
  }
  std::vector<ForeignPool> out;
  for (const AcceptedPool& pool : accepted) {
    const std::string entry = "NodeOptions::accepted_pools, '" + one_line(pool.name) + "': ";
    if (!is_valid_name(pool.name)) throw UsageError(entry + "the name must be 1 to 64 of a-z, 0-9, '.', '_' and '-'");
    const auto authority = array_from_hex<sizeof(PublicKey)>(pool.authority);
    if (!authority)
      throw UsageError(entry + "the authority must be 64 hex digits; `quorumor authority show` prints them");
    if (!is_valid_label(pool.label))
      throw UsageError(entry + "the label is invalid; `quorumor authority show` prints it");
    const ClusterId cluster = make_cluster_id(*authority, pool.label);
    const auto repeats = [&](const ForeignPool& other) { return other.name == pool.name || other.cluster == cluster; };
    if (std::ranges::any_of(out, repeats)) throw UsageError(entry + "this name or cluster is listed twice; remove one");
    // A quorum event from that pool needs more signers than `liars`.
    out.push_back({pool.name, *authority, cluster, pool.liars, to_root(pool.root, entry + "the root")});
  }
  return out;
}

}  // namespace

RuntimeOptions to_runtime_options(const NodeOptions& options) {
  RuntimeOptions out;
  out.front_end = FrontEnd::library;
  out.directory = options.directory;
  out.passphrase.file = options.passphrase_file;
  out.events = {options.quorum_events, options.refused_events};
  out.allow = to_allow_rules(options.allow);
  require(apply_addresses(options, out));
  out.bootstrap = options.bootstrap;
  if (options.voters && !options.views) throw UsageError("NodeOptions::voters needs NodeOptions::views");
  // These features matter only if this node bootstraps the cluster.
  out.parameters.features = (options.views ? kViews : 0) | (options.voters ? kVoters : 0);
  ForeignPools accepted = to_foreign_pools(options.accepted_pools);
  PoolNames names;
  for (const ForeignPool& pool : accepted) names.accepted.emplace(pool.name, pool.cluster);
  // Each service finds its option in this list by the option's type.
  out.service_options.emplace_back(std::move(accepted));
  out.service_options.emplace_back(std::move(names));
  out.service_options.emplace_back(PinnedRoot{to_root(options.root, "NodeOptions::root")});
  out.service_options.emplace_back(InboxOptions{.awaits_take = true, .items_of_sender_max = kUntakenOfSenderMax});
  out.tags = options.tags;
  switch (options.preset) {
    case NodeOptions::Preset::lan: out.config = Config::lan(); break;
    case NodeOptions::Preset::wan: out.config = Config::wan(); break;
    case NodeOptions::Preset::local: out.config = Config::local(); break;
  }
  Coordinates::kEnabled.write(out.config, options.coordinates ? 1 : 0);
  require(apply_settings(options.settings, out.config));
  require(apply_minimum(options.settings, out.minimum));
  return out;
}

}  // namespace quorumor
