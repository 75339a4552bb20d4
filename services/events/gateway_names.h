// The names of the events that gateways send (services/federation).
#pragma once

#include <string_view>

namespace quorumor {

inline constexpr std::string_view kCarrierName = "quorumor.forward";  // an envelope with an event or a query
inline constexpr std::string_view kBulletinName = "quorumor.sites";
inline constexpr std::string_view kRevokedName = "quorumor.revoked";  // an envelope with revocations and orders

}  // namespace quorumor
