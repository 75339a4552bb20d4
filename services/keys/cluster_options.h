// Parses cluster-wide numbers into exact integers: every node of a cluster must get the same value. The numbers come as
// text, from a flag or a file, and are never converted to binary floating point.
#pragma once

#include "base/beta_text.h"
#include "base/failure.h"
#include "crypto/keys/announcement.h"

#include <cstdint>
#include <string>

namespace quorumor {

// "0.1" -> 100,000 millionths. 0 to 0.333333, at most 6 decimals. `what` names the flag or the place in the error.
Fallible<std::uint32_t> parse_beta(const std::string& text, const std::string& what = "--beta");
// "1e-4" or "0.0001" -> 4: a power of ten from 1e-2 to 1e-18.
Fallible<std::uint8_t> parse_epsilon(const std::string& text, const std::string& what = "--epsilon");
// "chacha20-poly1305" or "aes-256-gcm".
Fallible<Suite> parse_suite(const std::string& text, const std::string& what);
const char* suite_text(Suite suite) noexcept;
// A duration in whole seconds: "5s".
inline constexpr std::chrono::seconds kEpochIntervalLeast{1}, kEpochIntervalMost{24 * 3600};
Fallible<std::uint32_t> parse_epoch_interval(const std::string& text, const std::string& what);

}  // namespace quorumor
