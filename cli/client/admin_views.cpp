#include "cli/client/admin_views.h"

#include "cli/common/suggestions.h"
#include "cli/common/table.h"
#include "node/api/event_log.h"
#include "node/core/services.h"
#include "services/state/operations.h"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace quorumor {

namespace {

// "3 replayed, 1 forged": only what is not zero.
template <class Number>
std::string nonzero(const api::Keyed<Number>& counts) {
  std::string out;
  for (const auto& [name, count] : counts) {
    if (text(count) != "0") out += (out.empty() ? "" : ", ") + text(count) + " " + name;
  }
  return out;
}

// "1 in 25,000".
std::string odds(double probability) {
  std::string out = std::to_string(static_cast<std::uint64_t>(std::max(1 / probability, 1.0)));
  for (std::size_t at = out.size(); at > 3;) out.insert(at -= 3, ",");
  return "1 in " + out;
}

// Empty where chance cannot fail: everybody is watched by nearly all.
std::string failure_text(const api::Observers& observers) {
  const double drawn = observers.failure, on_path = observers.failure_on_path;
  if (drawn < 1e-15 && on_path < 1e-15) return {};
  std::string out = "; risk of a bad draw per epoch: " + (drawn < 1e-15 ? std::string("none") : odds(drawn));
  if (on_path > drawn) out += ", with an on-path attacker " + odds(on_path);
  return out;
}

// Empty where the quorum tolerates no liar.
std::string yearly_text(const api::Observers& observers) {
  if (observers.tolerated == 0 || observers.k == 1) return {};
  const double chance = observers.capture_per_year;
  return "; chance in a year that they hold some member's quorum: " +
         (chance < 1e-15 ? std::string("none") : odds(chance));
}

std::string observers_line(const api::Observers& observers) {
  if (observers.m == 0) return "none: this node is alone";
  const auto tolerated = observers.tolerated;
  std::string out = "the death quorum is " + text(observers.k) + " of " + text(observers.m) + ", which ";
  if (tolerated == 0 || observers.k == 1) {
    out += "is not safe against a lying member";
  } else {
    out += "tolerates " + text(tolerated) + (tolerated == 1 ? " lying member" : " lying members");
  }
  out += yearly_text(observers) + failure_text(observers);
  if (!observers.quorum) out += "; no death quorum now: too few members are alive";
  return out;
}

std::string credential_line(const api::Expiry& credential) {
  const auto days = credential.days_left;
  const std::string until = text(credential.not_after);
  if (days < 0) return "EXPIRED at " + until;
  return "valid until " + until + " (" + std::to_string(days) + (days == 1 ? " day" : " days") + " left)";
}

std::string traffic_line(const api::Traffic& c) {
  const std::string dropped = nonzero(c.dropped);
  return text(c.datagrams_in) + " datagrams (" + format_bytes(c.bytes_in.value()) + ") in, " + text(c.datagrams_out) +
         " datagrams (" + format_bytes(c.bytes_out.value()) + ") out" +
         (dropped.empty() ? ", nothing dropped" : ", dropped: " + dropped);
}

// Requires: a write has failed.
std::string disk_line(const api::Disk& disk) {
  return (disk.failing ? "FAILING, last at " : "writes again; failed last at ") + text(disk.last_failure->time) + ": " +
         text(disk.last_failure->message);
}

std::string protocol_line(const api::Protocol& protocol) {
  api::Texts chosen = protocol.features;
  for (const std::string& always_on : feature_names(kBaseFeatures)) std::erase(chosen, always_on);
  return text(protocol.max) + "; features switched on: " + (chosen.empty() ? "none" : text(chosen));
}

std::string tls_line(const api::Tls& tls) {
  const std::string library = " (OpenSSL " + text(tls.openssl) + ")";
  if (tls.key_exchange == "post-quantum") return "hybrid: X25519MLKEM768 is required" + library;
  if (tls.key_exchange == "hybrid") return "hybrid: X25519MLKEM768 with each peer that has it" + library;
  return "classical: X25519" + library + "; hybrid TLS needs OpenSSL 3.5";
}

// Empty for a node that is reached directly and relays for no member.
std::string network_line(const api::Network& network) {
  std::string out;
  const auto add = [&out](const std::string& part) { out += (out.empty() ? "" : "; ") + part; };
  if (network.hidden)
    add(network.relays.empty() ? "hidden, and has no relay" : "hidden, relayed by " + text(network.relays));
  if (network.observed) add("seen at " + text(network.observed));
  if (!network.udp) add("UDP is blocked, uses TCP");
  if (const std::size_t n = network.relays_for; n > 0) add("relay for " + text(n) + (n == 1 ? " member" : " members"));
  return out;
}

std::string members_line(const api::Keyed<api::Count>& counts, std::size_t failed) {
  const std::string out = nonzero(counts);
  return out.empty() ? "none" : failed == 0 ? out : out + "; " + std::to_string(failed) + " of them failed";
}

// What is wrong in the cluster, a line each; none in one that is well.
std::vector<std::pair<const char*, std::string>> warnings_of(const api::Status& s) {
  std::vector<std::pair<const char*, std::string>> out;
  for (const api::AddressConflict& c : s.address_conflicts) {
    out.emplace_back("warning", text(c.silent) + " does not answer at " + text(c.address) + ", which " + text(c.other) +
                                    " claims too");
  }
  if (s.joined && s.census && !s.census->knows_enough) {
    out.emplace_back("warning",
                     "possibly eclipsed: this node knows a small part of about " + text(s.census->members) +
                         " members" + (s.census->may_judge ? "" : ", and declares nobody dead") +
                         "; join by more members, or correct the number: `quorumor authority admit --renew " +
                         text(s.name) + " --members N --out FILE`, then `quorumor apply FILE`");
  }
  if (!s.holds_all_members.value_or(true)) {
    out.emplace_back("warning", "no room for all members: this node declares nobody dead; raise members_max");
  } else if (s.joined && s.declares_deaths && !s.declares_deaths->allowed) {
    out.emplace_back("warning", "this node cannot declare deaths: " + text(s.declares_deaths->message));
  }
  if (s.joined && s.keymasters_alive == 0U) out.emplace_back("warning", kNoKeymaster);
  if (s.rotation_problem) out.emplace_back("warning", text(s.rotation_problem));
  if (s.tls && s.tls->key_exchange == "post-quantum" && s.tls->classical_keys > 0) {
    out.emplace_back("warning",
                     "frames are not post-quantum yet, because an older cluster key is live; if this lasts, run "
                     "`quorumor keys rotate --dir KEYMASTERDIR` on a keymaster");
  }
  if (s.often_accused) {
    out.emplace_back("warning",
                     "this node often misses other members' probes; can they reach it at " + text(s.advertised) + "?");
  }
  if (s.lag && s.lag->recent_ms > 0) {
    out.emplace_back("overload", "lag " + text(s.lag->current_ms) + " ms, recently up to " + text(s.lag->recent_ms) +
                                     " ms; a long lag delays failure detection and failover");
  }
  if (s.shared_secret) {
    out.emplace_back(
        "note",
        "identities are free: anybody who knows the cluster's passphrase can add any number of members and rotate the "
        "key, so quorums do not protect against them; nodes contact all networks equally often");
  }
  if (s.foreign_chains > 0) {
    out.emplace_back("warning", "some members use another key chain than this node: `quorumor keys list` names them");
  }
  return out;
}

// The fields that services add to an event's line, as far as `events` shows them.
QUORUMOR_JSON_OBJECT(ServiceFields, (std::optional<api::UserEvent>, message), (std::optional<api::ChangedKeys>, state));

std::string payload_text(const api::UserEvent& event) {
  if (event.root) return "[" + format_bytes(event.size.value_or(0)) + ", root " + *event.root + "]";
  return (event.payload_encoding == "text" ? "" : "base64:") + text(event.payload);
}

}  // namespace

boost::json::value parse_or_null(std::string_view from) {
  boost::system::error_code ignored;
  return boost::json::parse(from, ignored);
}

std::string error_of(std::string_view from) {
  constexpr std::size_t kShown = 200;
  return printable(api::from_json<api::Error>(parse_or_null(from)).error.value_or(std::string(from.substr(0, kShown))));
}

// While a member is there, its past is nobody's concern.
std::string seed_line(const api::Seed& seed) {
  const std::string address = text(seed.address);
  if (seed.self) return address + ": this node itself";
  if (seed.member) return address + ": member " + text(seed.member);
  if (!seed.failure) return address + ": no answer yet";
  return address + ": failed at " + text(seed.failed_at) + ": " + text(seed.failure);
}

std::vector<std::pair<const StatusSection*, const boost::json::value*>> sections_of(
    const api::Received<api::Status>& status) {
  std::vector<std::pair<const StatusSection*, const boost::json::value*>> out;
  for (const ServiceInterface* offered : declared_interfaces()) {
    for (const StatusSection& section : offered->status) {
      const boost::json::value* const value = status.source.if_contains(section.key);
      if (value != nullptr && (value->is_object() || value->is_string())) out.emplace_back(&section, value);
    }
  }
  return out;
}

std::string status_text(const api::Received<api::Status>& s) {
  std::vector<std::pair<const char*, std::string>> lines = {
      {"node", text(s.name) + " (" + text(s.id) + ")"},
      {"zone", text(s.zone)},
      {"cluster", text(s.label) + " (" + text(s.cluster) + ")"},
      {"state", (s.joined ? "joined, epoch " + text(s.epoch) : std::string("not joined")) + ", health " +
                    text(s.health) + " (0 best, 7 worst)"},
      {"members", members_line(s.counts, s.failed.members)},
      {"observers", observers_line(s.observers)},
      {"listening", text(s.listening)},
      {"advertised", text(s.advertised)},
      {"generation", text(s.generation) + ", incarnation " + text(s.incarnation)},
      {"credential", credential_line(s.credential)},
      {"traffic", traffic_line(s.counters)},
      {"agent", "version " + text(s.version) + ", pid " + text(s.pid) + ", up " + format_age(s.uptime_ms)},
  };
  if (s.protocol) lines.push_back({"protocol", protocol_line(*s.protocol)});
  if (s.tls) lines.push_back({"tls", tls_line(*s.tls)});
  if (const auto line = s.network ? network_line(*s.network) : ""; !line.empty()) lines.push_back({"network", line});
  for (const auto& [section, value] : sections_of(s)) lines.emplace_back(section->title, section->line(*value));
  if (s.view > 0) {
    lines.push_back({"view", "probes and gossips to " + text(s.view) + " of the members (view_max)"});
  }
  if (const auto unlocked = s.key_memory.unlocked_bytes; unlocked > 0) {
    lines.push_back(
        {"key memory", format_bytes(unlocked) + " NOT locked, and may be swapped to disk; raise LimitMEMLOCK"});
  }
  for (const api::OwnCheck& check : s.health_checks.value_or(std::vector<api::OwnCheck>{})) {
    lines.emplace_back("check", check.name + " is " + check.status + "; last run: " + check.reason);
  }
  for (const api::Seed& seed : s.seeds) lines.push_back({"seed", seed_line(seed)});
  for (auto& warning : warnings_of(s)) lines.push_back(std::move(warning));
  if (s.disk.last_failure) lines.push_back({"disk", disk_line(s.disk)});
  std::string out;
  for (const auto& [key, value] : lines) out += padded(key, 12) + printable(complete_suggestions(value)) + "\n";
  return out;
}

EventView view_event(std::string_view line) {
  const boost::json::value value = parse_or_null(line);
  if (!value.is_object()) return {"", "the agent's event is not JSON", ""};
  if (api::from_json<api::Error>(value).error) return {"", error_of(line), ""};
  const auto event = api::from_json<api::EventLine>(value);
  std::string out = text(event.time) + "  #" + text(event.seq) + "  " + padded(text(event.event), 12);
  for (const NoticeType& notice : declared_notices()) {
    const boost::json::value* const field = value.get_object().if_contains(notice.name);
    if (notice.line == nullptr || field == nullptr || !field->is_object()) continue;
    return {text(event.event), "", printable(out + "  " + notice.line(*field))};
  }
  const auto of_services = api::from_json<ServiceFields>(value);
  for (const std::string& about : {text(event.member), text(event.endpoint)}) {
    if (about != "-") out += "  " + about;
  }
  if (const auto& user = of_services.message ? of_services.message : event.user_event) {
    out += "  " + text(user->name) + "  " + payload_text(*user);
    if (user->signers) out += "  agreed by";
    for (const std::string& name : user->signers.value_or(api::Texts{})) out += " " + name;
    const std::string route =
        route_text(user->origin_pool.value_or(""), user->gateway.value_or(""), user->zone.value_or(""));
    if (!route.empty()) out += " " + route;
  }
  if (of_services.state) out += "  " + changed_keys_text(*of_services.state);
  if (event.reason) out += "  (" + text(event.reason) + ")";
  if (event.cause && !event.cause->accusers.empty()) {
    out += "  accused by " + text(event.cause->accusers) + "; " + text(event.cause->needed) + " needed";
  }
  return {text(event.event), "", printable(out)};
}

}  // namespace quorumor
