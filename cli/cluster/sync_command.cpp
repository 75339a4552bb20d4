// `sync`: the last syncs of a node, or one more with a member of the operator's choice.
#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/client/asking.h"
#include "cli/client/json_fields.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"

#include "base/names.h"

#include <boost/json/serialize.hpp>

#include <thread>

namespace quorumor {
namespace {

namespace json = boost::json;

struct SyncOptions {
  std::string dir, name;
  bool json = false;
};

std::string result_text(const json::object& sync) {
  const std::string result = text(sync, "result");
  if (result == "refused") return "refused: " + text(sync, "refusal");
  if (result == "refused_here") return "refused by this node: " + text(sync, "refusal");
  if (result == "no_answer") return "no answer";
  return result == "broken" ? "broken off" : result;
}

std::string syncs_text(const json::array& syncs) {
  std::vector<Row> rows;
  for (const json::value& value : syncs) {
    if (!value.is_object()) continue;
    const json::object& s = value.get_object();
    rows.push_back({format_age(number(s, "ago_ms")), is_null(s, "member") ? text(s, "address") : text(s, "member"),
                    text(s, "cause"), text(s, "learned"), text(s, "told"), text(s, "rounds"),
                    format_bytes(number<std::uint64_t>(s, "bytes_in")),
                    format_bytes(number<std::uint64_t>(s, "bytes_out")), text(s, "took_ms") + " ms", result_text(s)});
  }
  if (rows.empty()) return "This node has not synced since it started.\n";
  return render_table({"AGO", "WITH", "CAUSE", "LEARNED", "TOLD", "ROUNDS", "IN", "OUT", "TOOK", "RESULT"}, rows);
}

Fallible<json::object> ask_syncs(const std::string& dir) {
  BOOST_OUTCOME_TRY(const auto body, ask_agent(dir, "GET", "/v1/syncs"));
  return parse_status(body);
}

// Begins a sync, and waits for its report: the agent ends every stream within its own deadlines.
Fallible<json::object> sync_now(const SyncOptions& o) {
  constexpr std::chrono::milliseconds kPause{50};
  BOOST_OUTCOME_TRY(const auto body, ask_agent(o.dir, "POST", "/v1/sync?name=" + o.name));
  BOOST_OUTCOME_TRY(const json::object begun, parse_status(body));
  for (;;) {
    BOOST_OUTCOME_TRY(const json::object all, ask_syncs(o.dir));
    const json::array& syncs = inner_array(all, "syncs");
    for (const json::value& sync : syncs) {
      if (sync.is_object() && text(sync.get_object(), "stream") == text(begun, "stream")) return sync.get_object();
    }
    std::this_thread::sleep_for(kPause);
  }
}

Fallible<int> sync(const SyncOptions& o) {
  if (o.name.empty()) {
    BOOST_OUTCOME_TRY(const json::object all, ask_syncs(o.dir));
    return print_all(o.json ? json::serialize(all) + "\n" : syncs_text(inner_array(all, "syncs")));
  }
  if (!is_valid_name(o.name)) {
    return misuse("'" + o.name + "' is not a member's name; use 1 to 64 characters of a-z, 0-9, '.', '_' and '-'");
  }
  BOOST_OUTCOME_TRY(const json::object done, sync_now(o));
  const bool is_done = text(done, "result") == "ok";
  if (o.json || is_done) {
    const std::string told = "Synced with " + o.name + " in " + text(done, "took_ms") +
                             " ms: " + text(done, "learned") + " learned, " + text(done, "told") + " told, " +
                             format_bytes(number<std::uint64_t>(done, "bytes_in")) + " in, " +
                             format_bytes(number<std::uint64_t>(done, "bytes_out")) + " out.\n";
    BOOST_OUTCOME_TRYV(print_all(o.json ? json::serialize(done) + "\n" : told));
    return is_done ? 0 : 1;
  }
  return fail("no sync with " + o.name + " at " + text(done, "address") + ": " + result_text(done));
}

}  // namespace

void add_sync_command(CLI::App& app, Chosen& chosen) {
  const auto o =
      add_question<SyncOptions>(app, chosen, "sync",
                                "Show this node's last syncs, or compare member lists with a member now", sync);
  auto* c = app.get_subcommand("sync");
  c->add_option("NAME", o->name, "Sync with this member now and report the result");
  c->footer(
      "Nodes sync automatically when their lists differ, and send only the differences.\n"
      "LEARNED counts the new records received, TOLD the members sent to the other side.");
}

}  // namespace quorumor
