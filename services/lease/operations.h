// The operations of the leader's lease. `role` and `zone` name the scope (leases.h).
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

namespace quorumor {
namespace api {

// An empty `role` or `zone` means any.
QUORUMOR_JSON_OBJECT(LeasedScope, (Text, role), (Text, zone), (Text, leader));

// `leads`: this node leads the scope, and is not leaving. `token` is the view's fencing token. `wait_ms` is the longest
// time that this node must still wait for an earlier lease to end. `reason` says why the lease is not `held`.
QUORUMOR_JSON_OBJECT(Lease, (bool, held), (bool, leads), (Text, leader), (Text, view), (std::uint64_t, token),
                     (Integer, lease_ms), (Integer, wait_ms), (optional<Text>, reason),
                     (Omittable<vector<LeasedScope>>, in_use));

}  // namespace api

// Ends within one probe period.
struct AskLease {
  QUORUMOR_FIELDS(AskLease, (api::Omittable<api::Text>, role), (api::Omittable<api::Text>, zone),
                  (api::Omittable<api::Text>, holder));
  using Result = api::Lease;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/lease/acquire",
      .text =
          "Asks the voters for the leader's lease. If `held` is true, the caller holds it for `lease_ms`, counted from "
          "before the request on a clock that includes suspended time. Otherwise `reason` says why not. Takes `role`, "
          "`zone` and `holder`, a random name for the release. Answers 409 without views.",
      .wait = OperationInfo::Wait::members};

  Fallible<void> validate() const;
  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

struct ReleaseLease {
  QUORUMOR_FIELDS(ReleaseLease, (api::Omittable<api::Text>, role), (api::Omittable<api::Text>, zone),
                  (api::Text, holder));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/lease/release",
      .text =
          "States that `holder` no longer acts under the lease, so the next leader need not wait for its end. Takes "
          "`role` and `zone`."};

  Fallible<void> validate() const;
  Fallible<Result> run(const Services& services) const;
};

struct GetLease {
  QUORUMOR_FIELDS(GetLease, (api::Omittable<api::Text>, role), (api::Omittable<api::Text>, zone));
  using Result = api::Lease;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/lease",
      .text =
          "Returns whether this node `leads`, and whether an application on it has `held` the lease within the last "
          "`lease_ms`. This asks no voter, and gives no right to act. Takes `role` and `zone`. "
          "`in_use` lists each scope, with its `leader`, whose lease this node holds or has just agreed to as a "
          "voter."};

  Fallible<void> validate() const;
  Fallible<Result> read(const Services& services) const;
};

const ServiceInterface& lease_interface();

}  // namespace quorumor
