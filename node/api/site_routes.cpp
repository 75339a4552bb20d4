#include "node/api/site_routes.h"

#include "node/api/json/sites.h"
#include "node/core/federation_calls.h"

#include <algorithm>

namespace quorumor::route {
namespace {

api::Site site_of(const Context& c, SiteView view) {
  const bool is_own = view.name.empty();
  api::Site out{is_own ? c.runtime.label() : view.name, to_hex(view.cluster), is_own};
  const auto counts = [](const SiteView::Report& report) { return std::pair(report.live, report.failed); };
  for (const SiteView::Report& report : view.reports) {
    const api::Integer age = std::max<api::Integer>((c.runtime.wall_now() - report.at).count(), 0);
    out.gateways.push_back({report.gateway, to_hex(report.id), report.live, report.failed, age});
    out.disagree = out.disagree || counts(report) != counts(view.reports.front());
  }
  if (is_own) view.reports = {own_site_report(c.core)};
  if (view.reports.empty()) return out;
  std::ranges::sort(view.reports, {}, counts);
  const SiteView::Report& median = view.reports[(view.reports.size() - 1) / 2];
  out.live = median.live;
  out.failed = median.failed;
  return out;
}

Reply list_sites(const Context& c) {
  const auto convert = [&c](const SiteView& view) { return site_of(c, view); };
  return AdminAnswer{200,
                     api::json_text(api::Sites{api::list_of(site_views(c.core), convert), unaccepted_events(c.core)})};
}

}  // namespace

std::vector<AdminCommand> site_commands() {
  return {
      {"GET", "/v1/sites", ignore_body, list_sites,
       "Returns `sites`: this pool and each accepted one, with `name`, `own`, the `live` and `failed` members (null "
       "without a report), the report of each of its `gateways`, and whether they `disagree`. `unaccepted` counts the "
       "forwarded events of other pools."}};
}

}  // namespace quorumor::route
