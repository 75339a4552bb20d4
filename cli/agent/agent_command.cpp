#include "agent/agent.h"
#include "agent/init_duties.h"
#include "agent/pool_settings.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "cli/agent/agent_flags.h"
#include "cli/agent/settings_report.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"

#include <algorithm>
#include <memory>

namespace quorumor {
namespace {

TomlValue text_value(const std::string& text) { return {TomlValue::Kind::text, text, false, {}}; }

// What the command line says, in the terms of the table of settings. A flag that was not given is empty.
std::vector<GivenSetting> given_flags(const AgentFlags& o) {
  std::vector<GivenSetting> out;
  const std::pair<const char*, const std::string&> texts[] = {{"preset", o.preset},
                                                              {"dir", o.dir},
                                                              {"advertise", o.advertise},
                                                              {"log", o.log},
                                                              {"log_level", o.log_level},
                                                              {"http", o.http},
                                                              {"invitation", o.invitation},
                                                              {"name", o.name},
                                                              {"serf_rpc", o.serf_rpc},
                                                              {"serf_rpc_auth_file", o.serf_rpc_auth_file},
                                                              {"root", o.root}};
  for (const auto& [key, text] : texts) {
    if (!text.empty()) out.push_back(given_by_flag("", key, text_value(text)));
  }
  const std::pair<const char*, const std::vector<std::string>&> lists[] = {{"bind", o.bind}, {"join", o.join}};
  for (const auto& [key, texts_given] : lists) {
    if (!texts_given.empty()) out.push_back(given_by_flag("", key, {TomlValue::Kind::texts, {}, false, texts_given}));
  }
  const std::pair<const char*, const std::string&> numbers[] = {{"beta", o.beta}, {"epsilon", o.epsilon}};
  for (const auto& [key, text] : numbers) {
    if (!text.empty()) out.push_back(given_by_flag("bootstrap", key, {TomlValue::Kind::number, text, false, {}}));
  }
  const std::pair<const char*, const std::string&> keys[] = {{"passphrase_file", o.passphrase_file},
                                                             {"passphrase_credential", o.passphrase_credential}};
  for (const auto& [key, text] : keys) {
    if (!text.empty()) out.push_back(given_by_flag("keys", key, text_value(text)));
  }
  if (!o.suite.empty()) out.push_back(given_by_flag("bootstrap", "suite", text_value(o.suite)));
  const std::pair<const char*, const std::string&> switches[] = {{"defense", o.defense},
                                                                 {"path_attacker", o.path_attacker}};
  for (const auto& [key, text] : switches) {
    if (!text.empty()) out.push_back(given_by_flag("bootstrap", key, {TomlValue::Kind::flag, {}, text == "on", {}}));
  }
  if (o.views) out.push_back(given_by_flag("bootstrap", "views", {TomlValue::Kind::flag, {}, true, {}}));
  if (o.voters) out.push_back(given_by_flag("bootstrap", "voters", {TomlValue::Kind::flag, {}, true, {}}));
  return out;
}

// A bootstrap of a pool that exists elsewhere would split it, so with several pools nothing is assumed.
std::optional<std::string> pool_flag_problem(const AgentFlags& o, const AgentSettings& settings) {
  std::vector<std::string> names;
  for (const AgentSettings& pool : settings.pools) names.push_back(pool.pool);
  if (!o.pools.empty() && !o.bootstrap)
    return "--pool says which pools --bootstrap starts; an agent runs all its pools";
  if (o.pools.empty() && o.bootstrap && names.size() > 1) {
    return "--bootstrap needs --pool NAME for each pool that it starts; the pools are " + comma_list(names);
  }
  for (const std::string& name : o.pools) {
    if (std::find(names.begin(), names.end(), name) == names.end()) return "--pool: " + no_such_pool(name, names);
  }
  return std::nullopt;
}

int run(const AgentFlags& o, const std::string& release) {
  obey_signals_as_init();
  const auto loaded = load_agent(o);
  if (!loaded) return report_all(loaded.error());
  if (loaded.value().settings.dir.empty()) {
    return report_all(
        {o.config.empty()
             ? "--dir is required (the node's directory, from `quorumor node init`); `quorumor agent --help` tells more"
             : o.config + ": dir is not set; set it there, or give --dir"});
  }
  AgentOptions options{loaded.value().settings, o.bootstrap, {}, release, o.pools};
  if (!o.config.empty() || !options.settings.config_dir.empty()) {
    options.reread = [&o] { return load_agent(o); };
  }
  return run_agent(options);
}

}  // namespace

Result<EffectiveSettings, Problems> load_agent(const AgentFlags& o) {
  const bool any =
      !o.beta.empty() || !o.epsilon.empty() || !o.suite.empty() || !o.defense.empty() || !o.path_attacker.empty();
  if (any && !o.bootstrap) {
    return Problems{
        "--beta, --epsilon, --suite, --defense and --path-attacker apply to the whole cluster; give them with "
        "--bootstrap only"};
  }
  if ((o.views || o.voters) && !o.bootstrap) {
    return Problems{std::string(o.views ? "--views" : "--voters") +
                    " applies to a new cluster; give it with --bootstrap only. A joining node needs no option"};
  }
  BOOST_OUTCOME_TRY(auto out, load_settings(o.config, given_flags(o)));
  if (const auto problem = pool_flag_problem(o, out.settings)) return Problems{*problem};
  return out;
}

void add_agent_flags(CLI::App* c, AgentFlags& o) {
  const auto not_empty =
      CLI::Validator([](const std::string& text) { return text.empty() ? std::string("is empty") : std::string(); },
                     "");
  add_path(c, "--dir", o.dir,
           "The node's directory, from `quorumor node init` and `install`; required, unless " +
               std::string(kDirectoryVariable) + " has it");
  c->add_option("--bind", o.bind,
                "HOST[:PORT] or INTERFACE[:PORT] to listen on, for UDP and TCP; may repeat (all addresses, port 7947)");
  c->add_option("--advertise", o.advertise,
                "HOST[:PORT] at which others reach this node (found from --bind and the routing table)")
      ->check(not_empty);
  c->add_option("--join", o.join, "HOST[:PORT] of a member to join through; may repeat");
  add_path(c, "--invitation", o.invitation,
           "File from `quorumor authority invite`: admits this node at its first start");
  c->add_option("--name", o.name, "With --invitation: this node's name (the host name)")->check(not_empty);
  c->add_option("--root", o.root, "Fingerprint of the root that may replace the authority (the one that it names)")
      ->check(not_empty);
  c->add_flag("--bootstrap", o.bootstrap, "Start a new cluster (its first node; needs the keymaster role)");
  c->add_option("--pool", o.pools, "With --bootstrap and several [[pool]] tables: the pool to start; may repeat")
      ->transform([](const std::string& name) { return word_from(name); });
  c->add_option("--http", o.http,
                "HOST[:PORT] or :PORT at which to serve /metrics, /healthz and /readyz (off; port 9947)")
      ->check(not_empty);
  c->add_option("--serf-rpc", o.serf_rpc, "HOST[:PORT] at which to serve Serf's RPC (off; port 7373)")
      ->check(not_empty);
  add_path(c, "--serf-rpc-auth-file", o.serf_rpc_auth_file,
           "File with the key that clients of --serf-rpc must send; required off loopback");
  c->add_option("--preset", o.preset, "Timing: lan, wan or local (lan)")->check(not_empty);
  c->add_option("--log", o.log, "Format of log lines: text, json or journal (text)")->check(not_empty);
  c->add_option("--log-level", o.log_level, "debug, info, warning or error (info)")->check(not_empty);
  c->add_option("--beta", o.beta, "With --bootstrap: the fraction of members that may lie, 0 to 0.333333 (0.1)")
      ->check(not_empty);
  c->add_option("--epsilon", o.epsilon,
                "With --bootstrap: accepted probability of a bad draw of observers per epoch, 1e-2 to 1e-18 (1e-4)")
      ->check(not_empty);
  c->add_option("--suite", o.suite, "With --bootstrap: chacha20-poly1305 or aes-256-gcm (chacha20-poly1305)")
      ->check(not_empty);
  c->add_option("--defense", o.defense, "With --bootstrap: on, or off for plain SWIM (on)")
      ->check(CLI::IsMember({"on", "off"}));
  c->add_option("--path-attacker", o.path_attacker,
                "With --bootstrap: on draws more observers, to resist liars aided by an on-path attacker (off)")
      ->check(CLI::IsMember({"on", "off"}));
  c->add_flag("--views", o.views, "With --bootstrap: agree on views, for `quorumor view`, `leader` and `owners`");
  c->add_flag("--voters", o.voters, "With --bootstrap --views: only members with the role `voter` vote");
  c->add_option("--passphrase-file", o.passphrase_file,
                "File with the passphrase of a sealed identity and ring ('-': standard input)")
      ->check(not_empty);
  c->add_option("--passphrase-credential", o.passphrase_credential,
                "The same passphrase, from systemd's LoadCredential=")
      ->check(not_empty);
}

void add_agent_command(CLI::App& app, Chosen& chosen, const std::string& release) {
  auto* c = app.add_subcommand("agent", "Run the agent until Ctrl-C or `quorumor leave`");
  auto o = std::make_shared<AgentFlags>();
  add_path(c, "--config", o->config, "TOML configuration file; flags override it. See `quorumor config example`");
  add_agent_flags(c, *o);
  c->footer(
      "Examples:\n"
      "  quorumor agent --dir /var/lib/quorumor --bind 192.0.2.7 --bootstrap\n"
      "  quorumor agent --dir /var/lib/quorumor --join 192.0.2.7\n"
      "  quorumor agent --dir /var/lib/quorumor --invitation web.invitation\n"
      "  quorumor agent --config /etc/quorumor/agent.toml\n"
      "Each setting can also be a variable, such as QUORUMOR_JOIN. Flags override variables, and those the file.\n"
      "Exit codes: 0 left, 1 failed, 2 wrong command or configuration, 3 revoked by the authority, 4 its identity is "
      "used elsewhere.\n"
      "Signals: SIGTERM, SIGINT and SIGQUIT leave first; SIGHUP reloads log_level, tags, rules, handlers, health "
      "checks and new join addresses.");
  c->callback([o, &chosen, release] { chosen = [o, release] { return run(*o, release); }; });
}

}  // namespace quorumor
