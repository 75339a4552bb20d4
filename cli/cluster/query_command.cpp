// `query`: asks members, and prints their answers as they come.
#include "cli/client/admin_client.h"
#include "cli/client/asking.h"
#include "cli/cluster/access_command.h"
#include "cli/cluster/members_view.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "cli/data/payload_io.h"
#include "services/access/allow_rules.h"
#include "services/events/operations.h"
#include "services/federation/operations.h"
#include "wire/event_names.h"

#include <algorithm>

namespace quorumor {
namespace {

struct QueryFlags {
  std::string dir, name, payload, timeout = "10s";
  std::optional<std::string> zone;
  std::vector<std::string> nodes, tags;
  bool json = false, no_ack = false, short_answers = false;
};

// Members compare values, and evaluate nobody's expression (services/events/selection.h): the values that match are
// found here.
Fallible<std::vector<std::string>> matching_values(const api::Members& members, const std::string& key,
                                                   const std::string& expression) {
  BOOST_OUTCOME_TRY(const std::regex wanted, parse_regex(expression, "--tag"));
  warn_of_wildcard(expression, "--tag");
  std::vector<std::string> out;
  for (const api::Member& member : members) {
    for (const auto& [name, value] : member.tags) {
      if (name == key && std::regex_match(value, wanted)) out.push_back(value);
    }
  }
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  if (out.empty()) return fail("no member has a tag " + key + " that matches '" + expression + "'");
  return out;
}

Fallible<Question> question_of(const QueryFlags& o) {
  Question out;
  out.name = o.name;
  out.payload = to_vector(as_bytes(o.payload));
  out.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(*parse_duration(o.timeout));
  out.of.names = o.nodes;
  out.of.wants_acks = !o.no_ack;
  out.wants_large_answers = !o.short_answers;
  if (o.zone) {
    BOOST_OUTCOME_TRY(out.of.zone, parse_zone(*o.zone));
  }
  if (o.tags.empty()) return out;
  BOOST_OUTCOME_TRY(const auto members, ask_members(o.dir));
  for (const std::string& tag : o.tags) {
    const std::size_t equals = tag.find('=');
    if (equals == std::string::npos || equals == 0) {
      return misuse("--tag '" + tag + "' must have the form KEY=REGEX, such as role=web");
    }
    BOOST_OUTCOME_TRY(auto values, matching_values(members, tag.substr(0, equals), tag.substr(equals + 1)));
    out.of.tags[tag.substr(0, equals)] = std::move(values);
  }
  return out;
}

bool is_refused_answer(const api::QueryAnswer& answer) {
  return answer.status == "failed" && answer.payload == kRefusedAnswer;
}

struct AnswerCounts {
  std::size_t from_handler = 0;  // also from one that failed
  std::size_t succeeded = 0;
  std::size_t without_handler = 0;
  std::size_t refused = 0;
  std::string last_without_handler{};  // that member's name; empty if it is in another pool

  void add(const api::QueryAnswer& answer) {
    if (answer.status == "received") {
      ++without_handler;
      last_without_handler = answer.pool ? "" : answer.member;
    }
    if (answer.status == "answered") ++succeeded;
    if (answer.status == "answered" || answer.status == "failed")
      ++(is_refused_answer(answer) ? refused : from_handler);
  }
};

// An acknowledgement counts as an answer, because a query without handlers serves as a ping. The asker's own does not.
bool is_refused_by_all(const std::string& dir, const AnswerCounts& counts) {
  if (counts.refused == 0 || counts.from_handler > 0 || counts.without_handler > 1) return false;
  if (counts.without_handler == 0) return true;
  const auto status = ask_status(dir);
  return status && status.value().name == counts.last_without_handler;
}

// "n2: up 3 days"; further lines of an answer are indented. Empty: there is nothing to say yet.
std::string answer_line(const api::QueryAnswer& answer) {
  if (answer.status != "answered" && answer.status != "failed") return {};
  std::string said = (answer.payload_encoding == "base64" ? "base64:" : "") + answer.payload;
  while (!said.empty() && said.back() == '\n') said.pop_back();
  std::string out = (answer.pool ? text(*answer.pool) + "/" : "") + text(answer.member) + ": " +
                    (answer.status == "failed" && !is_refused_answer(answer) ? "its handler has failed: " : "");
  out += printable_lines(said, "\n  ") + "\n";
  return answer.truncated ? out + "  [truncated: the answer is too long, or the rest did not arrive in time]\n" : out;
}

std::string summary(const api::QueryEnd& end, const AnswerCounts& counts) {
  std::string out =
      text(end.answered - std::min<std::size_t>(end.answered, counts.refused)) + " of " + text(end.asked) + " answered";
  if (counts.without_handler > 0) out += " (" + text(counts.without_handler) + " without a handler for it)";
  if (counts.refused > 0) out += "; " + text(counts.refused) + " refused";
  return out + (end.no_answer.empty() ? "" : "; no answer: " + text(end.no_answer)) + "\n";
}

// The summary counts only pools whose gateways report.
void warn_of_lost_sites(const std::string& dir) {
  const auto answer = call_agent(dir, ListSites{});
  if (!answer) return;
  api::Texts lost;
  for (const api::Site& site : answer.value().sites) {
    if (!site.live) lost.push_back(site.name);
  }
  if (lost.empty()) return;
  warn(printable("no gateway of " + text(lost) +
                 " reports, so the query has not waited for members there; see `quorumor sites`"));
}

Failure fail_to_select(const QueryFlags& o) {
  const auto has_pool = [](const std::string& node) { return node.find('/') != std::string::npos; };
  return fail(std::ranges::any_of(o.nodes, has_pool)
                  ? "no live member is selected; give --node the name without its pool"
                  : "no live member is selected; `quorumor members` lists all");
}

Fallible<int> query(const QueryFlags& o) {
  BOOST_OUTCOME_TRY(const Question question, question_of(o));
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  BOOST_OUTCOME_TRYV(client.follow(request_of(SendQuery::of(question))));
  warn_if_refused_here(o.dir, "query", o.name);
  AnswerCounts counts;
  for (;;) {
    BOOST_OUTCOME_TRY(const auto line, next_entry(client, "the agent of " + o.dir + " has ended before the query"));
    const auto answer = api::from_json<api::QueryAnswer>(line);
    const auto end = api::from_json<api::QueryEnd>(line);
    counts.add(answer);
    const auto shown = [&] { return end.asked == 0U ? "" : end.asked ? summary(end, counts) : answer_line(answer); };
    if (!print_now(o.json ? api::json_text(line) + "\n" : shown())) return 0;
    if (end.asked && !o.zone) warn_of_lost_sites(o.dir);
    if (end.asked == 0U) return fail_to_select(o);
    if (end.asked && is_refused_by_all(o.dir, counts)) {
      return fail(
          "[[allow]] rules refused the query, and no handler answered; ask from a member that has the role ops, or "
          "that the rules allow");
    }
    if (end.asked && counts.from_handler > 0 && counts.succeeded == 0) {
      return fail("every handler has failed; the members' logs have the exit codes");
    }
    // Without acknowledgements silence says nothing.
    if (end.asked) return end.no_answer.empty() || o.no_ack ? 0 : 1;
  }
}

}  // namespace

void add_query_command(CLI::App& app, Chosen& chosen) {
  const auto o =
      add_question<QueryFlags>(app, chosen, "query", "Send a query to members and print their answers", query);
  auto* c = app.get_subcommand("query");
  c->add_option("NAME", o->name, kEventNameRule)->required();
  c->add_option("PAYLOAD", o->payload, "Passed to handlers on standard input; optional");
  c->add_option("--node", o->nodes, "Ask only this member, by its name; may repeat")
      ->transform(typed_member)
      ->allow_extra_args(false);
  c->add_option("--tag", o->tags, "KEY=REGEX: ask only members whose tag matches as a whole; may repeat")
      ->allow_extra_args(false);
  c->add_option_function<std::string>(
      "--zone", [o](const std::string& zone) { o->zone = zone; }, "Ask only the members of this zone, in this pool");
  c->add_option("--timeout", o->timeout, "How long to wait for answers")
      ->capture_default_str()
      ->check(duration_between(1ms, 1h));
  c->add_flag("--no-ack", o->no_ack, "Members without a handler do not acknowledge the query");
  c->add_flag("--short-answers", o->short_answers, "Take only the first 900 bytes of each answer; the rest needs TCP");
  c->footer(
      "The command ends when all selected members have answered. Exit 1 if some do not.\n"
      "Also exit 1 if every handler has failed, or rules refused every answer.\n"
      "A member answers with a handler for `query:NAME`; without one it only acknowledges the query.\n"
      "An answer may have 16 MiB, and all large answers together 64 MiB. Others are cut to 900 bytes.\n"
      "If gateways forward the query, members of other pools answer too, as POOL/MEMBER, with at most 1 MiB each.");
}

}  // namespace quorumor
