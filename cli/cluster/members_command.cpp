// `members`, `forget` and `tags`: who is in the cluster, and what each says about itself.
#include "base/typed_text.h"
#include "cli/client/admin_client.h"
#include "cli/client/asking.h"
#include "cli/cluster/members_view.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "cli/common/value_options.h"
#include "membership/state/forget_member.h"
#include "node/api/operations.h"
#include "services/state/check_results.h"

#include <unistd.h>

#include <thread>

namespace quorumor {
namespace {

struct MembersOptions {
  std::string dir, state, name, zone, role, near;
  std::vector<std::string> tags, healthy;
  bool json = false, detailed = false, watch = false, failed = false, not_failed = false, usable = false;
};

struct TagsOptions {
  std::string dir;
  std::vector<std::string> set, gone;
  bool json = false;
};

// "k=v"; the value may be empty, and may contain '='.
Fallible<std::pair<std::string, std::string>> split_tag(const std::string& text, const std::string& option) {
  const std::size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0) {
    return misuse(option + " '" + text + "' must have the form KEY=VALUE, such as role=web");
  }
  return std::pair{text.substr(0, equals), text.substr(equals + 1)};
}

Fallible<MemberFilter> filter_of(const MembersOptions& o) {
  MemberFilter out;
  if (!o.state.empty()) out.state = o.state;
  if (o.failed || o.not_failed) out.failed = o.failed;
  out.usable = o.usable || !o.healthy.empty();
  for (const std::string& name : o.healthy) {
    if (!is_check_name(out.healthy.emplace_back(word_from(name)))) {
      return misuse("--healthy '" + printable(name) + "': the name of a check has " + kCheckNameRule);
    }
  }
  if (!o.zone.empty()) out.zone = o.zone;
  if (!o.role.empty()) out.role = o.role;
  if (!o.name.empty()) {
    BOOST_OUTCOME_TRY(out.name, parse_regex(o.name, "--name"));
    warn_of_wildcard(o.name, "--name");
  }
  for (const std::string& text : o.tags) {
    BOOST_OUTCOME_TRY(const auto tag, split_tag(text, "--tag"));
    BOOST_OUTCOME_TRY(auto value, parse_regex(tag.second, "--tag"));
    warn_of_wildcard(tag.second, "--tag");
    out.tags[tag.first] = std::move(value);
  }
  return out;
}

Fallible<std::string> listing_of(const MembersOptions& o, const api::Members& shown, MembersWatch& watch) {
  if (!o.near.empty()) {
    BOOST_OUTCOME_TRYV(check_member_name(o.near));
    BOOST_OUTCOME_TRY(const auto distances, call_agent(o.dir, ListDistances{o.near}));
    return o.json ? near_members_json(shown, distances) + "\n" : near_members_text(shown, distances, o.detailed);
  }
  if (o.json) return api::json_text(shown) + "\n";
  return o.watch ? watch.next(shown, o.detailed) : members_text(shown, o.detailed);
}

Fallible<int> list_members(const MembersOptions& o) {
  constexpr std::chrono::seconds kPause{2};
  BOOST_OUTCOME_TRY(const MemberFilter filter, filter_of(o));
  // In place on a terminal; elsewhere one table after the other.
  const std::string clear = ::isatty(STDOUT_FILENO) == 1 ? "\x1b[H\x1b[J" : "";
  MembersWatch watch;
  for (;;) {
    BOOST_OUTCOME_TRY(const auto all, ask_members(o.dir, required_name_parts(o.name)));
    BOOST_OUTCOME_TRY(const std::string text, listing_of(o, filter_members(all, filter), watch));
    if (!o.watch) {
      BOOST_OUTCOME_TRYV(print_all(text));
      break;
    }
    if (!print_now(o.json ? text : clear + text + (clear.empty() ? "\n" : ""))) return 0;
    std::this_thread::sleep_for(kPause);
  }
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
  return exit_if_joined(o.dir, status);
}

struct ForgetOptions {
  std::string dir, name;
  bool json = false;
};

Fallible<int> forget(const ForgetOptions& o) {
  BOOST_OUTCOME_TRYV(check_member_name(o.name));
  boost::json::object out;
  out["forgotten"] = o.name;
  if (const auto forgotten = call_agent(o.dir, api::Forget{o.name}); !forgotten) {
    if (!forgotten.error().message.ends_with(to_string(NotForgotten{o.name}))) return forgotten.error();
    return print_answer(o.json, "This node lists no member " + o.name + ", so there is nothing to forget.\n", out);
  }
  return print_answer(o.json, "Forgot " + o.name + " at this node; it is listed again if its agent returns.\n", out);
}

Fallible<int> tags(const TagsOptions& o) {
  TagChanges changes;
  for (const std::string& text : o.set) {
    BOOST_OUTCOME_TRY(auto tag, split_tag(text, "--set"));
    BOOST_OUTCOME_TRYV(check_tag(tag.first, tag.second));
    changes[std::move(tag.first)] = std::move(tag.second);
  }
  for (const std::string& key : o.gone) {
    if (!changes.emplace(key, std::nullopt).second) return misuse("tag " + key + " is both set and deleted");
  }
  if (!changes.empty()) {
    BOOST_OUTCOME_TRYV(ask_status(o.dir));
    BOOST_OUTCOME_TRYV(call_agent(o.dir, api::EditTags::of(changes)));
  }
  BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
  std::vector<Row> rows;
  for (const auto& [key, value] : status.tags) rows.push_back({key, value});
  return print_answer(o.json, rows.empty() ? "This node has no tags.\n" : render_table({"KEY", "VALUE"}, rows),
                      api::to_json(status.tags).as_object());
}

}  // namespace

void add_member_commands(CLI::App& app, Chosen& chosen) {
  const auto m = add_question<MembersOptions>(app, chosen, "members",
                                              "List the cluster's members, as this node sees them", list_members);
  auto* c = app.get_subcommand("members");
  c->add_option("--state", m->state, "Only members in this state")
      ->check(CLI::IsMember({"alive", "unconfirmed", "suspect", "unreachable", "dead", "left", "evicted"}));
  c->add_option("--name", m->name, "Only names that match this regular expression as a whole: web-.*");
  c->add_option("--tag", m->tags, "KEY=REGEX: only members whose tag matches as a whole; may repeat");
  c->add_option("--role", m->role, "Only members with this role in their credential: keymaster");
  c->add_option("--zone", m->zone, "Only members of this zone");
  auto* const failed = c->add_flag("--failed", m->failed, "Only failed members: dead, or not answering this node");
  c->add_flag("--not-failed", m->not_failed, "Leave out failed members")->excludes(failed);
  c->add_flag("--usable", m->usable, "Only members that can take work: heard from, and not failed or gone");
  c->add_option("--healthy", m->healthy, "Only usable members whose health check of this name passes; may repeat");
  c->add_option("--near", m->near, "Sort by round-trip time from this member, and show it")->transform(typed_member);
  c->add_flag("--detailed", m->detailed, "Show ids, tags, protocol versions, releases and hybrid TLS too");
  c->add_flag("--watch", m->watch, "Refresh every two seconds and show changes, until Ctrl-C");

  const auto f =
      add_question<ForgetOptions>(app, chosen, "forget",
                                  "Remove a dead, unreachable, evicted or left member from this node's list", forget);
  c = app.get_subcommand("forget");
  c->add_option("NAME", f->name, "The member's name, or its id")->transform(typed_member)->required();
  c->footer("This affects only this node's list. Every node does it automatically after `reap_after`.");

  const auto t = add_question<TagsOptions>(app, chosen, "tags", "Show or change this node's tags", tags);
  c = app.get_subcommand("tags");
  c->add_option("--set", t->set, "KEY=VALUE to add or replace; may repeat");
  c->add_option("--delete", t->gone, "A key to remove; may repeat");
  c->footer(
      "Members get changes at once, and the node keeps them when it restarts. All tags together have 512 bytes at "
      "most.\n"
      "Example: quorumor tags --set role=web --set weight=3 --delete old --dir n1");
}

}  // namespace quorumor
