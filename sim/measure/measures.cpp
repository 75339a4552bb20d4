#include "sim/measure/measures.h"

#include "sim/measure/parts.h"

namespace quorumor::sim {

std::vector<std::unique_ptr<Measure>> measures(const Stage& stage) {
  std::vector<std::unique_ptr<Measure>> out;
  out.push_back(states_measure());
  out.push_back(load_measure());
  out.push_back(traffic_measure());
  out.push_back(detection_measure());
  out.push_back(failures_measure());
  out.push_back(convictions_measure());
  out.push_back(events_measure());
  out.push_back(transfers_measure());
  out.push_back(member_state_measure());
  out.push_back(joins_measure());
  out.push_back(informed_measure());
  out.push_back(partners_measure());
  out.push_back(paths_measure());
  if (stage.scenario.cluster.zones > 1) out.push_back(zones_measure());
  if (stage.scenario.cluster.views) out.push_back(view_changes_measure());
  out.push_back(estimates_measure());
  out.push_back(costs_measure());
  return out;
}

}  // namespace quorumor::sim
