// The queued writes whose result a driver reports to NodeCore::on_written. With that result, a service can wait for the
// disk while the protocol goes on.
//
//  * Each write gets one result: that of the first attempt at its content, or at newer content. A retry gets none.
//  * A service that needs the results has one write at a time (membership/parts/services/durable_file.h). If writes
//  pile up, the
//    driver reports the excess as failed at once, and stores the newest content all the same.
//  * Other inputs may reach the core before the result.
#pragma once

#include "node/core/services.h"

namespace quorumor {

// True for the files of services, except the verdicts. Nothing in the core waits for a queued write of those. The
// driver retries a failed write itself, and a reported failure would start a second retry loop in the core.
inline bool is_reported_file(Persist::What slot) noexcept {
  return slot != Persist::What::verdicts && declared_file(slot) != nullptr;
}

}  // namespace quorumor
