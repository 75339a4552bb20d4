// Settings as TOML: those in effect, and the commented example. Both are generated from the table of settings, so they
// are always up to date.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

// Every setting with its source; parses back to the same settings.
std::string effective_text(const EffectiveSettings& effective);
// examples/agent.toml: every setting with its default, range and reason to change it. Settings without a default (dir,
// bind, advertise, join) are shown with an example address or path.
std::string example_text();

}  // namespace quorumor
