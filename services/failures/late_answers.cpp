#include "services/failures/late_answers.h"

#include "base/duration_text.h"
#include "membership/load/overload.h"
#include "services/operations/interface.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

boost::json::value late_answers_json(const Services& services) {
  const auto warning = services.get<LateAnswers>().warning();
  return warning ? boost::json::value(*warning) : boost::json::value();
}

std::string late_answers_line(const boost::json::value& section) {
  return section.is_string() ? std::string(section.get_string()) : std::string();
}

CheckResult late_answers_check(const boost::json::value& section) {
  return CheckResult::warning("latency", late_answers_line(section));
}

const ServiceInterface& late_answers_interface() {
  static const ServiceInterface offered{
      .status = {{"late_answers", late_answers_json, "latency", late_answers_line, late_answers_check}}};
  return offered;
}

}  // namespace

constexpr ServiceDeclaration LateAnswers::kDeclaration{.name = "late_answers",
                                                       .make = make_service<LateAnswers>,
                                                       .interface = late_answers_interface};

// A host with a lag reads its answers late, and has a report of its own.
std::optional<std::string> LateAnswers::warning() const {
  const Overload& overload = s_.services.get<Overload>();
  if (!overload.has_late_answers() || overload.was_slowed()) return std::nullopt;
  return "members answer later than probe_timeout (" + to_text(s_.config.probe_timeout) +
         "), so running members can be reported as failed; choose a slower preset on all members, and keep "
         "relay_bandwidth below the rate of a relay's uplink";
}

}  // namespace quorumor
