// Includes CLI11 completely. Why: a translation unit that creates a CLI::App with App.hpp alone lacks two virtual
// tables, and linking fails if no other unit has them.
#pragma once

#include <CLI/CLI.hpp>
