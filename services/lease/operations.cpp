#include "services/lease/operations.h"

#include "services/lease/leases.h"
#include "services/operations/route_of.h"
#include "services/views/operations.h"

#include <algorithm>

namespace quorumor {
namespace {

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

// `check_among` and `among_of` validate and read a request's `role` and `zone`.
Fallible<void> AskLease::validate() const {
  BOOST_OUTCOME_TRYV(check_among(*this));
  return holder ? check_holder(*holder) : success();
}

Fallible<void> AskLease::begin(const Services& services, Ticket ticket) const {
  BOOST_OUTCOME_TRYV(validate());
  return services.get<Leases>().ask(among_of(*this), holder.value_or(""), ticket);
}

Fallible<void> ReleaseLease::validate() const {
  BOOST_OUTCOME_TRYV(check_among(*this));
  return check_holder(holder);
}

Fallible<NoResult> ReleaseLease::run(const Services& services) const {
  BOOST_OUTCOME_TRYV(validate());
  services.get<Leases>().release(among_of(*this), holder);
  return NoResult{};
}

Fallible<void> GetLease::validate() const { return check_among(*this); }

Fallible<api::Lease> GetLease::read(const Services& services) const {
  BOOST_OUTCOME_TRYV(validate());
  const Leases& leases = services.get<Leases>();
  BOOST_OUTCOME_TRY(api::Lease out, leases.status(among_of(*this)));
  if (auto scopes = leases.scopes_in_use(); !scopes.empty()) out.in_use = std::move(scopes);
  return out;
}

const ServiceInterface& lease_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<GetLease>(), route_of<AskLease>(), route_of<ReleaseLease>()}};
  return offered;
}

}  // namespace quorumor
