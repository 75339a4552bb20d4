#include "node/core/view_calls.h"

#include "node/core/impl.h"
#include "services/views/views.h"

namespace quorumor {

ViewStatus view_status(const NodeCore& core) {
  const Views& views = CoreAccess::impl(core).state.services.get<Views>();
  ViewStatus status{.is_on = views.is_on(), .view = views.view(), .reason = views.trouble()};
  status.is_forked = views.is_forked();
  status.is_ready = views.is_ready();
  status.is_relieved = views.is_relieved();
  if (!status.view) return status;
  status.is_member = status.view->find(core.id()) != nullptr;
  status.is_voter = status.view->voter_index(core.id()).has_value();
  status.voters_reachable = views.voters_reachable();
  status.told = views.told();
  status.is_confirmed = status.told != nullptr;
  status.in_touch = views.is_confirmed() && status.voters_reachable >= status.view->quorum();
  return status;
}

std::vector<VoterStatus> view_voters(const NodeCore& core) {
  const Views& views = CoreAccess::impl(core).state.services.get<Views>();
  std::vector<VoterStatus> out;
  if (!views.view()) return out;
  for (const ViewVoter& voter : views.view()->voters) {
    out.push_back({voter.id, views.name_of(voter), views.is_reachable(voter)});
  }
  return out;
}

Fallible<std::span<const Output>> retire_voter(NodeCore& core, Instant now, bool is_forced) {
  CoreAccess::Impl& impl = CoreAccess::impl(core);
  impl.begin(now);
  BOOST_OUTCOME_TRYV(impl.state.services.get<Views>().retire(is_forced));
  return impl.end();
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
