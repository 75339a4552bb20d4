// Lets a sender ask whether its own node's [[allow]] rules refuse its data. Other members usually have the same rules.
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

namespace quorumor {

struct GetOwnAccess {
  QUORUMOR_FIELDS(GetOwnAccess, (api::Text, kind), (api::Text, name));
  QUORUMOR_JSON_OBJECT(Result, (std::optional<api::Text>, refused_by));
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/access/own",
      .text =
          "Returns in `refused_by` the `[[allow]]` rule of this node that refuses its own data, or null. Takes "
          "`kind` (`user`, `query`, `message`, `state` or `check`) and `name`."};

  Fallible<void> validate() const;
  Fallible<Result> read(const Services& services) const;
};

}  // namespace quorumor
