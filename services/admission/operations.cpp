#include "services/admission/operations.h"

#include "base/duration_text.h"
#include "services/admission/admissions.h"
#include "services/admission/shared_keys.h"
#include "services/operations/described.h"
#include "services/operations/route_of.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kInvitationsInStatusMax = 32, kInvitationsInLineMax = 3;

QUORUMOR_JSON_OBJECT(ShownInvitation, (api::Text, id), (api::Text, pattern), (api::Text, zone), (api::Count, uses),
                     (api::Count, uses_left), (api::Text, expires), (bool, nearly_used_up), (bool, expiring));
QUORUMOR_JSON_OBJECT(InvitationsSection, (api::vector<ShownInvitation>, known), (api::Count, count));

boost::json::value invitations_section(const Services& services) {
  const std::vector<InvitationStock> stocks = services.get<Admissions>().invitation_stocks();
  if (stocks.empty()) return nullptr;
  InvitationsSection out{.count = stocks.size()};
  for (const InvitationStock& one : std::span(stocks).first(std::min(stocks.size(), kInvitationsInStatusMax))) {
    out.known.push_back({invitation_text(one.grant.invitation), one.grant.pattern, one.grant.zone, one.uses,
                         one.uses_left, to_text(one.grant.expires), one.is_nearly_used_up, one.is_expiring});
  }
  return api::to_json(out);
}

// In the advice, EXPORT stands for a file with an account (account.h). Ending invitations come first in `known`.
CheckResult check_invitations(const boost::json::value& value) {
  const auto section = api::from_json<InvitationsSection>(value);
  const std::size_t shown = std::min(section.known.size(), kInvitationsInLineMax);
  std::string said;
  for (const ShownInvitation& one : std::span(section.known).first(shown)) {
    said += (said.empty() ? "" : "; ") + one.id + " for '" + one.pattern + "'";
    // A node cannot know the shares of keymasters that have admitted nobody.
    if (one.nearly_used_up) said += one.uses_left == 0 ? " may be used up," : " may be nearly used up,";
    said += " has " + std::to_string(one.uses_left) + " of " + std::to_string(one.uses) + " known uses left, and " +
            (one.expiring ? "is near or past its expiry at " : "expires at ") + one.expires;
  }
  if (section.count > shown) said += "; and " + std::to_string(section.count - shown) + " more";
  if (shown == 0 || !(section.known[0].nearly_used_up || section.known[0].expiring))
    return {"invitations", /*is_well=*/true, said};
  const ShownInvitation& first = section.known[0];
  const std::string zone = first.zone.empty() ? "" : " --zone " + first.zone;
  return CheckResult::warning(
      "invitations", said + "; write a new one with `quorumor authority invite --name '" + first.pattern + "'" + zone +
                         " --uses " + std::to_string(first.uses) +
                         " --introduce HOST:PORT`, or end this warning with `quorumor "
                         "authority close " +
                         first.id +
                         " --from EXPORT`; `quorumor authority invitations --from EXPORT` also counts unused shares");
}

std::string invitations_line(const boost::json::value& section) { return check_invitations(section).text; }

std::vector<Gauge> invitation_gauges(const Services& services) {
  const std::vector<InvitationStock> stocks = services.get<Admissions>().invitation_stocks();
  const auto count = [&stocks](bool InvitationStock::*is_so) {
    return static_cast<std::uint64_t>(std::ranges::count_if(stocks, is_so));
  };
  return {{"invitations_nearly_used_up", "Invitations with at most 20 % of their known uses left.",
           count(&InvitationStock::is_nearly_used_up)},
          {"invitations_expiring", "Invitations that are in use and expire soon, or expired within the last day.",
           count(&InvitationStock::is_expiring)}};
}

}  // namespace

Fallible<ListAdmissions::Result> ListAdmissions::run(const Services& services) const {
  const Admissions& admissions = services.get<Admissions>();
  if (admissions.is_silent()) return fail(ErrorCode::closed, "this node is leaving, or its credential no longer holds");
  return Result{encode_account(admissions.account())};
}

const ServiceInterface& admission_interface() {
  static const ServiceInterface offered{.routes = {route_of<ListAdmissions>()},
                                        .notices = {{.kind = kAdmissionAlarm,
                                                     .name = "admission_alarm",
                                                     .text = "A keymaster has admitted two nodes under one number."},
                                                    {.kind = kAdmissionNotice,
                                                     .name = "admission",
                                                     .text = "This keymaster has admitted the holder of an invitation.",
                                                     .level = LogLevel::info},
                                                    {.kind = kAdmissionRefusedNotice,
                                                     .name = "admission_refused",
                                                     .text = "This node has refused the holder of an invitation."}},
                                        .gauges = invitation_gauges,
                                        .status = {{"invitations", invitations_section, "invitations", invitations_line,
                                                    check_invitations},
                                                   shared_keys_status()}};
  return offered;
}

}  // namespace quorumor
