#include "node/core/view_calls.h"

#include "node/core/impl.h"
#include "services/views/views.h"

namespace quorumor {

ViewStatus view_status(const NodeCore& core) {
  const Views& views = CoreAccess::impl(core).state.services.get<Views>();
  ViewStatus status{.is_on = views.is_on(), .view = views.view(), .reason = views.trouble()};
  if (!status.view) return status;
  status.is_member = status.view->find(core.id()) != nullptr;
  status.is_voter = status.view->voter_index(core.id()).has_value();
  status.voters_reachable = views.voters_reachable();
  status.is_confirmed = views.is_confirmed();
  status.in_touch = status.is_confirmed && status.voters_reachable >= status.view->quorum();
  return status;
}

ByteVector export_views(const NodeCore& core) {
  return CoreAccess::impl(core).state.services.get<Views>().export_chain();
}

Fallible<std::span<const Output>> take_view_order(NodeCore& core, Instant now, Bytes order) {
  CoreAccess::Impl& impl = CoreAccess::impl(core);
  impl.begin(now);
  BOOST_OUTCOME_TRYV(impl.state.services.get<Views>().take_order(order));
  return impl.end();
}

}  // namespace quorumor
