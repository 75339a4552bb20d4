#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/client/asking.h"
#include "cli/client/embedded_node.h"
#include "cli/client/voters.h"
#include "cli/client/waiting_agent.h"
#include "cli/cluster/peers_view.h"
#include "cli/cluster/why_view.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "pki/files/file.h"
#include "pki/files/turn.h"

#include "agent/pool_list.h"
#include "base/names.h"
#include "base/typed_text.h"
#include "cli/common/value_options.h"
#include "membership/parts/results/output.h"
#include "node/api/operations.h"
#include "node/api/readings.h"

#include <cstdio>
#include <memory>
#include <thread>
#include <vector>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kLeavePatience{15};  // the agent's own deadline is 5 s, with slack

struct ClientOptions {
  std::string dir, name, pool;
  std::uint64_t count = 0;
  std::optional<std::uint64_t> since;
  bool json = false, watch = false, is_named = false, retire = false, force = false;
};

Fallible<int> status(const ClientOptions& o) {
  BOOST_OUTCOME_TRY(const auto object, ask_any_status(o.dir));
  const auto waiting = waiting_status(object);
  const std::string shown = waiting ? waiting_text(*waiting) : status_text(object);
  BOOST_OUTCOME_TRYV(print_all(o.json ? api::json_text(object) + "\n" : shown));
  if (waiting) return fail(api::waiting_line(*waiting));
  return exit_if_joined(o.dir, object);
}

Fallible<int> why(const ClientOptions& o) {
  BOOST_OUTCOME_TRY(const auto object, ask_why(o.dir, o.name));
  return print_all(o.json ? api::json_text(object) + "\n" : why_text(object));
}

// Counts become rates by two answers: a second apart, or while somebody watches, longer.
Fallible<int> peers(const ClientOptions& o) {
  constexpr std::chrono::seconds kOnce{1}, kWatching{2};
  std::string id;
  if (o.is_named) {
    BOOST_OUTCOME_TRY(const auto member, ask_why(o.dir, o.name));
    id = text(member.id);
  }
  const auto ask = [&]() -> Fallible<api::Received<api::Peers>> {
    BOOST_OUTCOME_TRY(auto all, ask_for(o.dir, api::GetPeers{}));
    if (!o.is_named || keep_peer(all, id)) return all;
    return fail(o.name + " has sent nothing to this node; `quorumor peers --dir " + shell_word(o.dir) +
                "` lists the members that have");
  };
  BOOST_OUTCOME_TRY(auto before, ask());
  if (o.json) return print_all(api::json_text(before) + "\n");
  for (std::chrono::seconds pause = kOnce;; pause = kWatching) {
    std::this_thread::sleep_for(pause);
    BOOST_OUTCOME_TRY(auto now, ask());
    const auto seconds = static_cast<double>(pause.count());
    const std::string shown = o.is_named ? peer_text(before, now, seconds) : peers_text(before, now, seconds);
    if (!o.watch) return print_all(shown);
    if (!print_now(shown + "\n")) return 0;
    before = std::move(now);
  }
}

Fallible<int> metrics(const ClientOptions& o) {
  BOOST_OUTCOME_TRY(std::string body, send_to_agent(o.dir, request_of(api::GetMetrics{})));
  if (body.empty() || body.back() != '\n') body += '\n';
  return print_all(body);
}

Fallible<int> events(const ClientOptions& o) {
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  api::FollowEvents wanted;
  if (o.since) wanted.since = std::to_string(*o.since);
  BOOST_OUTCOME_TRYV(client.follow(request_of(wanted)));
  for (std::uint64_t seen = 0; o.count == 0 || seen < o.count; ++seen) {
    BOOST_OUTCOME_TRY(const auto line, client.next_line());
    if (!line) return fail("the agent of " + o.dir + " has ended");
    const EventView event = view_event(*line);
    if (!event.error.empty()) return fail(event.error);
    if (!print_now((o.json ? *line : event.text) + "\n")) return 0;  // `events | head`: the reader has enough
  }
  return 0;
}

enum class LeaveEnd { told, not_told, not_joined, not_running };

// True for a node whose agent has ended in order, or has never run. An agent that was killed leaves its socket behind.
bool is_stopped(const std::filesystem::path& dir) {
  return holds_identity(dir) && !may_exist(dir / "agent.sock") && !is_held(dir);
}

// As at a running agent, --force turns a vote that stays into a warning.
Fallible<void> check_stopped_voter(const std::filesystem::path& dir, const ClientOptions& o) {
  if (!o.retire) return success();
  Fallible<void> retired = check_vote_retired(dir);
  if (retired || !o.force) return retired;
  warn(retired.error().message);
  return success();
}

// Follows the events first, so that the leave's end cannot be missed; the stream ends when the agent has given its
// directory back, so that another can be started the moment this command returns.
Fallible<LeaveEnd> leave_node(const std::filesystem::path& dir, const ClientOptions& o) {
  if (is_stopped(dir)) {
    BOOST_OUTCOME_TRYV(check_stopped_voter(dir, o));
    return LeaveEnd::not_running;
  }
  BOOST_OUTCOME_TRY(const bool was_waiting, stop_if_waiting(dir.string()));
  if (was_waiting) return LeaveEnd::not_joined;
  if (o.retire) {
    BOOST_OUTCOME_TRY(const bool is_retired, retire_vote_of(dir.string(), o.force));
    if (!is_retired) warn("no view has taken this node's vote, so the views may stop until it returns");
  }
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(dir));
  client.set_urgent();
  BOOST_OUTCOME_TRYV(client.follow(request_of(api::FollowEvents{})));
  BOOST_OUTCOME_TRYV(call_agent(dir, api::LeaveCluster{}));
  for (LeaveEnd out = LeaveEnd::not_told;;) {
    BOOST_OUTCOME_TRY(const auto line, client.next_line(kLeavePatience));
    if (!line) return out;
    const EventView event = view_event(*line);
    if (event.kind == "view_alarm") warn(event.text);
    if (event.kind != "leave_done") continue;
    out = event.text.find(kLeftWithoutJoining) == std::string::npos ? LeaveEnd::told : LeaveEnd::not_joined;
  }
}

Fallible<int> leave_pools(const std::vector<PoolPlace>& pools, const ClientOptions& o) {
  std::string text;
  json::object each;
  bool told_all = true;
  for (const PoolPlace& pool : pools) {
    BOOST_OUTCOME_TRY(const LeaveEnd end, leave_node(pool.directory, o));
    each[pool.name] = end == LeaveEnd::told;
    told_all = told_all && end == LeaveEnd::told;
    text += (end == LeaveEnd::not_running ? "No agent runs in the pool " : "Left the pool ") + pool.name;
    if (end == LeaveEnd::not_joined) text += ", which it had not joined";
    if (end == LeaveEnd::not_told) text += ", but could not tell the others in time: they will see a failure";
    text += ".\n";
  }
  return print_answer(o.json, text, {{"left", told_all}, {"pools", each}});
}

Fallible<int> leave(const ClientOptions& o) {
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.dir));
  auto pools = read_pool_list(o.dir);
  if (!o.pool.empty() && (pools || !is_stopped(o.dir))) {
    BOOST_OUTCOME_TRY(const auto directory, find_pool(o.dir, o.pool));
    return leave_pools({{word_from(o.pool), directory}}, o);
  }
  if (pools) {
    std::vector<PoolPlace> running;
    for (const PoolPlace& pool : pools.value()) {
      if (AdminClient::connect(pool.directory)) {
        running.push_back(pool);
      } else if (holds_identity(pool.directory)) {
        BOOST_OUTCOME_TRYV(check_stopped_voter(pool.directory, o));
      }
    }
    if (!running.empty()) return leave_pools(running, o);
  }
  BOOST_OUTCOME_TRY(const LeaveEnd end, leave_node(o.dir, o));
  json::object out;
  out["left"] = end == LeaveEnd::told;
  if (end == LeaveEnd::not_running) return print_answer(o.json, "No agent runs in " + o.dir + ".\n", out);
  if (end == LeaveEnd::not_joined)
    return print_answer(o.json, "The agent has ended; it had not joined a cluster.\n", out);
  return print_answer(o.json,
                      end == LeaveEnd::told
                          ? "Left the cluster; the agent has ended.\n"
                          : "The agent has ended, but could not tell the others in time: they will see a failure.\n",
                      out);
}

// CLI11 reads -1 as the greatest number there is.
CLI::Validator sequence_number() {
  return CLI::Validator(
      [](const std::string& text) {
        const bool is_digits = text.find_first_not_of("0123456789") == std::string::npos;
        return is_digits ? std::string() : "'" + text + "' is not a sequence number, 0 or more";
      },
      "", "sequence number");
}

}  // namespace

void add_client_commands(CLI::App& app, Chosen& chosen) {
  add_question<ClientOptions>(app, chosen, "status", "Show this node's state, traffic and problems", status);

  auto o = add_question<ClientOptions>(app, chosen, "why", "Explain why a member has its state on this node", why);
  app.get_subcommand("why")
      ->add_option("NAME", o->name, "A member's name, or its id")
      ->transform(typed_member)
      ->required();

  o = add_question<ClientOptions>(app, chosen, "peers", "Show each member's use of this node's rate limits", peers);
  auto* c = app.get_subcommand("peers");
  c->add_option_function<std::string>(
      "NAME", [o](const std::string& name) { o->name = typed_member(name), o->is_named = true; },
      "Only this member, by channel; a name, or an id");
  c->add_flag("--watch", o->watch, "Refresh every two seconds until Ctrl-C");
  c->footer(
      "BUDGET is the used share of the member's busiest rate limit. REFUSED counts requests over a limit:\n"
      "the member is flooding, or is in a restart loop. Members that recently forwarded forged records\n"
      "are named below the table.");

  add_question<ClientOptions>(app, chosen, "metrics", "Print counters and gauges for Prometheus", metrics);
  auto* m = app.get_subcommand("metrics");
  m->remove_option(m->get_option("--json"));  // it has a format of its own

  o = add_question<ClientOptions>(app, chosen, "events", "Follow membership changes and events until Ctrl-C", events);
  c = app.get_subcommand("events");
  c->add_option("--count", o->count, "Stop after this many")->check(whole_number());
  c->add_option("--since", o->since, "Start after this sequence number (0: all that the agent remembers)")
      ->check(sequence_number());

  o = add_question<ClientOptions>(app, chosen, "leave", "Leave the cluster and stop the agent", leave);
  c = app.get_subcommand("leave");
  c->add_option("--pool", o->pool, "Leave only this pool (default: all the agent's pools)");
  auto* const retire = c->add_flag("--retire", o->retire, "First give up this node's vote as a named voter");
  c->add_flag("--force", o->force, "Retire even if the views would lose their quorum")->needs(retire);
}

}  // namespace quorumor
