// The agent's counters and gauges in the text format of Prometheus (version 0.0.4). Names and labels never contain text
// from peers, so no peer can create a series, and the number of series is fixed.
#pragma once

#include "node/api/json/answers.h"
#include "services/operations/interface.h"

namespace quorumor {

inline constexpr std::string_view kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

// Without a final newline, like every answer of the admin API.
std::string metrics_text(const StatusView& view, std::span<const Gauge> of_services = {});
// The metrics of a pool that has ended, or has not started yet: `joined` is 0.
std::string absent_node_metrics();
// Adds the label `pool` to every series of a metrics_text. Requires: a valid name (base/names.h).
std::string label_metrics(std::string_view text, std::string_view pool);
// One text with the series of all these texts. The format allows each family only once, with its series together.
std::string merge_metrics(const std::vector<std::string>& texts);

}  // namespace quorumor
