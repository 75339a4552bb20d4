// How commands read a payload from their arguments, and print one.
#pragma once

#include "base/failure.h"
#include "cli/common/cli11.h"

#include <optional>
#include <string>

namespace quorumor {

struct PayloadSource {
  std::string what;  // the argument's name in the help: PAYLOAD or VALUE
  std::optional<std::string> argument;
  std::string file;

  bool is_given() const noexcept { return argument || !file.empty(); }
};

// Adds the argument `what` and --file. Requires: `into` lives as long as the command.
void add_payload_source(CLI::App* command, PayloadSource& into, const std::string& what, const std::string& help);
// Empty if none is given. More than limits::kLargePayload is a usage error, and the rest is not read.
Fallible<std::string> read_payload(const PayloadSource& source);

// Writes exactly these bytes to a file or a pipe. A terminal gets '?' for control characters, and a final newline.
Fallible<int> print_payload(const std::string& bytes);
// For a terminal: keeps tabs, and replaces each newline by `newline`.
std::string printable_lines(const std::string& text, const std::string& newline);

// A usage error unless an application may send events and messages of this name.
Fallible<void> check_sendable_name(const std::string& name);

}  // namespace quorumor
