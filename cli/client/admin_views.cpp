#include "cli/client/admin_views.h"

#include "cli/client/json_fields.h"
#include "cli/common/table.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace quorumor {

namespace json = boost::json;

namespace {

// "3 replayed, 1 forged": only what is not zero.
std::string nonzero(const json::object& counts) {
  std::string out;
  for (const auto& entry : counts) {
    const std::string count = text_of(entry.value());
    if (count == "0") continue;
    out += (out.empty() ? "" : ", ") + count + " " + std::string(entry.key().data(), entry.key().size());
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
std::string failure_text(const json::object& observers) {
  const auto probability = [&](const char* key) {
    const json::value* value = observers.if_contains(key);
    return value != nullptr && value->is_number() ? value->to_number<double>() : 0.0;
  };
  const double drawn = probability("failure"), on_path = probability("failure_on_path");
  if (drawn < 1e-15 && on_path < 1e-15) return {};
  std::string out = "; chance fails some member in " + (drawn < 1e-15 ? std::string("no") : odds(drawn)) + " epochs";
  if (on_path > drawn) out += ", with an attacker on the path in " + odds(on_path);
  return out;
}

std::string observers_line(const json::object& observers) {
  const auto tolerated = number(observers, "tolerated");
  const auto threshold = number(observers, "k");
  std::string out = tolerated > 0
                        ? "tolerates " + std::to_string(tolerated) + " lying " + (tolerated == 1 ? "member" : "members")
                        : std::string("no liar is tolerated");
  out += ": " + text(observers, "k") + " of " + text(observers, "m") + " observers must agree";
  if (threshold == 1) out = "no liar is tolerated: one accuser is enough";
  out += failure_text(observers);
  if (!is_true(observers, "quorum")) out += "; no quorum: nobody can be declared dead now";
  return out;
}

std::string credential_line(const json::object& credential) {
  const auto days = number(credential, "days_left");
  const std::string until = text(credential, "not_after");
  if (days < 0) return "EXPIRED at " + until;
  return "valid until " + until + " (" + std::to_string(days) + (days == 1 ? " day" : " days") + " left)";
}

std::string traffic_line(const json::object& counters) {
  const auto half = [&](const std::string& way) {
    return text(counters, "datagrams_" + way) + " datagrams (" +
           format_bytes(number<std::uint64_t>(counters, "bytes_" + way)) + ") " + way;
  };
  const std::string dropped = nonzero(inner(counters, "dropped"));
  return half("in") + ", " + half("out") + (dropped.empty() ? ", nothing dropped" : ", dropped: " + dropped);
}

// Empty while there is nothing to tell.
std::string disk_line(const json::object& disk) {
  const json::object& last = inner(disk, "last_failure");
  if (last.empty()) return {};
  return (is_true(disk, "failing") ? "FAILING, last at " : "writes again; failed last at ") + text(last, "time") +
         ": " + text(last, "message");
}

std::string protocol_line(const json::object& protocol) {
  const bool has_features = !inner_array(protocol, "features").empty();
  const std::string out = text(protocol, "min") + " to " + text(protocol, "max") +
                          "; features switched on: " + (has_features ? list(protocol, "features") : "none");
  if (number(protocol, "members_protocol_1") == 0) return out;
  return out + "; members that speak only 1: " + text(protocol, "members_protocol_1");
}

std::string members_line(const json::object& counts, std::int64_t failed) {
  const std::string out = nonzero(counts);
  return out.empty() ? "none" : failed == 0 ? out : out + "; " + std::to_string(failed) + " of them failed";
}

}  // namespace

Fallible<json::object> parse_status(std::string_view from) {
  BOOST_OUTCOME_TRY(const json::value value, parse_json(from));
  if (!value.is_object()) return fail("the agent's answer is not a status");
  return value.get_object();
}

std::string error_of(std::string_view from) {
  constexpr std::size_t kShown = 200;
  const auto value = parse_json(from);
  if (value && value.value().is_object()) {
    const json::value* error = value.value().get_object().if_contains("error");
    if (error != nullptr && error->is_string()) return printable(text_of(*error));
  }
  return printable(std::string(from.substr(0, kShown)));
}

namespace {

// What is wrong in the cluster, a line each; none in one that is well.
std::vector<std::pair<const char*, std::string>> warnings_of(const json::object& s) {
  std::vector<std::pair<const char*, std::string>> out;
  for (const json::value& value : inner_array(s, "address_conflicts")) {
    if (!value.is_object()) continue;
    const json::object& c = value.get_object();
    out.emplace_back("warning", text(c, "silent") + " does not answer at " + text(c, "address") + ", which " +
                                    text(c, "other") + " claims too");
  }
  const json::object& census = inner(s, "census");
  if (is_true(s, "joined") && !census.empty() && !is_true(census, "knows_enough")) {
    out.emplace_back("warning",
                     "possibly eclipsed: this node knows a small part of about " + text(census, "members") +
                         " members" + (is_true(census, "may_judge") ? "" : ", and declares nobody dead") +
                         "; join by more members, or correct the number: `quorumor authority admit --renew " +
                         text(s, "name") + " --members N --authority DIR --out FILE`, then `quorumor node renew`");
  }
  const json::object& deaths = inner(s, "declares_deaths");
  if (s.contains("holds_all_members") && !is_true(s, "holds_all_members")) {
    out.emplace_back("warning", "no room for all members: this node declares nobody dead; raise members_max");
  } else if (is_true(s, "joined") && !deaths.empty() && !is_true(deaths, "allowed")) {
    out.emplace_back("warning", "this node cannot declare deaths: " + text(deaths, "message"));
  }
  if (is_true(s, "joined") && text(s, "keymasters_alive") == "0") out.emplace_back("warning", kNoKeymaster);
  if (const auto* problem = s.if_contains("rotation_problem"); problem != nullptr && problem->is_string()) {
    out.emplace_back("warning", text(s, "rotation_problem"));
  }
  if (is_true(s, "often_accused")) {
    out.emplace_back("warning", "others find this node silent again and again: can they reach it at " +
                                    list(s, "advertised") + "?");
  }
  if (is_true(s, "shared_secret")) {
    out.emplace_back(
        "note",
        "identities are free: anybody who knows the cluster's passphrase can add any number of members, and "
        "choose epochs and their census, so quorums do not protect against them; nodes choose whom to "
        "contact by network");
  }
  if (number(s, "foreign_chains") > 0) {
    out.emplace_back("warning", "members hold keys that do not meet this node's: `quorumor keys list` names them");
  }
  return out;
}

}  // namespace

// While a member is there, its past is nobody's concern.
std::string seed_line(const json::object& seed) {
  const std::string address = text(seed, "address");
  if (is_true(seed, "self")) return address + ": this node itself";
  if (text(seed, "member") != "-") return address + ": member " + text(seed, "member");
  if (text(seed, "failure") == "-") return address + ": no answer yet";
  return address + ": failed at " + text(seed, "failed_at") + ": " + text(seed, "failure");
}

std::string status_text(const json::object& s) {
  std::vector<std::pair<const char*, std::string>> lines = {
      {"node", text(s, "name") + " (" + text(s, "id") + ")"},
      {"zone", text(s, "zone")},
      {"cluster", text(s, "label") + " (" + text(s, "cluster") + ")"},
      {"state", (is_true(s, "joined") ? "joined, epoch " + text(s, "epoch") : std::string("not joined")) + ", health " +
                    text(s, "health") + " (0 best, 7 worst)"},
      {"members", members_line(inner(s, "counts"), number(inner(s, "failed"), "members"))},
      {"observers", observers_line(inner(s, "observers"))},
      {"listening", list(s, "listening")},
      {"advertised", list(s, "advertised")},
      {"generation", text(s, "generation") + ", incarnation " + text(s, "incarnation")},
      {"credential", credential_line(inner(s, "credential"))},
      {"traffic", traffic_line(inner(s, "counters"))},
      {"agent",
       "version " + text(s, "version") + ", pid " + text(s, "pid") + ", up " + format_age(number(s, "uptime_ms"))},
  };
  if (s.contains("protocol")) lines.push_back({"protocol", protocol_line(inner(s, "protocol"))});
  if (number(s, "view") > 0) {
    lines.push_back({"view", "probes in turn, and gossips to, " + text(s, "view") + " of the members (view_max)"});
  }
  if (const auto unlocked = number<std::uint64_t>(inner(s, "key_memory"), "unlocked_bytes"); unlocked > 0) {
    lines.push_back({"key memory", format_bytes(unlocked) + " NOT locked: swap may get it; raise LimitMEMLOCK"});
  }
  for (const json::value& seed : inner_array(s, "seeds")) {
    if (seed.is_object()) lines.push_back({"seed", seed_line(seed.get_object())});
  }
  const std::vector<std::pair<const char*, std::string>> warnings = warnings_of(s);
  lines.insert(lines.end(), warnings.begin(), warnings.end());
  std::string out;
  const auto add = [&out](const char* key, const std::string& value) {
    std::string name = key;
    name.resize(12, ' ');
    out += name + printable(value) + "\n";
  };
  for (const auto& [key, value] : lines) add(key, value);
  const std::string disk = disk_line(inner(s, "disk"));
  if (!disk.empty()) add("disk", disk);
  return out;
}

EventView view_event(std::string_view line) {
  EventView out;
  const auto value = parse_json(line);
  if (!value || !value.value().is_object()) {
    out.error = "the agent's event is not JSON";
    return out;
  }
  const json::object& event = value.value().get_object();
  if (event.contains("error")) {
    out.error = error_of(line);
    return out;
  }
  out.kind = text(event, "event");
  std::string kind = out.kind;
  kind.resize(std::max<std::size_t>(kind.size(), 12), ' ');
  out.text = text(event, "time") + "  #" + text(event, "seq") + "  " + kind;
  for (const char* key : {"member", "endpoint"}) {
    if (text(event, key) != "-") out.text += "  " + text(event, key);
  }
  const json::object& user = inner(event, "user_event");
  if (!user.empty()) {
    const bool readable = text(user, "payload_encoding") == "text";
    out.text += "  " + text(user, "name") + "  " + (readable ? "" : "base64:") + text(user, "payload");
    if (const json::value* const signers = user.if_contains("signers"); signers != nullptr && signers->is_array()) {
      out.text += "  agreed by";
      for (const json::value& name : signers->get_array()) out.text += " " + text_of(name);
    }
  }
  if (text(event, "reason") != "-") out.text += "  (" + text(event, "reason") + ")";
  const json::object& cause = inner(event, "cause");
  if (!inner_array(cause, "accusers").empty()) {
    out.text += "  accused by " + list(cause, "accusers") + "; " + text(cause, "needed") + " needed";
  }
  out.text = printable(out.text);
  return out;
}

}  // namespace quorumor
