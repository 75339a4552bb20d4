// The measures of this room, one per file; `measures` makes them.
#pragma once

#include "sim/measure/measures.h"

namespace quorumor::sim {

std::unique_ptr<Measure> failures_measure();
std::unique_ptr<Measure> states_measure();        // each reader's view of each subject, time lines, heat maps
std::unique_ptr<Measure> detection_measure();     // from a crash until all members know of it
std::unique_ptr<Measure> convictions_measure();   // members evicted by a proof
std::unique_ptr<Measure> events_measure();        // user events
std::unique_ptr<Measure> transfers_measure();     // large payloads and direct messages
std::unique_ptr<Measure> member_state_measure();  // changes of member state
std::unique_ptr<Measure> joins_measure();         // starts, convergence, cluster sizes seen, settling
std::unique_ptr<Measure> informed_measure();      // how long newcomers take to know everybody
std::unique_ptr<Measure> load_measure();          // datagrams and bytes
std::unique_ptr<Measure> traffic_measure();       // each member's bytes, with streams
std::unique_ptr<Measure> zones_measure();         // bytes inside and across zones
std::unique_ptr<Measure> paths_measure();         // hidden members, and traffic to third parties
std::unique_ptr<Measure> partners_measure();      // which partners honest members choose, and isolated members
std::unique_ptr<Measure> view_changes_measure();  // agreed views
std::unique_ptr<Measure> estimates_measure();     // round trips by network coordinates
std::unique_ptr<Measure> costs_measure();         // counters, signatures, memory

// With up to this many members, each pair is followed; with more, figures that need this are absent.
inline constexpr std::size_t kPairsMembersMost = 2000;

inline double seconds_of(Duration d) { return std::chrono::duration<double>(d).count(); }

// A distribution's figures: name.p50, .p90, .p99, .max, .mean, .count, and its samples. Without samples only the count.
void put_samples(RunResult& out, const std::string& name, std::vector<double> samples);

inline std::size_t count_readers(const Cast& cast) {
  std::size_t out = 0;
  for (World::Index i = 0; i < cast.size(); ++i) out += cast.is_reader(i) ? 1 : 0;
  return out;
}

}  // namespace quorumor::sim
