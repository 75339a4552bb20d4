#include "node/api/json/features_json.h"

#include "node/api/json/json_values.h"

#include <algorithm>

namespace quorumor {

namespace json = boost::json;

namespace {

json::array features_json(Features features) {
  json::array out;
  for (const std::string& name : feature_names(features)) out.push_back(json_text(name));
  return out;
}

}  // namespace

void add_version(json::object& member, const MemberView& view) {
  member["protocol"] = view.protocol != 0 ? json::value(unsigned{view.protocol}) : json::value(nullptr);
  member["release"] = json_text(view.release);
  member["features"] = features_json(view.features);
}

void add_protocol(json::object& status, const Stats& stats) {
  json::object& counters = status.at("counters").as_object();
  counters["frames_too_old"] = json_u64(stats.counters.frames_too_old);
  counters["unknown_rumors"] = json_u64(stats.counters.unknown_rumors);
  counters["unknown_messages"] = json_u64(stats.counters.unknown_messages);
  counters["unknown_stream_frames"] = json_u64(stats.counters.unknown_stream_frames);
  counters["unknown_fields"] = json_u64(stats.counters.unknown_fields);
  status["protocol"] = json::object{{"min", unsigned{limits::kVersionMin}},
                                    {"max", unsigned{limits::kVersion}},
                                    {"features", features_json(stats.features)},
                                    {"members_protocol_1", stats.protocol_1_members}};
}

}  // namespace quorumor
