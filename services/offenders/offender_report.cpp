#include "services/offenders/offender_report.h"

#include "base/text.h"
#include "services/offenders/offenders.h"
#include "services/operations/described.h"
#include "services/operations/fields.h"
#include "services/operations/interface.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace api {

QUORUMOR_JSON_OBJECT(Offender, (Text, name), (Text, id), (Text, limit), (Integer, lasted_ms), (Integer, age_ms));
// The section of GET /v1/status: the members with the longest series, and how many `more`.
QUORUMOR_JSON_OBJECT(OffenderList, (vector<Offender>, members), (Count, more));

}  // namespace api

namespace {

constexpr std::size_t kOffendersListedMax = 8;

boost::json::value offenders_section(const Services& services) {
  api::OffenderList out{};
  for (const auto& [member, limit, lasted, age] : services.get<Offenders>().list()) {
    out.members.push_back({std::string(member->credential->credential.name), to_hex(member->id()), std::string(limit),
                           lasted / 1ms, age / 1ms});
  }
  if (out.members.empty()) return nullptr;
  std::ranges::sort(out.members, [](const api::Offender& a, const api::Offender& b) {
    return std::tie(b.lasted_ms, a.id) < std::tie(a.lasted_ms, b.id);
  });
  const std::size_t listed = std::min(out.members.size(), kOffendersListedMax);
  out.more = out.members.size() - listed;
  out.members.resize(listed);
  return api::to_json(out);
}

// The id is part of the text, because an offender may have the name of an honest member.
std::string describe_offender(const api::Offender& offender) {
  const auto in_seconds = [](std::int64_t ms) { return std::to_string(ms / 1000) + " s"; };
  const bool has_ended = offender.age_ms > Offenders::kExcessGapMax / 1ms;
  return offender.name + " (id " + offender.id + ") exceeded its rate limit on " + offender.limit + " for " +
         in_seconds(offender.lasted_ms) + (has_ended ? " until " + in_seconds(offender.age_ms) + " ago" : "");
}

std::string offenders_line(const boost::json::value& section) {
  const auto offenders = api::from_json<api::OffenderList>(section);
  api::Texts parts;
  for (const api::Offender& offender : offenders.members) parts.push_back(describe_offender(offender));
  if (offenders.more > 0) parts.push_back("and " + std::to_string(offenders.more) + " more");
  return comma_list(parts);
}

CheckResult check_offenders(const boost::json::value& section) {
  return CheckResult::warning("offenders",
                              offenders_line(section) +
                                  "; check such a member's preset and probe_interval, or evict it by its id");
}

std::vector<Gauge> offender_gauges(const Services& services) {
  return {{"offenders", "Members that kept exceeding a rate limit of this node within the last five minutes.",
           services.get<Offenders>().list().size()}};
}

}  // namespace

const ServiceInterface& offenders_interface() {
  static const ServiceInterface offered{.gauges = offender_gauges,
                                        .status = {{"offenders", offenders_section, "offenders", offenders_line,
                                                    check_offenders}}};
  return offered;
}

}  // namespace quorumor
