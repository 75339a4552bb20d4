// Runs the commands of --test and --exec.
#pragma once

#include "base/failure.h"

#include <filesystem>
#include <string>

namespace quorumor::render {

// Runs `command` in /bin/sh, with `file` in $QUORUMOR_FILE, and stops it after a minute. The error says how it ended,
// and has the end of its output. A signal that ends this process stops the command first.
Fallible<void> run_shell(const std::string& command, const std::filesystem::path& file);

}  // namespace quorumor::render
