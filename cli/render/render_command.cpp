#include "cli/render/render_command.h"

#include "agent/init_duties.h"
#include "base/names.h"
#include "base/typed_text.h"
#include "cli/client/asking.h"
#include "cli/common/value_options.h"
#include "cli/render/built_in.h"
#include "cli/render/follower.h"
#include "services/state/check_results.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumor::render {
namespace {

struct Flags {
  std::string source, dir, out, name, role, zone, trusted;
  std::string service = "backend", domain = "cluster.internal";
  std::vector<std::string> tags, healthy;
  Commands commands;
  Pacing pacing;
  unsigned port = 0, min = 0;
  bool all = false, once = false, show = false;
};

std::optional<std::string_view> find_built_in(const std::string& name) {
  for (const BuiltIn& known : kBuiltIn) {
    if (known.name == word_from(name)) return known.source;
  }
  return std::nullopt;
}

Fallible<std::string> read_source(const std::string& source) {
  if (const auto known = find_built_in(source)) return std::string(*known);
  BOOST_OUTCOME_TRY(const auto bytes, read_file(source, Template::kSizeMax, Privacy::open));
  if (!bytes) return misuse("there is no template " + source + "; give a file, or nginx, haproxy, hosts or prometheus");
  return std::string(as_text(*bytes));
}

Fallible<void> add_terms(const Flags& o, Selection& out) {
  const auto add = [&out](const char* option, const std::string& value, const std::string& key = {}) -> MemberFilter& {
    return (out.terms[{option, key}] = {value, {}}).filter;
  };
  if (!o.zone.empty()) add("--zone", o.zone).zone = o.zone;
  if (!o.role.empty()) add("--role", o.role).role = o.role;
  if (!o.name.empty()) {
    BOOST_OUTCOME_TRY(add("--name", o.name).name, parse_regex(o.name, "--name"));
  }
  for (const std::string& check : o.healthy) {
    const std::string name = word_from(check);
    if (!is_check_name(name)) return misuse("--healthy '" + check + "': the name of a check has " + kCheckNameRule);
    add("--healthy", check, name).healthy = {name};
  }
  for (const std::string& tag : o.tags) {
    const std::size_t equals = tag.find('=');
    if (equals == std::string::npos || equals == 0) {
      return misuse("--tag '" + tag + "' must have the form KEY=VALUE, such as role=web");
    }
    const std::string key = tag.substr(0, equals);
    BOOST_OUTCOME_TRY(add("--tag", tag, key).tags[key], parse_regex(tag.substr(equals + 1), "--tag"));
  }
  return success();
}

Fallible<Template> load_template(const Flags& o) {
  BOOST_OUTCOME_TRY(const std::string source, read_source(o.source));
  BOOST_OUTCOME_TRY(Template form, Template::parse(source, o.source));
  if (o.port == 0 && (form.names().contains("port") || form.names().contains("target"))) {
    return misuse("the template " + o.source + " needs the port of the members' service; give --port");
  }
  return form;
}

Fallible<Selection> selection_of(const Flags& o) {
  Selection out;
  BOOST_OUTCOME_TRYV(add_terms(o, out));
  out.all = o.all;
  if (!o.trusted.empty()) {
    BOOST_OUTCOME_TRY(out.trusted.emplace().name, parse_regex(o.trusted, "--trust-address"));
    warn_of_wildcard(o.trusted, "--trust-address");
  }
  const std::string domain = member_name_from(o.domain);
  if (!is_domain(domain)) return misuse("--domain '" + o.domain + "' is not a DNS name, such as cluster.internal");
  if (!escape(Format::word, o.service)) {
    return misuse("--service '" + o.service + "' is not one word; use letters, digits, '.', '_' and '-'");
  }
  out.options = {{"service", o.service}, {"domain", domain}};
  if (o.port != 0) out.options["port"] = std::to_string(o.port);
  return out;
}

Wanted wanted_by(const Flags& o, const Template& form) {
  constexpr std::string_view kState = "state.";
  Wanted out{{}, form.names().contains("leader") || form.names().contains("is_leader"), o.role, o.zone};
  out.addresses = form.names().contains("address") || form.names().contains("target");
  for (const std::string& name : form.names()) {
    if (name.starts_with(kState)) out.state_keys.insert(name.substr(kState.size()));
  }
  return out;
}

Fallible<int> run(const Flags& o) {
  obey_signals_as_init();
  if (o.show) {
    BOOST_OUTCOME_TRY(const std::string source, read_source(o.source));
    return print_all(source);
  }
  if (!o.out.empty() && !o.once) Follower::hold_hangups();
  BOOST_OUTCOME_TRY(Template form, load_template(o));
  BOOST_OUTCOME_TRY(const Selection selection, selection_of(o));
  if (o.dir.empty()) return misuse("--dir is required; give the node's directory, or the agent's read_only_dir");
  AgentReader reader(o.dir, wanted_by(o, form));
  const Lister lister(form, selection);
  if (o.out.empty()) {
    BOOST_OUTCOME_TRY(const Listing listing, list_once(reader, lister));
    BOOST_OUTCOME_TRYV(check_minimum(listing.entries.size(), o.min));
    return print_all(form.expand(selection.options, entries_of(listing)));
  }
  std::error_code ignored;
  if (!find_built_in(o.source) && std::filesystem::equivalent(o.source, o.out, ignored)) {
    return misuse("--out is the template; give another file");
  }
  // The other process may be a --once, which ends soon, or a follower, which never ends.
  const std::chrono::seconds patience{o.once ? 30 : 0};
  BOOST_OUTCOME_TRY(OutputFile file, OutputFile::open(o.out, patience));
  if (may_exist(file.path())) reader.protect_old_file();
  Publisher publisher(form, selection.options, std::move(file), o.commands, o.min);
  Follower follower(reader, lister, publisher, o.pacing);
  const auto reread = [&]() -> Fallible<void> {
    BOOST_OUTCOME_TRY(form, load_template(o));
    reader.set_wanted(wanted_by(o, form));
    return success();
  };
  if (!o.once) follower.run(reread);
  BOOST_OUTCOME_TRYV(follower.run_once());
  return 0;
}

void add_selection(CLI::App* c, Flags& o) {
  c->add_option("--healthy", o.healthy, "Only members whose health check of this name passes; may repeat")
      ->allow_extra_args(false);
  c->add_option("--tag", o.tags, "KEY=REGEX: only members whose tag matches as a whole; may repeat")
      ->allow_extra_args(false);
  c->add_option("--role", o.role, "Only members with this role in their credential");
  c->add_option("--zone", o.zone, "Only members of this zone");
  c->add_option("--name", o.name, "Only names that match this regular expression as a whole");
  c->add_flag("--all", o.all, "Also list members that are not usable, unless they have left or are evicted");
  c->add_option("--trust-address", o.trusted,
                "List names that match this regular expression at the address that they claim, although they have not "
                "answered there");
  c->add_option("--port", o.port, "The port of the members' service")->check(CLI::Range(1U, 65535U));
  c->add_option("--service", o.service, "The name of the nginx upstream or HAProxy backend (backend)");
  c->add_option("--domain", o.domain, "The domain of the members' host names (cluster.internal)");
}

}  // namespace
}  // namespace quorumor::render

namespace quorumor {

void add_render_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("render", "Keep a file current from the members, such as a load balancer's backends");
  auto o = std::make_shared<render::Flags>();
  add_path(c, "TEMPLATE", o->source, "nginx, haproxy, hosts, prometheus, or a Mustache file")->required();
  add_node_directory(c, o->dir, "The running node's directory, or its agent's read_only_dir");
  auto* const out = add_path(c, "--out", o->out, "The file to keep current; without it, print the result once");
  add_path(c, "--exec", o->commands.exec, "Shell command to run after each change; retried until it succeeds")
      ->needs(out);
  add_path(c, "--test", o->commands.test, "Shell command that must accept the new content, in $QUORUMOR_FILE")
      ->needs(out);
  c->add_flag("--once", o->once, "Update the file once and exit; exit 1 if that fails");
  render::add_selection(c, *o);
  c->add_option("--min", o->min, "Keep the last good file while fewer members than this would be listed (0)")
      ->check(CLI::Range(0U, 1'000'000U));
  add_duration(c, "--quiet-time", o->pacing.quiet, "Write when the result has not changed for this long (1s)", 0s, 1h);
  add_duration(c, "--delay-max", o->pacing.delay_max, "Write after this long, even if changes continue (5s)", 0s, 1h);
  c->add_flag("--show-template", o->show, "Print the template itself, to adapt it")->excludes(out);
  c->footer(
      "Example: quorumor render nginx --healthy web --port 8080 --out web.conf --exec 'nginx -s reload' --dir n1\n"
      "The file stays as it is while the agent is away, starting or leaving. SIGHUP reads the template again.\n"
      "Processes that write to one directory run --exec one at a time. See docs/reference/templates.md.");
  run_with(c, o, chosen, render::run);
}

}  // namespace quorumor
