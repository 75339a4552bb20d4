// The operations that publish orders of the authority. Each succeeds when the order is on disk.
#pragma once

#include "services/operations/described.h"
#include "services/operations/interface.h"
#include "services/revocation/commands.h"

namespace quorumor {

// An order as sent on the wire (content || signature, wire/verdict_kinds.h), with the endorsements that its signature
// may need: the cluster may not know the standby authority that signed it yet.
// `order` and `standbys` are the parsed fields; `validate` and `of` fill them in.
struct OrderBody {
  QUORUMOR_FIELDS(OrderBody, (api::Omittable<api::Text>, record), (api::Omittable<boost::json::value>, endorsements));
  ByteVector order{};
  std::vector<ByteVector> standbys{};  // the endorsements; at most kChainRecordsMax
  using Result = NoResult;

  static OrderBody of(Bytes order, std::span<const ByteVector> standbys = {});
  Fallible<void> validate();
  // The endorsements come first, because the order's signature may need them. They stay if the order is refused.
  Fallible<void> set_up(const Services& services) const;
};

constexpr OperationInfo order_info(std::string_view path, std::string_view text) noexcept {
  return {
      .method = "POST",
      .path = path,
      .text = text,
      .status = 202,
      .wait = OperationInfo::Wait::disk,
      .form =
          R"(the body must be {"record": "HEX"}, what `quorumor authority revoke` signed, and perhaps "endorsements")",
      .without_disk = kInForce,
      .awaited_file = Persist::What::verdicts};
}

struct PublishRevocation : OrderBody {
  static constexpr OperationInfo kInfo = order_info(
      "/v1/revoke",
      R"(Publishes a revocation. Body: `{"record": "HEX"}`, plus `"endorsements": ["HEX"]` if a standby authority )"
      R"(signed it.)");

  Fallible<Result> run(const Services& services) const {
    return apply_command(PublishOrder{RumorKind::revocation, order}, services);
  }
};

struct PublishForceLeave : OrderBody {
  static constexpr OperationInfo kInfo =
      order_info("/v1/force-leave", "Publishes a forced leave. Same body as `/v1/revoke`.");

  Fallible<Result> run(const Services& services) const {
    return apply_command(PublishOrder{RumorKind::force_leave, order}, services);
  }
};

struct PublishFeatures : OrderBody {
  bool is_forced = false;
  static constexpr OperationInfo kInfo = order_info(
      "/v1/enable",
      "Publishes a feature order. Same body as `/v1/revoke`. Answers 409 and names the live members that are too old, "
      "unless `?force=true` is given.");

  Fallible<void> read_query(std::string_view text);
  UrlQuery query() const { return {{"force", is_forced ? "true" : ""}}; }
  Fallible<void> prepare(const RouteContext& context) const;
  Fallible<Result> run(const Services& services) const {
    return apply_command(PublishOrder{RumorKind::features, order}, services);
  }
};

const ServiceInterface& revocation_interface();

}  // namespace quorumor
