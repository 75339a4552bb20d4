// The answers about the cluster's keys: epochs by number, which members hold them, which lag. Never a key.
#include "services/keys/keymaster/keys_json.h"

#include "base/duration_text.h"
#include "membership/parts/results/stats.h"
#include "services/keys/cluster_options.h"
#include "services/keys/key_service.h"
#include "services/keys/keymaster/commands.h"
#include "services/keys/protection/protection_watch.h"
#include "services/operations/described.h"

#include <algorithm>

namespace quorumor {
namespace {

ByteArray<8> le_bytes(std::uint64_t value) {
  ByteArray<8> out;
  store_le<std::uint64_t>(out.data(), value);
  return out;
}

const char* state_of(const EpochView& e) {
  if (e.is_retired) return "retired";
  if (!e.has_key) return "announced";
  return e.is_newest ? "newest" : "live";
}

api::KeyEpoch epoch_of(const EpochView& e, const KeysReport& report) {
  return {.epoch = api::U64(e.epoch.value),
          .commitment = to_hex(le_bytes(e.commitment)),
          .state = state_of(e),
          .signed_at = to_text_ms(e.signed_at),
          .age_ms = std::max<std::int64_t>(unix_millis(report.now) - unix_millis(e.signed_at), 0),
          .signer = report.name_of(e.signer),
          .suite = suite_text(e.parameters.suite),
          .beta = beta_text(e.parameters.beta_ppm),
          .epsilon = "1e-" + std::to_string(e.parameters.epsilon_exponent),
          .defense = e.parameters.defense,
          .path_attacker = e.parameters.path_attacker,
          .epoch_interval_min_ms = std::int64_t{e.parameters.min_interval_s} * 1000,
          .holders = e.holders,
          .users = e.users};
}

// A member takes an epoch only when it holds the revocations that the epoch's chain names.
bool excludes_revoked(const Keyring& ring, const Verdicts& verdicts) {
  return ring.newest_with_key() != nullptr && verdicts.unannounced(1).empty() &&
         revocations_off_chain(ring, verdicts).empty();
}

}  // namespace

KeysReport keys_report(const RouteContext& context) {
  KeysReport out;
  out.view = ReadKeys::read(context.services());
  for (const EpochView& e : out.view.epochs) {
    if (e.is_newest) out.laggards = ReadLaggards{e.epoch, kLaggardsTold}.read(context.services());
  }
  out.name_of = [&context](const NodeId& id) {
    std::string name;
    context.for_each_member([&](const MemberView& m) {
      if (m.id == id) name = m.name;
    });
    return name;
  };
  out.now = context.wall_now();
  out.protection = context.services().get<ProtectionWatch>().report();
  const KeyService::Needs& state = context.services().get<KeyService>().state();
  out.excludes_revoked = excludes_revoked(state.ring, state.verdicts);
  const auto holds = [](const std::vector<std::string>& names, std::string_view name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  };
  context.for_each_member([&](const MemberView& m) {
    const bool lags = holds(out.laggards.lacking, m.name) || holds(out.laggards.unheard, m.name);
    if (lags && out.now > m.not_after + kClockTolerance) out.expired.emplace_back(m.name);
  });
  return out;
}

std::string keys_json(const KeysReport& report) {
  const KeysView& view = report.view;
  api::Keys out{.alive = view.alive,
                .keymaster = view.keymaster,
                .retired_floor = api::U64(view.retired_floor.value),
                .chain = chain_text(view.chain),
                .rotates_in_ms = api::to_ms(view.rotates_in),
                .rotation_allowed_in_ms = api::to_ms(view.rotation_allowed_in),
                .laggards = report.laggards.lacking,
                .unheard = report.laggards.unheard,
                .expired = report.expired,
                .excludes_revoked = report.excludes_revoked};
  if (report.protection) out.protection = *report.protection;
  for (const EpochView& e : view.epochs) out.epochs.push_back(epoch_of(e, report));
  if (const auto& r = view.retirement) {
    out.retirement =
        api::Retirement{api::U64(r->through.value), report.name_of(r->signer), r->newer_key, r->acked, r->needed};
  }
  for (const ForeignChainView& c : view.foreign) {
    out.foreign_chains.push_back(
        {chain_text(c.name), api::U64(c.epoch.value), api::list_of(c.shown_by, report.name_of)});
  }
  return api::json_text(out);
}

}  // namespace quorumor
