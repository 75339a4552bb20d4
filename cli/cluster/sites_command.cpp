// `sites`: the live and failed members of this pool and of each accepted one.
#include "cli/client/asking.h"
#include "cli/common/table.h"
#include "cli/data/payload_io.h"
#include "services/federation/operations.h"

namespace quorumor {
namespace {

struct SitesFlags {
  std::string dir;
  bool json = false;
};

Row site_row(const api::Site& site) {
  std::string gateways;
  for (const api::SiteGateway& gateway : site.gateways) gateways += (gateways.empty() ? "" : ",") + gateway.name;
  const auto count = [](std::optional<std::size_t> number) { return number ? std::to_string(*number) : "-"; };
  const char* const status = site.unfollowed_term ? "new authority"
                             : site.disagree      ? "gateways disagree"
                             : site.live          ? "ok"
                                                  : "no report";
  return {site.name + (site.own ? "*" : ""), count(site.live), count(site.failed), gateways.empty() ? "-" : gateways,
          status};
}

std::string site_remark(const api::Site& site) {
  if (site.unfollowed_term) {
    return "A gateway says that " + site.name + " has a new authority (term " + std::to_string(*site.unfollowed_term) +
           "), but this node still believes the former one. To follow it, " + kPinRootAdvice + ".\n";
  }
  if (!site.live)
    return "No gateway of " + site.name +
           " reports. If that lasts, check the label and authority in its [[accept]], its gateways, and the "
           "[[forward]] rules on the way.\n";
  if (!site.disagree) return {};
  std::string out = "The gateways of " + site.name + " disagree:\n";
  for (const api::SiteGateway& gateway : site.gateways) {
    out += "  " + gateway.name + " reports " + std::to_string(gateway.live) + " live and " +
           std::to_string(gateway.failed) + " failed (" + format_age(gateway.age_ms) + " ago)\n";
  }
  return out;
}

Fallible<int> show_sites(const SitesFlags& o) {
  BOOST_OUTCOME_TRY(const auto answer, ask_for(o.dir, ListSites{}));
  if (o.json) return print_all(api::json_text(answer) + "\n");
  std::string out =
      render_table({"SITE", "LIVE", "FAILED", "GATEWAYS", "STATUS"}, api::list_of(answer.sites, site_row));
  for (const api::Site& site : answer.sites) out += printable_lines(site_remark(site), "\n");
  if (answer.unaccepted > 0) {
    out += "Forwarded events that were dropped because no [[accept]] names their pool: " +
           std::to_string(answer.unaccepted) + ".\n";
  }
  if (answer.sites.size() == 1)
    out += "This node accepts no other pool. To add one, use [[accept]] in its configuration.\n";
  return print_all(out);
}

}  // namespace

void add_sites_command(CLI::App& app, Chosen& chosen) {
  add_question<SitesFlags>(app, chosen, "sites", "Show the live and failed members of each site", show_sites);
  app.get_subcommand("sites")->footer(
      "* marks this node's pool. The counts of other sites are signed by their gateways.\n"
      "Gateways may disagree for a few seconds after a change, and for longer after one of them has crashed.\n"
      "If it lasts, one of them is cut off or lies.");
}

}  // namespace quorumor
