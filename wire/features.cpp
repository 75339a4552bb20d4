#include "wire/features.h"

#include "crypto/keys/announcement.h"

#include <array>
#include <limits>

namespace quorumor {
namespace {

constexpr std::array<std::string_view, 8> kFeatureNames = {  // by bit number
    "protocol-2", "event-rate-200", "event-rate-1000", "event-rate-2000",
    "views",      "protocol-3",     "voters",          "post-quantum"};
static_assert(kSupportedFeatures == (Features{1} << kFeatureNames.size()) - 1, "each supported feature has a name");
static_assert(kPostQuantum == kPostQuantumEpoch, "announcements use the bit of the feature");

}  // namespace

std::vector<std::string> feature_names(Features features) {
  std::vector<std::string> out;
  for (std::size_t bit = 0; bit < std::numeric_limits<Features>::digits; ++bit) {
    if (!has_all(features, Features{1} << bit)) continue;
    out.push_back(bit < kFeatureNames.size() ? std::string(kFeatureNames[bit]) : "bit-" + std::to_string(bit));
  }
  return out;
}

std::optional<Features> parse_feature(std::string_view name) {
  for (std::size_t bit = 0; bit < kFeatureNames.size(); ++bit) {
    if (kFeatureNames[bit] == name) return Features{1} << bit;
  }
  return std::nullopt;
}

}  // namespace quorumor
