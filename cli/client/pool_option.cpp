#include "cli/client/pool_option.h"

#include "agent/pool_list.h"
#include "base/duration_text.h"
#include "cli/common/path_option.h"

#include <thread>

namespace quorumor {

void add_pool_options(CLI::App& app, PoolChoice& choice, const std::string& replacement) {
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; })) {
    add_pool_options(*command, choice, replacement);
  }
  CLI::Option* const dir = app.get_option_no_throw("--dir");
  if (dir == nullptr || dir->get_envname() != kDirectoryVariable) return;
  if (app.get_name() == "init" || app.get_option_no_throw("--pool") != nullptr) return;
  dir->transform([&choice, replacement](const std::string& given) {
    choice.directory = given;
    return replacement.empty() ? given : replacement;
  });
  const auto take = [&app, &choice](const std::string& name) {
    choice.pool = name;
    if (app.get_name() != "wait") return;
    choice.patience = parse_duration(app.get_option("--timeout")->as<std::string>()).value_or(Duration{});
  };
  app.add_option_function<std::string>("--pool", take, "The agent's pool (default: the one in --dir)");
}

Fallible<std::string> directory_of(const PoolChoice& choice) {
  constexpr std::chrono::milliseconds kLookPause{100};
  const auto until = std::chrono::steady_clock::now() + choice.patience;
  for (;;) {
    const auto found = find_pool(choice.directory, choice.pool);
    if (found) return found.value().string();
    if (std::chrono::steady_clock::now() >= until) return found.error();
    std::this_thread::sleep_for(kLookPause);
  }
}

}  // namespace quorumor
