// The two commands that work on an agent that waits for admission: `status` and `leave`.
#pragma once

#include "agent/enrolment/waiting_objects.h"
#include "base/failure.h"

#include <optional>
#include <string>

namespace quorumor {

// Empty unless this is the status of a waiting agent. Ensures: `admission` is set.
std::optional<api::WaitingStatus> waiting_status(const api::Received<api::Status>& status);
std::string waiting_text(const api::WaitingStatus& status);
// False if no agent waits in `dir`. Otherwise it returns when the agent has released the directory.
Fallible<bool> stop_if_waiting(const std::string& dir);

}  // namespace quorumor
