#include "node/api/json/answers.h"
#include "node/api/json/features_json.h"
#include "node/api/json/requests.h"
#include "node/api/json/tags_json.h"

#include "defense/quorum/committee.h"
#include "membership/table/precedence.h"
#include "node/api/address.h"
#include "node/api/expiry_watch.h"
#include "node/api/json/counters_json.h"
#include "node/api/json/json_body.h"
#include "node/api/json/json_values.h"
#include "wire/frame.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <array>
#include <cstdio>

namespace quorumor {

namespace json = boost::json;

namespace {

constexpr std::array<const char*, kMessageKinds> kMessageNames = {"ping",      "ack",   "nack", "relay",
                                                                  "relayed",   "hint",  "want", "epoch_key_request",
                                                                  "epoch_key", "answer"};

json::string text(std::string_view from) { return json_text(from); }
json::string u64(std::uint64_t value) { return json_u64(value); }

json::array endpoints_json(const std::vector<Endpoint>& endpoints) {
  json::array out;
  for (const Endpoint& e : endpoints) out.push_back(text(e.to_string()));
  return out;
}

json::object driver_json(const DriverCounters& c, std::size_t open_streams) {
  json::object out;
  out["datagrams_lost"] = u64(c.datagrams_lost);
  out["datagrams_unsent"] = u64(c.datagrams_unsent);
  out["streams_open"] = open_streams;
  out["streams_accepted"] = u64(c.streams_accepted);
  out["streams_refused"] = u64(c.streams_refused);
  out["streams_displaced"] = u64(c.streams_displaced);
  out["streams_over_rate"] = u64(c.streams_over_rate);
  out["streams_undialled"] = u64(c.streams_undialled);
  out["accept_failures"] = u64(c.accept_failures);
  out["write_failures"] = u64(c.write_failures);
  out["events_refused"] = u64(c.events_refused);
  return out;
}

json::object handlers_json(const HandlerCounters& c) {
  json::object out;
  out["runs"] = u64(c.runs);
  out["failures"] = u64(c.failures);
  out["timeouts"] = u64(c.timeouts);
  out["events_dropped"] = u64(c.dropped);
  return out;
}

// `last_failure` only if there was one.
json::object disk_json(const DiskTrouble& disk) {
  json::object out;
  out["failing"] = disk.failing;
  if (!disk.last) return out;
  json::object last;
  last["time"] = text(rfc3339(disk.last->at));
  last["message"] = text(disk.last->message);
  out["last_failure"] = std::move(last);
  return out;
}

json::object states_json(const Stats& stats) {
  json::object out;
  for (std::size_t i = 1; i < stats.by_state.size(); ++i) {  // all but unknown
    const auto state = static_cast<MemberState>(i);
    const bool is_alive = state == MemberState::alive;
    out[to_string(state)] = stats.by_state[i] - (is_alive ? stats.unconfirmed : 0);
    if (is_alive) out[kUnconfirmed] = stats.unconfirmed;
  }
  out["lapsed"] = stats.lapsed;
  return out;
}

// How probable it is that an epoch's draw fails some member: by chance, and with an attacker on the path.
json::object observers_json(const QuorumView& quorum, std::uint32_t beta_ppm) {
  const Committee committee{quorum.observers, quorum.threshold, quorum.tolerated};
  json::object out;
  out["n"] = quorum.basis;
  out["m"] = quorum.observers;
  out["k"] = quorum.threshold;
  out["tolerated"] = quorum.tolerated;
  out["quorum"] = quorum.quorum;
  out["failure"] = failure_of(committee, quorum.basis, beta_ppm, DrawnBy::chance);
  out["failure_on_path"] = failure_of(committee, quorum.basis, beta_ppm, DrawnBy::path_attacker);
  return out;
}

// Whether this node can declare a member dead, and if not, why and what to do.
json::object deaths_json(const Stats& stats) {
  const auto no = [](const char* reason, const std::string& message) {
    return json::object{{"allowed", false}, {"reason", reason}, {"message", text(message)}};
  };
  switch (stats.hindrance) {
    case Hindrance::not_joined: return no("not_joined", "it has not joined");
    case Hindrance::too_few_heard:
      return no("too_few_heard", "it has heard too few of about " + std::to_string(stats.census) +
                                     " members; join through more members, or run `quorumor keys rotate` at a "
                                     "keymaster if the cluster shrank more than an hour ago");
    case Hindrance::table_full: return no("table_full", "it has no room for all members; raise members_max");
    case Hindrance::too_few_syncs:
      return no("too_few_syncs",
                "it has not compared its member list with enough members yet; if this lasts, "
                "see `quorumor reachability`");
    case Hindrance::none: break;
  }
  // Members that have failed accuse nobody, whatever their state.
  const auto live = [&](MemberState state) { return stats.by_state[static_cast<std::size_t>(state)]; };
  const std::size_t answering = live(MemberState::alive) + live(MemberState::suspect) - stats.failed_alive;
  if (stats.quorum.quorum && answering >= stats.quorum.threshold) {
    return {{"allowed", true}, {"reason", nullptr}, {"message", nullptr}};
  }
  return no("no_quorum", "too few members are alive for the " + std::to_string(stats.quorum.threshold) +
                             " accusers that a cluster of " + std::to_string(stats.quorum.basis) +
                             " needs; the quorum falls two minutes after leaves, and an hour after crashes");
}

json::object credential_json(WallTime not_after, WallTime now) {
  const std::int64_t left = unix_seconds(not_after) - unix_seconds(now);
  constexpr std::int64_t kDay = 86'400;
  json::object out;
  out["not_after"] = text(rfc3339(not_after));
  out["warning"] = to_string(expiry_stage(not_after, now));
  out["days_left"] = left >= 0 ? left / kDay : -((kDay - 1 - left) / kDay);  // whole days, rounded down
  return out;
}

}  // namespace

std::string rfc3339(WallTime time) {
  using std::chrono::floor;
  const std::chrono::sys_time<std::chrono::milliseconds> at{time.time_since_epoch()};
  const auto date_part = floor<std::chrono::days>(at);
  const std::chrono::year_month_day date{date_part};
  const std::chrono::hh_mm_ss<std::chrono::milliseconds> clock{at - date_part};
  char out[48];
  std::snprintf(out, sizeof out, "%04d-%02u-%02uT%02d:%02d:%02d.%03dZ", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()),
                static_cast<int>(clock.seconds().count()), static_cast<int>(clock.subseconds().count()));
  return out;
}

const char* message_name(std::size_t kind) noexcept { return kMessageNames[kind]; }

std::string error_json(std::string_view message) {
  json::object out;
  out["error"] = text(message);
  return json::serialize(out);
}

namespace {

json::array roles_json(Bytes content) {
  const auto credential = decode_credential(content);
  return credential ? json::array(credential.value().roles.begin(), credential.value().roles.end()) : json::array{};
}

}  // namespace

void MembersJson::add(const MemberView& member) {
  if (member.state == MemberState::unknown) return;
  json::object out;
  out["id"] = text(to_hex(member.id));
  out["name"] = text(member.name);
  out["state"] = state_name(member.state, member.met);
  out["generation"] = u64(member.at.generation.value);
  out["incarnation"] = u64(member.at.incarnation.value);
  out["endpoints"] = member.endpoints == nullptr ? json::array{} : endpoints_json(*member.endpoints);
  out["zone"] = text(member.zone);
  out["roles"] = roles_json(member.credential);
  out["tags"] = tags_json(decode_tags(member.metadata));
  out["self"] = member.self;
  out["lapsed"] = member.lapsed;
  out["failed"] = member.failed;
  out["since_ms"] = to_ms(now_ - member.since);
  out["answers"] = member.self ? json::value(nullptr) : json::value(to_string(member.answers));
  out["heard_ms"] = member.heard ? json::value(to_ms(*member.heard)) : json::value(nullptr);
  out["phi"] = json_hundredths(member.phi);
  out["round_trip_us"] = member.round_trip ? json::value(to_us(*member.round_trip)) : json::value(nullptr);
  add_version(out, member);
  if (out_.size() > 1) out_ += ',';
  out_ += json::serialize(out);
}

std::string MembersJson::finish() && {
  out_ += ']';
  return std::move(out_);
}

namespace {

json::array seeds_json(const std::vector<SeedStatus>& seeds) {
  json::array out;
  for (const SeedStatus& seed : seeds) {
    const bool failed = !seed.failure.empty();
    json::object one;
    one["address"] = text(seed.address);
    one["member"] = seed.member.empty() ? json::value(nullptr) : json::value(text(seed.member));
    one["self"] = seed.is_self;
    one["pending"] = seed.pending;
    one["failure"] = failed ? json::value(text(seed.failure)) : json::value(nullptr);
    one["failed_at"] = failed ? json::value(text(rfc3339(seed.failed_at))) : json::value(nullptr);
    out.push_back(std::move(one));
  }
  return out;
}

}  // namespace

std::string status_json(const StatusView& view) {
  const Stats& stats = view.stats;
  json::object out;
  out["cluster"] = text(to_hex(view.cluster));
  out["label"] = text(view.label);
  out["id"] = text(to_hex(view.id));
  out["name"] = text(view.name);
  out["zone"] = text(view.zone);
  out["tags"] = tags_json(view.tags);
  out["shared_secret"] = view.has_shared_secret;
  out["epoch"] = u64(stats.epoch.value);
  out["generation"] = u64(stats.generation.value);
  out["incarnation"] = u64(stats.incarnation.value);
  out["joined"] = stats.joined;
  out["health"] = stats.health;
  out["often_accused"] = stats.often_accused;
  out["counts"] = states_json(stats);
  out["census"] =
      json::object{{"members", stats.census}, {"knows_enough", stats.knows_enough}, {"may_judge", stats.may_judge}};
  out["failed"] = json::object{{"members", stats.failed}, {"alive", stats.failed_alive}};
  out["keymasters_alive"] = stats.keymasters;
  out["rotation_problem"] = view.rotation_problem ? json::value(text(*view.rotation_problem)) : json::value(nullptr);
  out["declares_deaths"] = deaths_json(stats);
  out["holds_all_members"] = stats.holds_all;
  out["view"] = stats.view;
  out["observers"] = observers_json(stats.quorum, view.beta_ppm);
  out["counters"] = counters_json(stats.counters);
  add_protocol(out, stats);
  out["driver"] = driver_json(view.driver, view.open_streams);
  out["disk"] = disk_json(view.disk);
  out["handlers"] = handlers_json(view.handlers);
  out["clock_warning"] = nullptr;
  if (view.clock) {
    out["clock_warning"] = json::object{{"time", text(rfc3339(view.clock->at))},
                                        {"age_ms", to_ms(view.now - view.clock->at)},
                                        {"message", text(view.clock->message)}};
  }
  out["queued_rumors"] = stats.queued_rumors;
  out["foreign_chains"] = stats.foreign_chains;
  json::array conflicts;
  for (const AddressConflict& c : stats.address_conflicts) {
    conflicts.push_back(
        {{"silent", text(c.silent)}, {"other", text(c.other)}, {"address", text(c.endpoint.to_string())}});
  }
  out["address_conflicts"] = std::move(conflicts);
  out["seeds"] = seeds_json(view.seeds);
  out["listening"] = endpoints_json(view.listening);
  out["advertised"] = endpoints_json(view.advertised);
  out["version"] = text(view.version);
  out["pid"] = view.pid;
  out["uptime_ms"] = to_ms(view.uptime);
  out["credential"] = credential_json(view.not_after, view.now);
  out["serial"] = u64(stats.serial.value);
  out["revocations"] = stats.revocations;
  out["force_leaves"] = stats.force_leaves;
  out["proofs"] = stats.proofs;
  json::array standbys;
  for (const PublicKey& key : view.standbys) standbys.push_back(text(to_hex(key)));
  out["standby_authorities"] = std::move(standbys);
  json::object memory;
  memory["bytes"] = view.secret_memory.bytes;
  memory["unlocked_bytes"] = view.secret_memory.unlocked;
  out["key_memory"] = std::move(memory);
  return json::serialize(out);
}

std::string credential_text(const Credential& credential, WallTime now) {
  json::object out;
  out["serial"] = u64(credential.serial.value);
  out["zone"] = text(credential.zone);
  out["roles"] = json::array(credential.roles.begin(), credential.roles.end());
  out["credential"] = credential_json(credential.not_after, now);
  return json::serialize(out);
}

Fallible<std::vector<std::string>> parse_join(std::string_view body) {
  BOOST_OUTCOME_TRY(const json::object object, parse_object(body));
  for (const auto& entry : object) {
    if (entry.key() != "endpoints") return misuse("unknown key in the body; only \"endpoints\" is known");
  }
  const json::value* list = object.if_contains("endpoints");
  if (list == nullptr || !list->is_array()) return misuse("\"endpoints\" must be an array of \"HOST:PORT\"");
  const json::array& items = list->get_array();
  if (items.empty() || items.size() > kJoinEndpointsMax) {
    return misuse("\"endpoints\" must hold 1 to " + std::to_string(kJoinEndpointsMax) + " addresses");
  }
  std::vector<std::string> out;
  for (const json::value& item : items) {
    if (!item.is_string()) return misuse("\"endpoints\" must be an array of \"HOST:PORT\"");
    const json::string& given = item.get_string();
    BOOST_OUTCOME_TRY(auto address, complete_address(std::string(given.data(), given.size()), "endpoint"));
    out.push_back(std::move(address));
  }
  return out;
}

Fallible<void> parse_empty(std::string_view body) {
  if (body.empty()) return success();
  BOOST_OUTCOME_TRY(const json::object object, parse_object(body));
  if (!object.empty()) return misuse("this request takes no body");
  return success();
}

}  // namespace quorumor
