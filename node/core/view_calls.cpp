#include "node/core/view_calls.h"

namespace quorumor {

ViewStatus view_status(const NodeCore& /*core*/) { return {.reason = "this cluster has no agreed views"}; }

ByteVector export_views(const NodeCore& /*core*/) { return {}; }

Fallible<std::span<const Output>> take_view_order(NodeCore& /*core*/, Instant /*now*/, Bytes /*order*/) {
  return fail("this cluster has no agreed views");
}

}  // namespace quorumor
