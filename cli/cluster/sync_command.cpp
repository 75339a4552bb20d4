// `sync`: the last syncs of a node, or one more with a member of the operator's choice.
#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "services/joining/operations.h"

#include <thread>

namespace quorumor {
namespace {

struct SyncOptions {
  std::string dir, name;
  bool json = false;
};

std::string result_text(const api::Sync& sync) {
  const std::string result = text(sync.result);
  if (result == "refused") return "refused: " + text(sync.refusal);
  if (result == "refused_here") return "refused by this node: " + text(sync.refusal);
  if (result == "no_answer") return "no answer";
  return result == "broken" ? "broken off" : result;
}

std::string syncs_text(const api::Syncs& all) {
  std::vector<Row> rows;
  for (const api::Sync& s : all.syncs) {
    rows.push_back({format_age(s.ago_ms), text(s.member.value_or(s.address)), text(s.cause), text(s.learned),
                    text(s.told), text(s.rounds), format_bytes(s.bytes_in), format_bytes(s.bytes_out),
                    text(s.took_ms) + " ms", result_text(s)});
  }
  if (rows.empty()) return "This node has not synced since it started.\n";
  return render_table({"AGO", "WITH", "CAUSE", "LEARNED", "TOLD", "ROUNDS", "IN", "OUT", "TOOK", "RESULT"}, rows);
}

// Begins a sync, and waits for its report: the agent ends every stream within its own deadlines.
Fallible<api::Received<api::Sync>> sync_now(const SyncOptions& o) {
  constexpr std::chrono::milliseconds kPause{50};
  BOOST_OUTCOME_TRY(const auto begun, ask_for(o.dir, StartSync{o.name}));
  for (;;) {
    BOOST_OUTCOME_TRY(const auto all, ask_for(o.dir, GetSyncs{}));
    for (const auto& sync : all.syncs) {
      if (sync.stream == begun.stream) return sync;
    }
    std::this_thread::sleep_for(kPause);
  }
}

Fallible<int> sync(const SyncOptions& o) {
  if (o.name.empty()) {
    BOOST_OUTCOME_TRY(const auto all, ask_for(o.dir, GetSyncs{}));
    return print_all(o.json ? api::json_text(all) + "\n" : syncs_text(all));
  }
  BOOST_OUTCOME_TRYV(check_member_name(o.name));
  BOOST_OUTCOME_TRY(const auto done, sync_now(o));
  const bool is_done = done.result == "ok";
  if (o.json || is_done) {
    const std::string told = "Synced with " + o.name + " in " + text(done.took_ms) + " ms: " + text(done.learned) +
                             " learned, " + text(done.told) + " told, " + format_bytes(done.bytes_in) + " in, " +
                             format_bytes(done.bytes_out) + " out.\n";
    BOOST_OUTCOME_TRYV(print_all(o.json ? api::json_text(done) + "\n" : told));
    return is_done ? 0 : 1;
  }
  return fail("no sync with " + o.name + " at " + text(done.address) + ": " + result_text(done));
}

}  // namespace

void add_sync_command(CLI::App& app, Chosen& chosen) {
  const auto o =
      add_question<SyncOptions>(app, chosen, "sync",
                                "Show this node's last syncs, or compare member lists with a member now", sync);
  auto* c = app.get_subcommand("sync");
  c->add_option("NAME", o->name, "Sync with this member now and report the result")->transform(typed_member);
  c->footer(
      "Nodes sync automatically when their lists differ, and send only the differences.\n"
      "LEARNED counts the new records received, TOLD the members sent to the other side.");
}

}  // namespace quorumor
