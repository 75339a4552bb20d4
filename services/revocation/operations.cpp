#include "services/revocation/operations.h"

#include "crypto/identity/authorities.h"
#include "crypto/identity/record.h"
#include "services/operations/route_of.h"
#include "services/revocation/feature_check.h"

namespace quorumor {
namespace {

// Empty if the text is not hexadecimal.
ByteVector hex_bytes(const std::string& digits) { return from_hex(digits).value_or(ByteVector{}); }

}  // namespace

OrderBody OrderBody::of(Bytes order, std::span<const ByteVector> standbys) {
  OrderBody out{.record = to_hex(order), .order = to_vector(order), .standbys = {standbys.begin(), standbys.end()}};
  if (!standbys.empty())
    out.endorsements.emplace(api::to_json(api::list_of(standbys, [](Bytes each) { return to_hex(each); })));
  return out;
}

Fallible<void> OrderBody::validate() {
  if (!record) return misuse(std::string(PublishRevocation::kInfo.form));
  order = hex_bytes(*record);
  if (order.empty()) return misuse("\"record\" is not hexadecimal");
  standbys.clear();
  if (!endorsements) return success();
  const boost::json::array* const list = endorsements->if_array();
  if (list == nullptr || list->empty() || list->size() > kChainRecordsMax) {
    return misuse("\"endorsements\" must be an array of 1 to " + std::to_string(kChainRecordsMax) +
                  " strings of hexadecimal");
  }
  for (const boost::json::value& each : *list) {
    standbys.push_back(hex_bytes(api::from_json<api::Text>(each)));
    if (!each.is_string() || standbys.back().empty()) return misuse("an endorsement is not hexadecimal");
  }
  return success();
}

Fallible<void> OrderBody::set_up(const Services& services) const {
  BOOST_OUTCOME_TRYV(apply_command(Endorse{standbys}, services));
  return success();
}

Fallible<void> PublishFeatures::read_query(std::string_view text) {
  is_forced = text == "force=true";
  if (!is_forced && !text.empty()) return misuse("the only query is ?force=true");
  return success();
}

Fallible<void> PublishFeatures::prepare(const RouteContext& context) const {
  if (is_record_size(RumorKind::features, order.size())) {
    const auto decoded = decode_feature_order(content_of(order));
    BOOST_OUTCOME_TRYV(context.check_features("the order", decoded ? decoded.value().features : 0));
  }
  return is_forced ? success() : check_members_support(context, order);
}

const ServiceInterface& revocation_interface() {
  static const ServiceInterface offered{
      .routes = {route_of<PublishRevocation>(), route_of<PublishForceLeave>(), route_of<PublishFeatures>()}};
  return offered;
}

}  // namespace quorumor
