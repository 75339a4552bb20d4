// Features that all members of a cluster must support (docs/protocol/wire.md). Each member states the features that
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

// The protocol itself, named `protocol-2` and `protocol-3`. These bits are always on. First epochs and terms state
// them, because release 0.7 speaks the protocol only if its cluster has stored them.
inline constexpr Features kBaseFeatures = 1U << 0 | 1U << 5;
// All members together may send this many events a second.
inline constexpr Features kEventRate200 = 1U << 1, kEventRate1000 = 1U << 2, kEventRate2000 = 1U << 3;
// The members agree on a sequence of views (services/views/views.h).
inline constexpr Features kViews = 1U << 4;
// The views that began with the bootstrap have named voters. For later eras, the authority's order says so.
inline constexpr Features kVoters = 1U << 6;
// Every TLS stream has a hybrid key exchange (docs/protocol/keys.md).
inline constexpr Features kPostQuantum = 1U << 7;
// The features of this release. A process may lack some of them: see process_features.
inline constexpr Features kSupportedFeatures =
    kBaseFeatures | kEventRate200 | kEventRate1000 | kEventRate2000 | kViews | kVoters | kPostQuantum;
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

constexpr bool has_all(Features held, Features required) noexcept { return (required & ~held) == 0; }

// One name for each bit that is set: "views", or "bit-N" for a feature of a later release.
std::vector<std::string> feature_names(Features features);
// Empty unless this release supports a feature of that name.
std::optional<Features> parse_feature(std::string_view name);

}  // namespace quorumor
