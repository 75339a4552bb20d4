// The answers of GET /v1/status and POST /v1/renew.
#include "base/duration_text.h"
#include "defense/quorum/committee.h"
#include "membership/table/precedence.h"
#include "node/api/expiry_watch.h"
#include "node/api/json/answers.h"
#include "node/api/json/objects.h"

namespace quorumor {
namespace {

using api::only_if;
using api::U64;

// Sets the counters in `out`. An array becomes an object.
boost::json::object counters_json(const auto& counters, boost::json::object out = {}) {
  for (const CounterValue& c : list_counters(counters)) {
    boost::json::value& field = out[c.name];
    // `word` names one value of an array, such as the reason "replayed" of the counter `dropped`.
    if (!c.word.empty() && field.is_null()) field.emplace_object();
    (c.word.empty() ? field : field.get_object()[c.word]) = api::to_json(U64(c.value));
  }
  return out;
}

api::Keyed<api::Count> counts_of(const Stats& stats) {
  api::Keyed<api::Count> out;
  for (std::size_t i = 1; i < stats.by_state.size(); ++i) {  // all but unknown
    const auto state = static_cast<MemberState>(i);
    // Alive members that this process has not met yet are listed separately, as unconfirmed.
    const bool is_alive = state == MemberState::alive;
    out.emplace_back(to_string(state), stats.by_state[i] - (is_alive ? stats.unconfirmed : 0));
    if (is_alive) out.emplace_back(kUnconfirmed, stats.unconfirmed);
  }
  out.emplace_back("lapsed", stats.lapsed);
  return out;
}

api::Observers observers_of(const QuorumView& quorum, std::uint32_t stated_beta_ppm) {
  const std::uint32_t beta_ppm = quorum.protection ? quorum.protection->beta_ppm : stated_beta_ppm;
  // `failure_of` is the probability that a draw fails if `beta_ppm` millionths of the `basis` members lie.
  const Committee committee{quorum.observers, quorum.threshold, quorum.tolerated};
  return {.n = quorum.basis,
          .m = quorum.observers,
          .k = quorum.threshold,
          .tolerated = quorum.tolerated,
          .quorum = quorum.quorum,
          .failure = failure_of(committee, quorum.basis, beta_ppm, DrawnBy::chance),
          .failure_on_path = failure_of(committee, quorum.basis, beta_ppm, DrawnBy::path_attacker),
          .capture_per_year = yearly_capture_of(committee, quorum.basis, beta_ppm)};
}

api::Deaths deaths_of(const Stats& stats) {
  const auto no = [](const char* reason, const std::string& message) {
    return api::Deaths{/*allowed=*/false, reason, message};
  };
  switch (stats.hindrance) {
    case Hindrance::not_joined: return no("not_joined", "it has not joined");
    case Hindrance::too_few_heard:
      return no("too_few_heard", "it has heard too few of about " + std::to_string(stats.census) +
                                     " members; join through more members, or run `quorumor keys rotate --dir "
                                     "KEYMASTERDIR` if the cluster shrank more than an hour ago");
    case Hindrance::table_full: return no("table_full", "it has no room for all members; raise members_max");
    case Hindrance::too_few_syncs:
      return no("too_few_syncs",
                "it has not compared its member list with enough members yet; if this lasts, "
                "see `quorumor reachability`");
    case Hindrance::none: break;
  }
  // Members that have failed accuse nobody, whatever their state.
  const auto live = [&](MemberState state) { return stats.by_state[static_cast<std::size_t>(state)]; };
  const std::size_t answering = live(MemberState::alive) + live(MemberState::suspect) - stats.failed_live;
  if (stats.quorum.quorum && answering >= stats.quorum.threshold) return {.allowed = true};
  return no("no_quorum", "too few members are alive for the " + std::to_string(stats.quorum.threshold) +
                             " accusers that a cluster of " + std::to_string(stats.quorum.basis) +
                             " needs; the quorum falls two minutes after leaves, and an hour after crashes");
}

api::Expiry expiry_of(WallTime not_after, WallTime now) {
  const std::chrono::seconds left{unix_seconds(not_after) - unix_seconds(now)};
  return {to_text_ms(not_after), to_string(expiry_stage(not_after, now)), floor<std::chrono::days>(left).count()};
}

api::Received<api::Seed> seed_of(const SeedStatus& seed) {
  const bool has_failed = !seed.failure.empty();
  return {{.address = seed.address,
           .member = only_if(!seed.member.empty(), seed.member),
           .self = seed.is_self,
           .pending = seed.pending,
           .failure = only_if(has_failed, seed.failure),
           .failed_at = only_if(has_failed, to_text_ms(seed.failed_at))}};
}

api::Network network_json(const NetworkView& network) {
  return {.hidden = network.is_hidden,
          .udp = network.has_udp,
          .observed = network.observed ? std::optional(network.observed->to_string()) : std::nullopt,
          .relays = network.relays,
          .relays_for = network.relays_for};
}

api::Tls tls_json(const StatusView& view) {
  const char* const offered = view.has_hybrid_tls ? "hybrid" : "classical";
  return {.key_exchange = has_all(view.stats.features, kPostQuantum) ? "post-quantum" : offered,
          .openssl = std::string(view.openssl),
          .classical_keys = view.classical_keys};
}

api::AddressConflict conflict_of(const AddressConflict& c) { return {c.silent, c.other, c.endpoint.to_string()}; }

}  // namespace

std::string status_json(const StatusView& view) {
  const Stats& stats = view.stats;
  api::Status out{
      .cluster = to_hex(view.cluster),
      .label = std::string(view.label),
      .id = to_hex(view.id),
      .name = view.name,
      .zone = view.zone,
      .tags = view.tags,
      .shared_secret = view.has_shared_secret,
      .epoch = U64(stats.epoch.value),
      .generation = U64(stats.generation.value),
      .incarnation = U64(stats.incarnation.value),
      .joined = stats.joined,
      .health = stats.health,
      .often_accused = stats.often_accused,
      .counts = counts_of(stats),
      .census = api::Census{stats.census, stats.knows_enough, stats.may_judge},
      .failed = {stats.failed, stats.failed_alive},
      .keymasters_alive = stats.keymasters,
      .rotation_problem = view.rotation_problem,
      .declares_deaths = deaths_of(stats),
      .holds_all_members = stats.holds_all,
      .view = stats.view,
      .observers = observers_of(stats.quorum, view.beta_ppm),
      // A Received<T> is written from its JSON source, so its struct stays empty.
      .counters = {{}, counters_json(stats.counters)},
      .protocol =
          api::Protocol{limits::kVersion, limits::kVersion, feature_names(stats.features), stats.old_protocol_members},
      .driver = {{}, counters_json(view.driver, api::to_object(api::Driver{.streams_open = view.open_streams}))},
      .disk = {.failing = view.disk.failing},
      .handlers = counters_json(view.handlers),
      .queued_rumors = stats.queued_rumors,
      .foreign_chains = stats.foreign_chains,
      .address_conflicts = api::list_of(stats.address_conflicts, conflict_of),
      .seeds = api::list_of(view.seeds, seed_of),
      .listening = api::list_of(view.listening, &Endpoint::to_string),
      .advertised = api::list_of(view.advertised, &Endpoint::to_string),
      .version = std::string(view.version),
      .pid = view.pid,
      .uptime_ms = api::to_ms(view.uptime),
      .credential = expiry_of(view.not_after, view.now),
      .serial = U64(stats.serial.value),
      .revocations = stats.revocations,
      .force_leaves = stats.force_leaves,
      .proofs = stats.proofs,
      .standby_authorities = api::list_of(view.standbys, [](const PublicKey& key) { return to_hex(key); }),
      .key_memory = {view.secret_memory.bytes, view.secret_memory.unlocked},
      .network = network_json(stats.network),
      .tls = tls_json(view)};
  out.lag = api::Lag{api::to_ms(stats.lag), api::to_ms(stats.recent_lag)};
  if (const auto& recent = view.recent_datagrams) {
    out.recent_datagrams = api::Datagrams{U64(recent->received), U64(recent->lost)};
  }
  if (const auto& last = view.disk.last) out.disk.last_failure = api::DiskFailure{to_text_ms(last->at), last->message};
  if (const auto& first = view.earliest_expiry) {
    out.earliest_expiry = api::MemberExpiry{first->name, expiry_of(first->not_after, view.now)};
  }
  if (!view.health_checks.empty()) out.health_checks = view.health_checks;
  if (const auto& clock = view.clock) {
    out.clock_warning = api::ClockWarning{to_text_ms(clock->at), api::to_ms(view.now - clock->at), clock->message};
  }
  boost::json::object whole = api::to_object(out);
  whole.insert(view.sections.begin(), view.sections.end());
  return boost::json::serialize(whole);
}

std::string credential_text(const Credential& credential, WallTime now) {
  return api::json_text(api::Renewed{U64(credential.serial.value), credential.zone, credential.roles,
                                     expiry_of(credential.not_after, now)});
}

}  // namespace quorumor
