#include "services/sync/session_log.h"

#include <algorithm>

namespace quorumor {

const char* to_string(SyncCause cause) noexcept {
  switch (cause) {
    case SyncCause::peer: return "peer";
    case SyncCause::seed: return "seed";
    case SyncCause::joined: return "joined";
    case SyncCause::digests: return "digests";
    case SyncCause::records: return "records";
    case SyncCause::lost: return "lost";
    case SyncCause::epochs: return "epochs";
    case SyncCause::command: return "command";
  }
  return "?";
}

void SessionLog::add(SyncReport report) {
  const auto is_alike = [by_peer = report.cause == SyncCause::peer](const SyncReport& other) {
    return (other.cause == SyncCause::peer) == by_peer;
  };
  const auto alike = std::count_if(reports_.begin(), reports_.end(), is_alike);
  if (static_cast<std::size_t>(alike) >= kKept) {
    reports_.erase(std::find_if(reports_.begin(), reports_.end(), is_alike));
  }
  reports_.push_back(std::move(report));
}

}  // namespace quorumor
