// The agent's counters and gauges in the text format of Prometheus (version 0.0.4). Names and labels never contain text
// from peers, so no peer can create a series, and the number of series is fixed.
#pragma once

#include "node/api/json/answers.h"

namespace quorumor {

inline constexpr std::string_view kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

struct DataGauges {
  std::size_t payloads = 0;
  std::size_t payload_bytes = 0;
  std::size_t state_keys = 0;
};

// Without a final newline, like every answer of the admin API.
std::string metrics_text(const StatusView& view, const DataGauges& data = {});

}  // namespace quorumor
