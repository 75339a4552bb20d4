// Commands that read the agreed view: view, leader, owners.
#include "agent/process/boot_clock.h"
#include "cli/client/asking.h"
#include "cli/cluster/scope_options.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "cli/inspect/trusted_authority.h"
#include "pki/files/carried.h"
#include "services/lease/operations.h"
#include "services/views/chain/view_chain.h"
#include "services/views/operations.h"

#include <set>
#include <thread>

namespace quorumor {
namespace {

struct ViewFlags {
  std::string dir, role, zone, key;
  CarriedOut chain;
  std::uint64_t count = 0;
  std::uint32_t replicas = 1;
  bool json = false, watch = false, self = false, lease = false;
};

// The answer is still that of an agreed view, but newer views may exist.
void warn_if_out_of_touch(const auto& answer) {
  if (!answer.in_touch) warn(printable("view " + answer.view + " may be out of date: " + text(answer.reason)));
}

std::string view_headline(const api::WholeView& view) {
  return "View " + view.view + " (token " + text(view.token) + "): " + text(view.size) +
         (view.size == 1 ? " member" : " members") +
         (view.members.size() == view.size ? ", leader " : ", leader of those selected ") + text(view.leader);
}

// Only the whole list shows how many voters are no members.
std::string retained_line(const api::WholeView& view) {
  if (!view.named_voters.empty()) {
    const auto shown = [](const api::NamedVoter& voter) { return voter.name + (voter.reachable ? "" : " (missing)"); };
    return printable("Named voters: " + text(api::list_of(view.named_voters, shown))) + ".\n";
  }
  const auto voting = static_cast<std::size_t>(std::ranges::count(view.members, true, &api::ViewEntry::voter));
  if (view.members.size() != view.size || voting >= view.voters) return {};
  return "Voters that were removed, and still count until they return or others join: " + text(view.voters - voting) +
         ".\n";
}

std::string whole_view_text(const api::WholeView& view) {
  std::vector<Row> rows;
  for (const api::ViewEntry& member : view.members) {
    rows.push_back({member.name + (member.self ? " (this node)" : ""), text(member.zone), text(member.roles),
                    member.voter ? "yes" : "no"});
  }
  return printable(view_headline(view)) + "\nThe next view needs " + text(view.quorum) + " of " + text(view.voters) +
         " votes. Lying voters tolerated: " + text(view.tolerated) + ".\n" + retained_line(view) +
         (rows.empty() ? "No member matches.\n" : render_table({"NAME", "ZONE", "ROLES", "VOTES"}, rows));
}

// "; added n4, n5": the members of `one` that `other` lacks.
std::string members_only_in(const api::WholeView& one, const api::WholeView& other, const char* verb) {
  std::set<std::string_view> known;
  for (const api::ViewEntry& member : other.members) known.insert(member.id);
  api::Texts names;
  for (const api::ViewEntry& member : one.members) {
    if (!known.contains(member.id)) names.push_back(member.name);
  }
  return names.empty() ? "" : std::string("; ") + verb + " " + text(names);
}

Fallible<int> watch_views(const ViewFlags& o) {
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(o.dir));
  BOOST_OUTCOME_TRYV(client.follow(request_of(GetView{o.role, o.zone, true})));
  api::WholeView before;
  for (std::uint64_t seen = 0; o.count == 0 || seen < o.count; ++seen) {
    BOOST_OUTCOME_TRY(const auto line, next_entry(client, "the agent of " + o.dir + " has ended"));
    auto view = api::from_json<api::WholeView>(line);
    const std::string shown = view_headline(view) + members_only_in(view, before, seen == 0 ? "members" : "added") +
                              members_only_in(before, view, "removed");
    if (!print_now((o.json ? api::json_text(line) : printable(shown)) + "\n")) return 0;
    before = std::move(view);
  }
  return 0;
}

// A mistyped path must not destroy a key.
Fallible<void> check_chain_place(const CarriedOut& out) {
  if (out.is_standard() || !may_exist(out.place)) return success();
  BOOST_OUTCOME_TRYV(check_may_create(out.place));
  BOOST_OUTCOME_TRY(const auto held, read_carried(out.place, kViewChainBytesMax));
  if (held.empty() || as_text(held).starts_with(kViewChainMagic)) return success();
  return fail(out.place + " exists and is not a chain of views; give --export another file");
}

Fallible<int> export_view_chain(const ViewFlags& o) {
  BOOST_OUTCOME_TRYV(check_chain_place(o.chain));
  BOOST_OUTCOME_TRY(const Payload file, call_agent(o.dir, ExportViews{}));
  const auto chain = decode_view_chain(bytes_of(file));
  if (!chain) return fail("the agent's chain does not decode; use the same version of quorumor as the agent");
  BOOST_OUTCOME_TRYV(write_carried(o.chain, "VIEWS", bytes_of(file)));
  const ViewNumber first = chain->first->number;
  const ViewNumber last{first.era, first.count + static_cast<std::uint32_t>(chain->steps.size())};
  const std::string said = "Wrote views " + to_string(first) + " to " + to_string(last) +
                           " (no secret). Check them on any machine:\n  quorumor verify " + shell_word(o.chain.place) +
                           " --authority KEY" + term_option_for(chain->endorsements) +
                           (chain->order ? "" : " --members N") + "\n";
  return print_answer_beside(o.chain, o.json, said,
                             {{"file", o.chain.place}, {"first", to_string(first)}, {"last", to_string(last)}});
}

Fallible<int> show_view(const ViewFlags& o) {
  if (o.watch) return watch_views(o);
  if (!o.chain.place.empty()) return export_view_chain(o);
  BOOST_OUTCOME_TRY(const auto view, ask_for(o.dir, GetView{o.role, o.zone}));
  warn_if_out_of_touch(view);
  return print_answer(o.json, whole_view_text(view), view.source);
}

// Asks again while this node waits for its predecessor's lease. A few other refusals are retried too, because the
// voters refuse during a change of the view.
Fallible<int> show_lease(const ViewFlags& o) {
  constexpr std::chrono::milliseconds kAskPause{150};
  constexpr int kMissesMax = 3;
  AskLease request;
  if (!o.role.empty()) request.role = o.role;
  if (!o.zone.empty()) request.zone = o.zone;
  for (int misses = 0;; std::this_thread::sleep_for(kAskPause)) {
    const BootTime asked = boot_time();
    BOOST_OUTCOME_TRY(const std::string answer, send_to_agent(o.dir, request_of(request)));
    BOOST_OUTCOME_TRY(auto lease, read_answer<api::Received<AskLease::Result>>(answer));
    const auto spent = std::chrono::ceil<std::chrono::milliseconds>(boot_time() - asked);
    const std::int64_t left = lease.held ? (std::chrono::milliseconds(lease.lease_ms) - spent).count() : 0;
    lease.source["held"] = left > 0;
    lease.source["remaining_ms"] = std::max<std::int64_t>(left, 0);
    if (left > 0) {
      const std::string line = lease.leader + " holds the lease for " + text(left) + " ms (view " + lease.view +
                               ", token " + text(lease.token) + ")";
      return print_answer(o.json, printable(line) + "\n", lease.source);
    }
    if (lease.leads && (lease.wait_ms > 0 || ++misses < kMissesMax)) continue;
    if (o.json) print_answer(true, "", lease.source);
    return fail(printable("this node does not hold the lease: " + lease.reason.value_or("the answer came too late")));
  }
}

Fallible<int> show_leader(const ViewFlags& o) {
  if (o.lease) return show_lease(o);
  BOOST_OUTCOME_TRY(const auto leader, ask_for(o.dir, GetLeader{o.role, o.zone}));
  warn_if_out_of_touch(leader);
  if (o.self && !leader.self && !o.json) warn("this node is not the leader");
  const int printed = print_answer(o.json, printable(leader.leader) + "\n", leader.source);
  return o.self && !(leader.self && leader.in_touch) ? 1 : printed;
}

Fallible<int> show_owners(const ViewFlags& o) {
  if (o.key.empty()) return misuse("KEY is empty");
  BOOST_OUTCOME_TRY(const auto answer, ask_for(o.dir, GetOwners{o.key, text(o.replicas), o.role, o.zone}));
  warn_if_out_of_touch(answer);
  if (answer.owners.size() < o.replicas) {
    warn("view " + printable(answer.view) + " has only " + text(answer.owners.size()) + " of " + text(o.replicas) +
         " owners");
  }
  std::string names;
  for (const api::ViewEntry& owner : answer.owners) names += printable(owner.name) + "\n";
  return print_answer(o.json, names, answer.source);
}

}  // namespace

void add_view_commands(CLI::App& app, Chosen& chosen) {
  auto o =
      add_question<ViewFlags>(app, chosen, "view", "Show the agreed view: its number, members and leader", show_view);
  auto* c = app.get_subcommand("view");
  add_scope_options(c, o->role, o->zone);
  auto* const watch = c->add_flag("--watch", o->watch, "Print the present view, then each new one until Ctrl-C");
  c->add_option("--count", o->count, "Stop watching after this many views")->check(whole_number())->needs(watch);
  add_path(c, "--export", o->chain.place, "Write the views and their certificates to this file ('-': standard output)")
      ->excludes(watch, "--role", "--zone");
  c->footer("Members are listed in the order in which they would lead. `quorumor verify` checks an exported file.");

  o = add_question<ViewFlags>(app, chosen, "leader", "Print the name of the agreed view's leader", show_leader);
  c = app.get_subcommand("leader");
  add_scope_options(c, o->role, o->zone);
  auto* const self = c->add_flag("--self", o->self, "Exit 1 unless this node leads and is in touch with a quorum");
  c->add_flag("--lease", o->lease, "Also take the leader's lease, and print how long it holds")->needs(self);
  c->footer(
      "A newer view may exist already. Pass the `token` of --json to whatever the leader changes.\n"
      "To run a command on one node at a time, use `quorumor lead --dir NODEDIR -- COMMAND`.");

  o = add_question<ViewFlags>(app, chosen, "owners", "Print the members that own a key, the primary first",
                              show_owners);
  c = app.get_subcommand("owners");
  c->add_option("KEY", o->key, "Any text, such as shard/17")->required();
  c->add_option("--replicas", o->replicas, "Number of owners; they are spread over the zones")
      ->capture_default_str()
      ->check(whole_number());
  add_scope_options(c, o->role, o->zone);
}

}  // namespace quorumor
