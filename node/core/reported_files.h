// The queued writes whose result a driver reports to NodeCore::on_written. With that result, a service can wait for the
// disk while the protocol goes on.
//
//  * The driver reports the first attempt at the newest queued content of a file. It reports neither a write that a
//    newer one has replaced, nor a retry. So a service with one write at a time gets exactly one result for each.
//  * Other inputs may reach the core before the result.
#pragma once

#include "node/core/services.h"

namespace quorumor {

// Nothing in the core waits for a queued write of the verdicts, and a reported failure would start a second retry loop.
inline bool is_reported_file(Persist::What slot) noexcept {
  return slot != Persist::What::verdicts && declared_file(slot) != nullptr;
}

}  // namespace quorumor
