// The node's last joins and syncs (services/sync/session_log.h): the answer to GET /v1/syncs.
#pragma once

#include "services/sync/session_log.h"

#include <deque>
#include <string>

namespace quorumor {

// {"syncs": [{"stream", "cause", "member", "id", "address", "ago_ms", "took_ms", "bytes_in", "bytes_out", "told",
// "learned", "rounds", "result", "refusal"}]}, the newest first. `member` and `id` are null if the other end has not
// proven who it is. `result`: "ok"; "refused" by the other end and "refused_here" by this node, with the reason in
// `refusal`; "no_answer" if the other end has not authenticated; "broken" if the stream ended early or took too long.
std::string syncs_json(const std::deque<SyncReport>& syncs, Instant now);

}  // namespace quorumor
