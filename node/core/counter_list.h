// Counters as a list of named values, for the status, the metrics, the library's stats() and the simulator.
#pragma once

#include "membership/parts/results/counters.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// One value of a counter. A counter with a Prometheus label has several consecutive values under one name: `label` is
// the label's name, and `word` is its value.
struct CounterValue {
  std::string_view name, help;
  std::uint64_t value = 0;
  std::string_view label{}, word{};  // such as "reason" and "replayed"; empty for a single number
};
using CounterList = std::vector<CounterValue>;

// The counters of the core's table, then those of each declared service.
CounterList list_counters(const Counters& counters);
// Adds each value to the sum under its name. The values of an array have names such as "dropped.replayed".
void add_counters(std::map<std::string, std::uint64_t>& sums, const CounterList& counters);

// Pass this to an X-macro that lists counters as (name, help), to get the items of a CounterList. Requires: the struct
// with these counters is in scope as `counters`.
#define QUORUMOR_COUNTER_VALUE(name, help) CounterValue{#name, help, counters.name},

}  // namespace quorumor
