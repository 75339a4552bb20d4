#include "cli/manual/manual_commands.h"

#include "cli/common/answer.h"
#include "cli/common/cli11.h"
#include "cli/common/path_option.h"
#include "cli/manual/completion.h"
#include "cli/manual/man_page.h"

#include <filesystem>
#include <fstream>
#include <memory>

namespace quorumor {
namespace {

std::string completion_script(const CommandInfo& program, const std::string& shell) {
  if (shell == "bash") return bash_completion(program);
  return shell == "zsh" ? zsh_completion(program) : fish_completion(program);
}

int write_man_pages(const CommandInfo& program, const std::filesystem::path& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return report(fail("cannot create " + folder.string() + ": " + error.message()));
  for (const CommandInfo* command : all_commands(program)) {
    const std::filesystem::path path = folder / (man_page_name(*command) + ".1");
    std::ofstream file(path);
    file << man_page(program, *command) << std::flush;
    if (!file) return report(fail("cannot write " + path.string() + "; check its permissions and the free space"));
  }
  return 0;
}

}  // namespace

void add_manual_commands(CLI::App& app, Chosen& chosen) {
  const std::string& name = app.get_name();
  auto shell = std::make_shared<std::string>();
  auto* command = app.add_subcommand("completion", "Print a completion script for bash, zsh or fish");
  command->add_option("SHELL", *shell, "The shell")->required()->check(CLI::IsMember({"bash", "zsh", "fish"}));
  command->footer("The packages install these scripts. To load one by hand:\n  source <(" + name +
                  " completion bash)\n  source <(" + name + " completion zsh)\n  " + name +
                  " completion fish | source");
  command->callback([&app, &chosen, shell] {
    chosen = [script = completion_script(describe_program(app), *shell)] { return print_answer(false, script, {}); };
  });

  auto folder = std::make_shared<std::string>();
  command = app.add_subcommand("man-pages", "Write a man page for each command");
  add_path(command, "DIRECTORY", *folder, "Where to write the pages; created if missing")->required();
  command->footer("Example:\n  " + name + " man-pages ~/.local/share/man/man1");
  command->callback([&app, &chosen, folder] {
    chosen = [program = describe_program(app), folder] { return write_man_pages(program, *folder); };
  });
}

}  // namespace quorumor
