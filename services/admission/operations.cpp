#include "services/admission/operations.h"

#include "services/admission/admissions.h"
#include "services/operations/route_of.h"

namespace quorumor {
namespace {

// The subcommand does not offer the unused field as an argument.
ServiceRoute admissions_route() {
  ServiceRoute route = route_of<ListAdmissions>();
  route.fields.clear();
  return route;
}

}  // namespace

Fallible<ListAdmissions::Result> ListAdmissions::run(const Services& services) const {
  const Admissions& admissions = services.get<Admissions>();
  if (admissions.is_silent()) return fail("this node is leaving, or its credential no longer holds");
  if (!argument.empty()) return misuse("admissions takes no argument");
  return Result{encode_account(admissions.account())};
}

const ServiceInterface& admission_interface() {
  static const ServiceInterface offered{.routes = {admissions_route()},
                                        .notices = {{.kind = kAdmissionAlarm,
                                                     .name = "admission_alarm",
                                                     .text = "A keymaster has admitted two nodes under one number."}}};
  return offered;
}

}  // namespace quorumor
