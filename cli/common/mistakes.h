// Finds mistyped words on the command line, before CLI11 parses it. Why: for `amdit` or `--lable`, CLI11 alone says "a
// subcommand is required" or "--label is required".
#pragma once

#include "base/failure.h"

#include <optional>
#include <string>

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace quorumor {

// The first unknown subcommand (at any level) or unknown long option, with a similar known word, or the first long
// option whose value is empty or is an option itself. Nothing if there is none; CLI11 checks other values and required
// options.
std::optional<Failure> find_mistake(const CLI::App& app, int argc, const char* const* argv);
// CLI11's error as one line that says where to find help.
Failure usage_failure(const CLI::App& app, const CLI::ParseError& error);

}  // namespace quorumor
