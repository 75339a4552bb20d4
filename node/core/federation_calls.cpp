#include "node/core/federation_calls.h"

#include "node/core/impl.h"
#include "services/federation/federation.h"

namespace quorumor {

std::vector<SiteView> site_views(const NodeCore& core) {
  return CoreAccess::impl(core).state.services.get<Federation>().sites();
}

SiteView::Report own_site_report(const NodeCore& core) {
  const SiteReport counts = CoreAccess::impl(core).state.services.get<Federation>().count_members();
  return {core.credential().name, core.id(), counts.live, counts.failed, counts.at};
}

std::uint64_t unaccepted_events(const NodeCore& core) {
  return CoreAccess::impl(core).state.services.get<Federation>().unaccepted();
}

std::span<const Output> with_federation(NodeCore& core, Instant now, FunctionRef<void(Federation&)> step) {
  CoreAccess::Impl& impl = CoreAccess::impl(core);
  impl.begin(now);
  step(impl.state.services.get<Federation>());
  return impl.end();
}

}  // namespace quorumor
