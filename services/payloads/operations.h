// The operations that show the large payloads of this node.
#pragma once

#include "services/operations/described.h"
#include "services/operations/interface.h"

namespace quorumor {
namespace api {

// `held`: bytes that this node has verified. `uploaded`: bytes that at least one other member has got.
QUORUMOR_JSON_OBJECT(HeldPayload, (Text, root), (Count, size), (Text, member), (bool, own), (Count, held),
                     (Count, uploaded));
using HeldPayloads = vector<Received<HeldPayload>>;

}  // namespace api

struct GetPayloads {
  using Result = api::HeldPayloads;
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/payloads",
                                       .text =
                                           "Returns an array of the large payloads that this node holds or fetches: "
                                           "`root`, `size`, `member`, `own`, and "
                                           "the bytes `held` and `uploaded`."};

  static api::HeldPayloads read(const Services& services);
};

struct GetPayload {
  QUORUMOR_FIELDS(GetPayload, (api::Text, root));
  Digest digest{};
  using Result = Payload;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/payload",
      .text = "Returns the bytes of the payload `?root=HEX`. Answers 404 unless this node holds all of it."};

  Fallible<void> validate();
  Fallible<Payload> read(const Services& services) const;
};

const ServiceInterface& payloads_interface();

}  // namespace quorumor
