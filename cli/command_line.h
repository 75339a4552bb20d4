// Parses the command line and names mistakes. Parsing runs no command and prints nothing, so it can be fuzzed.
#pragma once

#include "cli/common/commands.h"

#include <string>

namespace quorumor {

// What only the program knows of its build.
struct Program {
  std::string commit;
  int (*print_version)(bool as_json) = nullptr;
};

// Ensures: the result runs the command, or prints the help or the mistake; it returns the exit code. The parser, half a
// megabyte, is gone by then, so it does not live as long as an agent does.
Chosen parse_command_line(int argc, const char* const* argv, const Program& program);

}  // namespace quorumor
