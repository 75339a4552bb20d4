// The operations of agreed views.
#pragma once

#include "base/names.h"
#include "services/operations/interface.h"
#include "services/views/chain/ownership.h"
#include "services/views/view_notices.h"
#include "services/views/view_objects.h"
#include "services/views/view_status.h"

namespace quorumor {

// For a request with the optional fields `role` and `zone`.
Among among_of(const auto& request) { return {request.role.value_or(""), request.zone.value_or("")}; }

Fallible<void> check_among(const auto& request) {
  if (request.role && !is_valid_name(*request.role)) return misuse("role is not a valid name");
  if (request.zone && !is_valid_name(*request.zone)) return misuse("zone is not a valid name");
  return success();
}

struct ReadViewStatus {
  using Result = ViewStatus;

  Result read(const Services& services) const;
};

struct GetView {
  QUORUMOR_FIELDS(GetView, (api::Omittable<api::Text>, role), (api::Omittable<api::Text>, zone), (bool, watch));
  using Result = api::WholeView;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/view",
      .text =
          "Returns the agreed view: its number `view`, the fencing `token`, the `leader`, the `members` by rank, and "
          "whether this node is `in_touch` with a quorum. `role` and `zone` select members. With `watch=true`, streams "
          "the present view and each later one, one per line. Answers 409 if this node has no view."};
  static constexpr std::size_t kBacklog = std::size_t{16} << 20;  // bytes that may wait for a watcher

  Fallible<void> validate() const;
  Fallible<Result> read(const Services& services) const;
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

struct GetLeader {
  QUORUMOR_FIELDS(GetLeader, (api::Omittable<api::Text>, role), (api::Omittable<api::Text>, zone));
  using Result = api::ViewLeader;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/leader",
      .text =
          "Returns the `leader`, whether it is this node (`self`), `view`, `token` and `in_touch`. Takes `role` and "
          "`zone`, and answers 404 if no member has them."};

  Fallible<void> validate() const;
  Fallible<Result> read(const Services& services) const;
};

struct GetOwners {
  QUORUMOR_FIELDS(GetOwners, (api::Text, key), (api::Omittable<api::Text>, replicas), (api::Omittable<api::Text>, role),
                  (api::Omittable<api::Text>, zone));
  using Result = api::KeyOwners;
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/owners",
                                       .text =
                                           "Returns the `owners` of `?key=KEY`, the primary first, with `view`, "
                                           "`token` and `in_touch`. Takes `replicas`, "
                                           "`role` and `zone`."};

  Fallible<void> validate() const;
  Fallible<Result> read(const Services& services) const;
};

// The format is in chain/view_chain.h.
struct ExportViews {
  using Result = Payload;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/view/chain",
      .text = "Returns the views that this node has kept and their certificates, as a file for `quorumor verify`."};

  Fallible<Result> read(const Services& services) const;
};

// Applies, stores and spreads an order of the authority (chain/view_order.h).
struct TakeViewOrder {
  QUORUMOR_FIELDS(TakeViewOrder, (Payload, order));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/view/order",
                                       .has_query = true,
                                       .text =
                                           "Publishes the first view of an era. The body is the authority's order in "
                                           "binary form. The feature `views` must "
                                           "be on; `quorumor apply FILE` does both.",
                                       .status = 202,
                                       .wait = OperationInfo::Wait::disk,
                                       .without_disk = "the order is not on disk"};

  Fallible<void> validate() const;
  Fallible<Result> run(const Services& services) const;
};

// Does nothing where everybody votes, because a leave gives up the vote there. The result follows at the end of the
// call.
struct RetireVote {
  QUORUMOR_FIELDS(RetireVote, (bool, force));
  using Result = api::VoteRetirement;
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/view/retire",
                                       .has_query = true,
                                       .text =
                                           "Gives up this node's named vote. No body. Repeat the request until "
                                           "`retired` is true, and then leave. Answers "
                                           "409 if no quorum would remain, unless `?force=true` is given.",
                                       .without_disk = "this node retires all the same"};

  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

const ServiceInterface& views_interface();

}  // namespace quorumor
