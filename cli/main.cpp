// The command line's entry: parses, names mistakes, runs the one command that was chosen.
#include "cli/build_info.h"
#include "cli/common/answer.h"
#include "cli/common/cli11.h"
#include "cli/common/commands.h"
#include "cli/common/mistakes.h"
#include "cli/common/value_options.h"
#include "cli/manual/manual_commands.h"
#include "crypto/primitives/secret.h"
#include "node/io/store/core_dumps.h"
#include "quorumor/version.h"
#include "wire/limits.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace {

constexpr const char* kExamples =
    "A cluster in four steps:\n"
    "  quorumor authority init --label demo --out authority\n"
    "  quorumor node init --dir n1\n"
    "  quorumor authority admit --authority authority --name n1 --role keymaster --dir n1\n"
    "  quorumor agent --dir n1 --bind 127.0.0.1:7947 --bootstrap\n"
    "Exit codes: 0 done, 1 failed, 2 wrong command or option.";

void add_commands(CLI::App& app, quorumor::Chosen& chosen) {
  app.name("quorumor");
  app.set_version_flag("--version", std::string("quorumor ") + quorumor::kVersionText);
  app.set_help_all_flag("--help-all", "Help for every subcommand");
  app.require_subcommand(0, 1);
  quorumor::add_agent_command(app, chosen, std::string(quorumor::kVersionText) + "+" + quorumor::build_commit());
  quorumor::add_config_command(app, chosen);
  quorumor::add_member_commands(app, chosen);
  quorumor::add_client_commands(app, chosen);
  quorumor::add_query_command(app, chosen);
  quorumor::add_join_command(app, chosen);
  quorumor::add_sync_command(app, chosen);
  quorumor::add_watch_commands(app, chosen);
  quorumor::add_service_commands(app, chosen);
  quorumor::add_key_commands(app, chosen);
  quorumor::add_authority_commands(app, chosen);
  quorumor::add_node_commands(app, chosen);
  quorumor::add_order_commands(app, chosen);
  quorumor::add_audit_command(app, chosen);
  quorumor::add_verify_command(app, chosen);
  quorumor::add_decode_command(app, chosen);
  quorumor::add_doctor_command(app, chosen);
  quorumor::add_debug_command(app, chosen);
  quorumor::add_dev_command(app, chosen);
}

// Scripts read the first line, which is the same as the output of --version.
int print_version(bool as_json) {
  using quorumor::limits::kVersion;
  using quorumor::limits::kVersionMin;
  std::string text = std::string("quorumor ") + quorumor::kVersionText + "\ncommit: " + quorumor::build_commit() +
                     "\nprotocol: " + std::to_string(kVersionMin) + " to " + std::to_string(kVersion) + "\n";
  boost::json::object libraries;
  for (const auto& [name, version] : quorumor::library_versions()) {
    text += name + ": " + version + "\n";
    libraries[name] = version;
  }
  return quorumor::print_answer(as_json, text,
                                {{"version", quorumor::kVersionText},
                                 {"commit", quorumor::build_commit()},
                                 {"protocol_min", kVersionMin},
                                 {"protocol_max", kVersion},
                                 {"libraries", std::move(libraries)}});
}

// `version` and `help [COMMAND...]`, as words beside the flags.
void add_words(CLI::App& app, quorumor::Chosen& chosen) {
  auto as_json = std::make_shared<bool>(false);
  auto* version = app.add_subcommand("version", "Print the version, commit, protocol range and library versions");
  version->add_flag("--json", *as_json, "Print JSON");
  version->callback([&chosen, as_json] { chosen = [as_json] { return print_version(*as_json); }; });
  auto words = std::make_shared<std::vector<std::string>>();
  auto* help = app.add_subcommand("help", "Show the help for a command");
  help->add_option("COMMAND", *words, "Such as: keys rotate");
  help->callback([&app, &chosen, words] {
    const CLI::App* about = &app;
    std::string path = app.get_name();
    for (const std::string& word : *words) {
      const auto subs = about->get_subcommands(nullptr);
      const auto found = std::find_if(subs.begin(), subs.end(), [&](auto* sub) { return sub->get_name() == word; });
      if (found == subs.end()) {
        chosen = [word] {
          return quorumor::report(quorumor::misuse("no command '" + word + "'; `quorumor help` lists all"));
        };
        return;
      }
      about = *found;
      path += " " + word;
    }
    // Not App::help, which would explain `help` itself: the command that was chosen.
    chosen = [text = about->get_formatter()->make_help(about, path, CLI::AppFormatMode::Normal)] {
      return std::printf("%s", text.c_str()) > 0 ? 0 : 1;
    };
  });
}

// Groups the commands in --help by task. CLI11 prints a group where its first command was added.
void group_commands(CLI::App& app) {
  const std::pair<const char*, std::vector<const char*>> groups[] = {
      {"Run a node", {"agent", "config", "join", "wait", "leave", "dev"}},
      {"Work with members", {"members", "tags", "forget"}},
      {"Monitor a node", {"status", "check", "metrics", "monitor", "events"}},
      {"Troubleshoot", {"why", "peers", "sync", "reachability", "rtt", "audit", "verify", "decode", "doctor", "debug"}},
      {"Send events and queries", {"event", "query"}},
      {"Manage keys and admission", {"keys", "evict", "authority", "node", "revoke", "force-leave", "enable"}},
      {"Get help", {"version", "help", "completion", "man-pages"}}};
  for (const auto& [task, commands] : groups) {
    for (const char* const command : commands) app.get_subcommand(command)->group(task);
  }
}

// Sets `chosen`, or returns the exit code. Apart from run(), so that the parser, half a megabyte, does not live as long
// as an agent does.
std::optional<int> parse(int argc, char** argv, quorumor::Chosen& chosen) {
  CLI::App app{"quorumor: secure, Byzantine-hardened gossip membership"};
  add_commands(app, chosen);
  add_words(app, chosen);
  quorumor::add_manual_commands(app, chosen);
  group_commands(app);
  quorumor::read_values_as_typed(app);
  app.footer(kExamples);  // last, so that the commands do not inherit it
  if (const auto mistake = quorumor::find_mistake(app, argc, argv)) return quorumor::report(*mistake);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& success) {
    return app.exit(success);
  } catch (const CLI::ParseError& error) {
    return quorumor::report(quorumor::usage_failure(app, error));
  }
  if (chosen) return std::nullopt;
  std::fprintf(stderr, "%s", app.help().c_str());  // of the deepest command that was named
  return 2;
}

int run(int argc, char** argv) {
  quorumor::Chosen chosen;
  const std::optional<int> done = parse(argc, argv, chosen);
  return done ? *done : chosen();
}

}  // namespace

int main(int argc, char** argv) {
  // A reader that went away and a file that grew over its limit are errors to report, not reasons to die.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  quorumor::crypto_init();
  // Every command: `node` and `authority` hold keys too, and their children (`dev`) harden themselves.
  if (const auto hardened = quorumor::forbid_core_dumps(); !hardened) return quorumor::report(hardened.error());
  try {
    return run(argc, argv);
  } catch (const std::exception& error) {  // memory, mostly
    return quorumor::report(quorumor::fail(error.what()));
  }
}
