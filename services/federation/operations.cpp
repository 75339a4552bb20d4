#include "services/federation/operations.h"

#include "services/federation/federation.h"
#include "services/operations/route_of.h"

#include <algorithm>

namespace quorumor {
namespace {

api::Site site_json(const RouteContext& context, SiteView view) {
  const bool is_own = view.name.empty();
  api::Site out{is_own ? context.label() : view.name, to_hex(view.cluster), is_own};
  out.term = view.term;
  if (view.unfollowed_term) out.unfollowed_term = *view.unfollowed_term;
  const auto counts = [](const SiteView::Report& report) { return std::pair(report.live, report.failed); };
  for (const SiteView::Report& report : view.reports) {
    const api::Integer age = std::max<api::Integer>((context.wall_now() - report.at).count(), 0);
    out.gateways.push_back({report.gateway, to_hex(report.id), report.live, report.failed, age});
    out.disagree = out.disagree || counts(report) != counts(view.reports.front());
  }
  if (is_own) {
    const SiteReport own = context.services().get<Federation>().count_members();
    view.reports = {{.live = own.live, .failed = own.failed}};
  }
  if (view.reports.empty()) return out;
  std::ranges::sort(view.reports, {}, counts);
  const SiteView::Report& median = view.reports[(view.reports.size() - 1) / 2];
  out.live = median.live;
  out.failed = median.failed;
  return out;
}

}  // namespace

void GatewayStep::apply(const Services& services) const { step(services.get<Federation>()); }

Fallible<RouteAnswer> ListSites::serve(const RouteContext& context) {
  const Federation& federation = context.services().get<Federation>();
  const auto convert = [&context](const SiteView& view) { return site_json(context, view); };
  return answer_of(Result{api::list_of(federation.sites(), convert), federation.unaccepted()});
}

const ServiceInterface& federation_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<ListSites>()},
      .notices = {{.kind = kPoolTermNotice,
                   .name = "pool_term",
                   .text = "An accepted pool has a new authority, by an order of the root that this node has pinned.",
                   .level = LogLevel::info},
                  {.kind = kPoolAlarm,
                   .name = "pool_alarm",
                   .text = "A gateway says that an accepted pool has a new authority, and this node lacks its root."}}};
  return offered;
}

}  // namespace quorumor
