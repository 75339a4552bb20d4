// The admin API and the probes of an agent that waits for admission or its network. It has a status and a log, and can
// be stopped. Every other request gets 503 and the reason.
#pragma once

#include "agent/enrolment/waiting_objects.h"
#include "node/api/admin_api.h"

#include <functional>

namespace quorumor {

struct WaitingNode {
  api::WaitingStatus status;
  const LogRing& log;
  std::function<void()> leave;
};

AdminAnswer answer_while_waiting(const AdminRequest& request, const WaitingNode& node);

}  // namespace quorumor
