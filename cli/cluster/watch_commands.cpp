// Commands for scripts and for whoever is on call: wait, check, reachability, rtt, monitor.
#include "agent/log.h"
#include "cli/agent/check_view.h"
#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/client/asking.h"
#include "cli/cluster/paths_view.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "node/api/log_ring.h"
#include "node/api/readings.h"
#include "pki/files/file.h"
#include "services/coordinates/operations.h"
#include "services/events/event_rules.h"
#include "services/events/operations.h"
#include "services/keys/keymaster/keys_json.h"
#include "services/keys/keymaster/operations.h"
#include "services/operations/url_query.h"
#include "services/views/operations.h"

#include <algorithm>
#include <filesystem>
#include <thread>

namespace quorumor {
namespace {

struct WaitOptions {
  std::string dir, state = "alive", timeout = "60s";
  std::int64_t members = 1;
  bool json = false;
};

struct CheckOptions {
  std::string dir, epoch_age;
  CheckLimits limits;
  bool json = false;
  bool local = false;
};

struct ReachOptions {
  std::string dir, name, other;
  bool json = false;
  bool any_path = false;
  bool measure = false;
};

struct MonitorOptions {
  std::string dir, level = "info";
  bool json = false;
};

std::string why_not_joined(const api::Status& status) {
  const auto failed =
      std::ranges::find_if(status.seeds, [](const api::Seed& seed) { return seed.failure && !seed.self; });
  const std::string cause = failed != status.seeds.end() ? "seed " + seed_line(*failed) : "it waits for another member";
  return "this node has not joined a cluster (" + cause + "); see `quorumor status` and the agent's log";
}

// Why the wait is not over; empty: it is.
std::string still_missing(const WaitOptions& o) {
  const auto status = ask_status(o.dir);
  if (!status) return status.error().message;
  if (!status.value().joined) return why_not_joined(status.value());
  const std::size_t failed = o.state == "alive" ? status.value().failed.alive : 0;
  const auto found = static_cast<std::int64_t>(api::value_at(status.value().counts, o.state) - failed);
  if (found < o.members) return std::to_string(found) + " of " + std::to_string(o.members) + " members are " + o.state;
  if (!status.value().source.contains(api::kViewsSection)) return {};
  const auto ready = ask_agent(o.dir, "GET", "/readyz");
  return ready ? std::string() : ready.error().message;
}

// An agent that does not run yet is waited for too: a script may have started it just now.
Fallible<int> wait_for(const WaitOptions& o) {
  constexpr std::chrono::milliseconds kPause{100};
  const auto until = std::chrono::steady_clock::now() + *parse_duration(o.timeout);
  for (;;) {
    const std::string missing = still_missing(o);
    if (missing.empty()) break;
    if (std::chrono::steady_clock::now() >= until) return fail("after " + o.timeout + ": " + missing);
    std::this_thread::sleep_for(kPause);
  }
  boost::json::object out;
  out["state"] = o.state;
  out["members"] = o.members;
  return print_answer(o.json,
                      "At least " + std::to_string(o.members) + (o.members == 1 ? " member is " : " members are ") +
                          o.state + ".\n",
                      out);
}

// Everybody that should answer: the others that are not gone.
Fallible<api::Members> others_of(const std::string& dir) {
  BOOST_OUTCOME_TRY(auto members, ask_members(dir));
  std::erase_if(members, [](const api::Member& m) { return m.self || m.state == "left" || m.state == "evicted"; });
  return members;
}

int print_check(const CheckOptions& o, const std::vector<CheckResult>& findings) {
  const int printed = print_answer(o.json, findings_text(findings), findings_json(findings));
  return is_all_well(findings) ? printed : 1;
}

Fallible<int> check(const CheckOptions& o) {
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
  CheckLimits limits = o.limits;
  if (!o.epoch_age.empty()) limits.epoch_age = parse_duration(o.epoch_age);
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(o.dir, error);
  const auto free = error ? std::nullopt : std::optional<std::uint64_t>(space.available);
  if (o.local) return print_check(o, find_local_faults(status, free, limits));
  BOOST_OUTCOME_TRY(const auto keys, ask_for(o.dir, GetKeys{}));
  BOOST_OUTCOME_TRY(auto members, ask_members(o.dir));
  const auto access = call_agent(o.dir, api::GetAccess{});
  return print_check(o, find_all_faults(status, keys, std::move(members),
                                        access ? std::optional(access.value()) : std::nullopt, free, limits));
}

Fallible<int> reachability(const ReachOptions& o) {
  BOOST_OUTCOME_TRY(const auto others, others_of(o.dir));
  const PathCounts counts = count_paths(others);
  boost::json::object out;
  out["direct"] = counts.direct;
  out["members"] = api::to_json(others);
  out["any_path"] = counts.answering();
  const int printed = print_answer(o.json, reachability_text(others), out);
  return (o.any_path ? counts.answering() : counts.direct) == counts.expected ? printed : 1;
}

// What the member `o.name` says of its own round trips.
Fallible<int> claimed_rtt(const ReachOptions& o) {
  Question question;
  question.name = kRoundTripQuery;
  question.payload = to_vector(as_bytes(o.other));
  question.of.names = {o.name};
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  BOOST_OUTCOME_TRYV(client.follow(request_of(SendQuery::of(question))));
  for (;;) {
    BOOST_OUTCOME_TRY(const auto line, next_entry(client, "the agent of " + o.dir + " has ended"));
    if (const auto asked = api::from_json<api::QueryEnd>(line).asked) {
      return fail(*asked == 0 ? "no live member '" + o.name + "'; `quorumor members` lists all"
                              : o.name + " has not answered");
    }
    const auto said = api::from_json<api::QueryAnswer>(line);
    const std::string status = said.status, answer = text(said.payload);
    if (status == "received") return fail(o.name + " does not answer this question");
    if (status == "failed") return fail(o.name + " cannot tell: " + printable(answer));
    if (status != "answered") continue;
    const std::int64_t us = parse_unsigned<std::uint32_t>(answer).value_or(0);
    const bool is_time = us <= 3'600'000'000 && std::to_string(us) == answer;  // an hour at most
    if (!is_time) return fail(o.name + " has answered nonsense: " + printable(answer));
    boost::json::object out;
    out["from"] = o.name;
    out["member"] = o.other;
    out["round_trip_us"] = us;
    out["measured"] = true;
    return print_answer(o.json, rtt_text(us) + " (as " + o.name + " says)\n", out);
  }
}

// The agent's mean round trip to the member `o.name`, or why it has none.
Fallible<int> own_rtt(const ReachOptions& o) {
  BOOST_OUTCOME_TRY(const auto member, ask_why(o.dir, o.name));
  if (member.self) {
    return fail(o.name + " is this node; `quorumor members --dir " + shell_word(o.dir) + "` lists the others");
  }
  if (const std::string state = text(member.state); state == "dead" || state == "left" || state == "evicted") {
    return fail(o.name + " has gone (" + state + "); `quorumor why " + o.name + "` says more");
  }
  if (!member.round_trip_us) {
    return fail("too few round trips to " + o.name + " are measured yet; a node probes one member a period");
  }
  const std::int64_t us = *member.round_trip_us;
  boost::json::object out;
  out["member"] = text(member.name);
  out["round_trip_us"] = us;
  out["measured"] = true;
  return print_answer(o.json, rtt_text(us) + "\n", out);
}

// An agent has no figure while coordinates are off or unsettled. Then the command does what --measure does, which also
// explains a wrong name.
Fallible<int> rtt(const ReachOptions& o) {
  const bool is_pair = !o.other.empty();
  if (is_pair && o.measure) return claimed_rtt(o);
  const auto known = call_agent(o.dir, is_pair ? GetRoundTrip{o.name, o.other} : GetRoundTrip{.member = o.name});
  if (!known || !known.value().round_trip_us || (o.measure && !known.value().measured)) {
    return is_pair ? claimed_rtt(o) : own_rtt(o);
  }
  const api::MemberDistance& figure = known.value();
  boost::json::object out;
  if (is_pair) out["from"] = text(figure.from);
  out["member"] = text(figure.member);
  out["round_trip_us"] = *figure.round_trip_us;
  out["measured"] = figure.measured;
  const char* const source = !figure.measured ? " (estimated)" : is_pair ? " (measured)" : "";
  return print_answer(o.json, rtt_text(*figure.round_trip_us) + source + "\n", out);
}

Fallible<int> monitor(const MonitorOptions& o) {
  const LogLevel least = parse_log_level(o.level).value_or(LogLevel::info);
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  BOOST_OUTCOME_TRYV(client.follow(request_of(api::FollowLog{})));
  for (;;) {
    BOOST_OUTCOME_TRY(const auto line, next_entry(client, "the agent of " + o.dir + " has ended"));
    const auto said = api::from_json<api::LogLine>(line);
    if (parse_log_level(said.level).value_or(LogLevel::error) < least) continue;
    const std::string shown = text(said.time) + " " + padded(text(said.level), 7) + " " + printable(text(said.message));
    if (!print_now((o.json ? api::json_text(line) : shown) + "\n")) return 0;
  }
}

void add_check(CLI::App& app, Chosen& chosen) {
  const auto o =
      add_question<CheckOptions>(app, chosen, "check",
                                 "Check this node and its view of the cluster; exit 1 if a check fails", check);
  auto* c = app.get_subcommand("check");
  c->add_option("--suspects", o->limits.suspects, "Maximum number of members in doubt")->capture_default_str();
  c->add_option("--credential-days", o->limits.credential_days, "Minimum days until the credential expires")
      ->capture_default_str();
  c->add_option("--epoch-age", o->epoch_age, "Maximum age of the cluster's key, such as 2160h (no limit)")
      ->check(duration_between(1s, 87'600h));
  c->add_option("--health", o->limits.health, "Maximum local health score, 0 (best) to 7")->capture_default_str();
  c->add_option("--lost", o->limits.lost_percent, "Maximum percentage of datagrams dropped by the kernel")
      ->capture_default_str();
  c->add_option("--disk-free", o->limits.disk_free_mb, "Minimum free disk space, in megabytes")->capture_default_str();
  CLI::Option* const local =
      c->add_flag("--local", o->local,
                  "Check only this node's agent, credential and disk, which no other member can affect");
  for (const char* const name : {"--suspects", "--epoch-age", "--health", "--lost"})
    local->excludes(c->get_option(name));
}

}  // namespace

void add_watch_commands(CLI::App& app, Chosen& chosen) {
  const auto w = add_question<WaitOptions>(app, chosen, "wait",
                                           "Wait until this node has joined and sees enough members", wait_for);
  auto* c = app.get_subcommand("wait");
  c->add_option("--members", w->members, "Number of members to wait for, including this node")
      ->capture_default_str()
      ->check(whole_number());
  c->add_option("--state", w->state, "The state that they must have")
      ->capture_default_str()
      ->check(CLI::IsMember({"alive", "unconfirmed", "suspect", "unreachable", "dead", "left", "evicted"}));
  c->add_option("--timeout", w->timeout, "Exit 1 after this time")
      ->capture_default_str()
      ->check(duration_between(1ms, 24h));

  add_check(app, chosen);
  const auto reach = add_question<ReachOptions>(
      app, chosen, "reachability",
      "Show how this node reaches each member; exit 1 if a live member is not directly reachable", reachability);
  app.get_subcommand("reachability")
      ->add_flag("--any-path", reach->any_path, "Also accept members that answer by a relay or TCP");
  const auto r =
      add_question<ReachOptions>(app, chosen, "rtt", "Print the round-trip time to a member, or between two", rtt);
  c = app.get_subcommand("rtt");
  c->add_option("NAME", r->name, "A member's name")->transform(typed_member)->required();
  c->add_option("OTHER", r->other, "The other end of the path (this node)")->transform(typed_member);
  c->add_flag("--measure", r->measure, "Never estimate: ask NAME for its time to OTHER; the answer cannot be verified");
  c->footer(
      "A time between two other members is estimated from network coordinates. Without coordinates, NAME is asked.\n"
      "Example: quorumor rtt n2 n3 --dir n1");
  const auto m = add_question<MonitorOptions>(app, chosen, "monitor", "Follow the agent's log until Ctrl-C", monitor);
  app.get_subcommand("monitor")
      ->add_option("--level", m->level, "Lowest level to show, regardless of log_level")
      ->capture_default_str()
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}));
}

}  // namespace quorumor
