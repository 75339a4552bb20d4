// Measured round-trip times between hosts, from a text file: one row for each host, in milliseconds.
//
//   0     12.5  80
//   12.5  0     71.2
//   80    71.2  0
//
// Cells are separated by spaces, tabs, commas or semicolons, and may be quoted. A decimal comma works where it cannot
// be a separator. Empty lines, comments (#), titles, a row of column names and a column of row names are skipped. A
// cell that is 0, negative, "nan", "NA" or "-" was not measured.
#pragma once

#include "base/result.h"
#include "base/time.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor::sim {

class LatencyMatrix {
 public:
  static constexpr std::size_t kHostsMax = 2600;                 // the King data set has 2,500
  static constexpr std::size_t kFileMax = 96 * 1024 * 1024;      // bytes
  static constexpr std::uint32_t kRoundTripMaxMillis = 120'000;  // twice the longest latency of a scenario

  // The error is one line: "NAME:LINE: what is wrong".
  static Result<LatencyMatrix, std::string> parse(std::string_view bytes, const std::string& name);

  std::size_t hosts() const noexcept { return hosts_; }  // at least 2
  // As measured by `from`, or otherwise by `to`. Empty if neither has measured it. Requires: both are below hosts().
  std::optional<Duration> round_trip(std::size_t from, std::size_t to) const noexcept;

 private:
  LatencyMatrix(std::size_t hosts, std::vector<std::uint32_t> micros) : hosts_(hosts), micros_(std::move(micros)) {}

  std::size_t hosts_;
  std::vector<std::uint32_t> micros_;  // by row, then by column; 0: not measured
};

}  // namespace quorumor::sim
