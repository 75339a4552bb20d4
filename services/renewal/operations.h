// The renewal service's route.
#pragma once

#include "base/payload.h"
#include "services/operations/operation.h"

namespace quorumor {

// The node writes its file of renewals after a pause, so an export asks the running node instead.
struct GetHeldRenewals {
  using Result = Payload;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/renewals/held",
      .text = "Returns the renewed credentials that this node holds, in binary form, for `quorumor export`."};

  static Result read(const Services& services);
};

}  // namespace quorumor
