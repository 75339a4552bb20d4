#include "services/lease/operations.h"

#include "base/names.h"
#include "services/lease/leases.h"
#include "services/operations/route_of.h"

#include <algorithm>

namespace quorumor {
namespace {

Among lease_scope_of(const auto& request) { return {request.role.value_or(""), request.zone.value_or("")}; }

Fallible<void> check_lease_scope(const auto& request) {
  if (request.role && !is_valid_name(*request.role)) return misuse("role is not a valid name");
  if (request.zone && !is_valid_name(*request.zone)) return misuse("zone is not a valid name");
  return success();
}

Fallible<void> check_holder(std::string_view holder) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
  };
  if (holder.empty() || holder.size() > 64 || !std::ranges::all_of(holder, is_allowed)) {
    return misuse("holder must be 1 to 64 letters, digits or hyphens");
  }
  return success();
}

}  // namespace

Fallible<void> AskLease::validate() const {
  BOOST_OUTCOME_TRYV(check_lease_scope(*this));
  return holder ? check_holder(*holder) : success();
}

Fallible<void> AskLease::begin(const Services& services, Ticket ticket) const {
  BOOST_OUTCOME_TRYV(validate());
  return services.get<Leases>().ask(lease_scope_of(*this), holder.value_or(""), ticket);
}

Fallible<void> ReleaseLease::validate() const {
  BOOST_OUTCOME_TRYV(check_lease_scope(*this));
  return check_holder(holder);
}

Fallible<NoResult> ReleaseLease::run(const Services& services) const {
  BOOST_OUTCOME_TRYV(validate());
  services.get<Leases>().release(lease_scope_of(*this), holder);
  return NoResult{};
}

Fallible<void> GetLease::validate() const { return check_lease_scope(*this); }

Fallible<api::Lease> GetLease::read(const Services& services) const {
  BOOST_OUTCOME_TRYV(validate());
  return services.get<Leases>().status(lease_scope_of(*this));
}

const ServiceInterface& lease_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<GetLease>(), route_of<AskLease>(), route_of<ReleaseLease>()}};
  return offered;
}

}  // namespace quorumor
