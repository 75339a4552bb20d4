// Features that all members of a cluster must support (docs/protocol/versions.md). Each member states the features that
// it supports. A cluster has a feature switched on if its first epoch says so, or by an order of the authority; nothing
// that members state switches one on or keeps it off. A node refuses peers that lack a feature which is switched on.
#pragma once

#include "wire/limits.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

using Features = std::uint32_t;  // one bit for each feature; a released bit never changes its meaning

// Every member speaks protocol 2: it skips what it does not know, and accepts bodies with extension fields.
inline constexpr Features kProtocol2 = 1U << 0;
// All members together may send this many events a second.
inline constexpr Features kEventRate200 = 1U << 1, kEventRate1000 = 1U << 2, kEventRate2000 = 1U << 3;
// The members agree on a sequence of views (services/views/views.h).
inline constexpr Features kViews = 1U << 4;
// Every member speaks protocol 3. It covers everything that release 16136ea5 would misread.
inline constexpr Features kProtocol3 = 1U << 5;
// The views that began with the bootstrap have named voters. For later eras, the authority's order says so.
inline constexpr Features kVoters = 1U << 6;
// Every TLS stream has a hybrid key exchange (docs/protocol/post-quantum.md).
inline constexpr Features kPostQuantum = 1U << 7;
// The features of this release. A process may lack some of them: see process_features.
inline constexpr Features kSupportedFeatures =
    kProtocol2 | kEventRate200 | kEventRate1000 | kEventRate2000 | kViews | kProtocol3 | kVoters | kPostQuantum;
constexpr Features process_features(bool has_hybrid_tls) noexcept {
  return has_hybrid_tls ? kSupportedFeatures : kSupportedFeatures & ~kPostQuantum;
}

inline constexpr std::uint32_t kEventRateDefault = 40;
// The highest rate that is switched on.
constexpr std::uint32_t event_rate(Features on) noexcept {
  if ((on & kEventRate2000) != 0) return 2000;
  if ((on & kEventRate1000) != 0) return 1000;
  return (on & kEventRate200) != 0 ? 200 : kEventRateDefault;
}

// The features that a new cluster of this protocol version starts with.
constexpr Features initial_features(unsigned protocol) noexcept {
  return (protocol >= 2 ? kProtocol2 : 0) | (protocol >= 3 ? kProtocol3 : 0);
}
// The features of a member that speaks protocols up to `protocol_max` and states `stated`.
constexpr Features supported_features(std::uint8_t protocol_max, Features stated) noexcept {
  return protocol_max >= 2 ? stated | initial_features(protocol_max) : 0;
}
// Members state features only once protocol 2 is on. Until then, an order may have only those that a version implies.
constexpr bool is_protocol(Features features) noexcept {
  return features == initial_features(2) || features == initial_features(3);
}
constexpr bool has_all(Features held, Features required) noexcept { return (required & ~held) == 0; }

// One name for each bit that is set: "protocol-2", or "bit-N" for a feature of a later release.
std::vector<std::string> feature_names(Features features);
// Empty unless this release supports a feature of that name.
std::optional<Features> parse_feature(std::string_view name);

}  // namespace quorumor
