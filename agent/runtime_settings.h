// Converts an agent's settings to the runtime's options.
#pragma once

#include "agent/settings.h"
#include "node/enrolment/enrolment.h"
#include "node/io/runtime/runtime.h"

namespace quorumor {

RuntimeOptions runtime_options(const AgentSettings& settings, bool bootstrap);
EnrolmentOptions enrolment_options(const AgentSettings& settings, bool bootstrap);

}  // namespace quorumor
