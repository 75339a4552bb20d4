#include "cli/command_line.h"

#include "cli/authority/node_source.h"
#include "cli/client/pool_option.h"
#include "cli/common/cli11.h"
#include "cli/common/commands.h"
#include "cli/common/mistakes.h"
#include "cli/common/path_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/value_options.h"
#include "cli/dashboard/dashboard_command.h"
#include "cli/keys/order_commands.h"
#include "cli/lead/lead_command.h"
#include "cli/manual/manual_commands.h"
#include "cli/render/render_command.h"
#include "cli/root/root_commands.h"
#include "quorumor/version.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

constexpr const char* kExamples =
    "Example, a cluster of two nodes:\n"
    "  quorumor init --dir n1 --name n1 --authority authority --address 127.0.0.1:7947 --invitation invitation\n"
    "  quorumor agent --dir n1 --bind 127.0.0.1:7947 --bootstrap\n"
    "  quorumor agent --dir n2 --bind 127.0.0.1:7948 --invitation invitation --name n2\n"
    "Exit codes: 0 done, 1 failed, 2 wrong command or option.";

void add_commands(CLI::App& app, Chosen& chosen, const Program& program) {
  app.name("quorumor");
  app.set_version_flag("--version", std::string("quorumor ") + kVersionText);
  app.set_help_all_flag("--help-all", "Help for every subcommand");
  app.require_subcommand(0, 1);
  add_init_command(app, chosen);
  add_agent_command(app, chosen, std::string(kVersionText) + "+" + program.commit);
  add_config_command(app, chosen);
  add_member_commands(app, chosen);
  add_view_commands(app, chosen);
  add_lead_command(app, chosen);
  add_client_commands(app, chosen);
  add_event_command(app, chosen);
  add_query_command(app, chosen);
  add_call_command(app, chosen);
  add_send_command(app, chosen);
  add_state_commands(app, chosen);
  add_signers_command(app, chosen);
  add_payloads_command(app, chosen);
  add_sites_command(app, chosen);
  add_join_command(app, chosen);
  add_sync_command(app, chosen);
  add_watch_commands(app, chosen);
  add_access_command(app, chosen);
  add_dashboard_command(app, chosen);
  add_render_command(app, chosen);
  add_service_commands(app, chosen);
  add_export_command(app, chosen);
  add_apply_command(app, chosen);
  add_key_commands(app, chosen);
  add_authority_commands(app, chosen);
  add_root_commands(app, chosen);
  add_node_commands(app, chosen);
  add_audit_command(app, chosen);
  add_verify_command(app, chosen);
  add_decode_command(app, chosen);
  add_doctor_command(app, chosen);
  add_debug_command(app, chosen);
  add_dev_command(app, chosen);
}

// `version` and `help [COMMAND...]`, as words beside the flags.
void add_words(CLI::App& app, Chosen& chosen, const Program& program) {
  auto as_json = std::make_shared<bool>(false);
  auto* version = app.add_subcommand("version", "Print the version, commit, protocol and library versions");
  version->add_flag("--json", *as_json, "Print JSON");
  version->callback(
      [&chosen, as_json, print = program.print_version] { chosen = [as_json, print] { return print(*as_json); }; });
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
        chosen = [word] { return report(misuse("no command '" + word + "'; `quorumor help` lists all")); };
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
      {"Run a node", {"init", "agent", "config", "join", "wait", "leave", "dev"}},
      {"Work with members", {"members", "sites", "tags", "forget", "view", "leader", "owners", "lead"}},
      {"Monitor a node", {"status", "check", "access", "metrics", "monitor", "events", "dashboard"}},
      {"Troubleshoot", {"why", "peers", "sync", "reachability", "rtt", "audit", "verify", "decode", "doctor", "debug"}},
      {"Send and share data", {"event", "signers", "query", "call", "send", "state", "payloads", "render"}},
      {"Manage keys and admission", {"export", "apply", "keys", "evict", "authority", "root", "node"}},
      {"Get help", {"version", "help", "completion", "man-pages"}}};
  for (const auto& [task, commands] : groups) {
    for (const char* const command : commands) app.get_subcommand(command)->group(task);
  }
}

Chosen refusal(const Failure& failure) {
  return [failure] { return report(failure); };
}

Chosen printing(const std::string& text, std::FILE* stream, int code) {
  return [text, stream, code] {
    std::fputs(text.c_str(), stream);
    return code;
  };
}

constexpr const char* kPackagedDirectory = "/var/lib/quorumor";  // of the systemd unit

// The --dir of a command that uses an existing node, or nullptr.
CLI::Option* node_directory_of(CLI::App& command) {
  CLI::Option* const dir = command.get_option_no_throw("--dir");
  return dir != nullptr && dir->get_envname() == kDirectoryVariable && command.get_name() != "init" ? dir : nullptr;
}

// An empty QUORUMOR_DIR usually comes from a mistake in a script, so it does not mean the packaged agent.
bool means_packaged_agent(CLI::App& parsed) {
  if (!parsed.get_subcommands().empty()) return means_packaged_agent(*parsed.get_subcommands().front());
  const CLI::Option* const dir = node_directory_of(parsed);
  std::error_code ignored;
  return dir != nullptr && dir->empty() && std::getenv(kDirectoryVariable) == nullptr &&
         std::filesystem::is_directory(kPackagedDirectory, ignored);
}

void choose_packaged_agent(CLI::App& app) {
  if (CLI::Option* const dir = node_directory_of(app)) dir->add_result(std::string(kPackagedDirectory));
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; })) choose_packaged_agent(*command);
}

// The words are parsed again if they mean the packaged agent, and with --pool once `pool_directory` is known.
Chosen parse_words(const std::vector<std::string>& words, const Program& program, const std::string& pool_directory,
                   bool is_packaged = false) {
  std::vector<const char*> pointers;
  pointers.reserve(words.size());
  for (const std::string& word : words) pointers.push_back(word.c_str());
  const int argc = static_cast<int>(pointers.size());
  const char* const* const argv = pointers.data();
  Chosen chosen;
  PoolChoice choice;
  CLI::App app{"quorumor: secure, Byzantine-hardened gossip membership"};
  add_commands(app, chosen, program);
  add_words(app, chosen, program);
  add_manual_commands(app, chosen);
  add_pool_options(app, choice, pool_directory);
  group_commands(app);
  read_values_as_typed(app);
  app.footer(kExamples);  // last, so that the commands do not inherit it
  if (is_packaged) choose_packaged_agent(app);
  if (const auto mistake = find_mistake(app, argc, argv)) return refusal(*mistake);
  try {
    parse_as_typed(app, {words.begin() + std::min(argc, 1), words.end()});
  } catch (const CLI::Success& success) {
    std::ostringstream out;
    const int code = app.exit(success, out, out);
    return printing(out.str(), stdout, code);
  } catch (const CLI::ParseError& error) {
    if (!is_packaged && means_packaged_agent(app)) return parse_words(words, program, pool_directory, true);
    return refusal(usage_failure(app, error));
  }
  learn_suggestions(app);
  if (!chosen) return printing(app.help(), stderr, 2);  // of the deepest command that was named
  if (choice.pool.empty() || !pool_directory.empty()) return chosen;
  return [words, program, choice] {
    const auto directory = directory_of(choice);
    return directory ? parse_words(words, program, directory.value())() : report(directory.error());
  };
}

}  // namespace

Chosen parse_command_line(int argc, const char* const* argv, const Program& program) {
  return parse_words({argv, argv + argc}, program, {});
}

}  // namespace quorumor
