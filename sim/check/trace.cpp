#include "sim/check/trace.h"

#include <algorithm>
#include <cstdio>

namespace quorumor::sim {

void Trace::push(std::deque<Line>& lines, Line line) {
  line.number = lines.empty() ? 0 : lines.back().number;
  if (!lines.empty() && lines.back() == line) return;
  line.number = ++next_;
  lines.push_back(std::move(line));
  if (lines.size() > kLines) lines.pop_front();
}

void Trace::note(const Stage& stage, const Recorded& recorded) {
  Line line;
  line.at = recorded.at;
  line.node = recorded.node;
  line.about = stage.world.find(recorded.event.id).value_or(World::kNobody);
  line.kind = recorded.event.kind;
  line.generation = recorded.event.generation;
  line.incarnation = recorded.event.incarnation;
  line.text = recorded.event.reason;
  push(events_, std::move(line));
}

void Trace::note(const Stage& stage, const std::string& action, World::Index node) {
  Line line;
  line.at = stage.world.now();
  line.node = node;
  line.is_action = true;
  line.text = action;
  push(actions_, std::move(line));
}

std::string Trace::format(const Stage& stage, const Line& line) {
  char time[32];
  std::snprintf(time, sizeof time, "%.6f s ", std::chrono::duration<double>(line.at - stage.began).count());
  std::string out = time;
  const bool somebody = line.node < stage.world.size();
  const std::string node = somebody ? stage.world.spec(line.node).name : std::string();
  if (line.is_action) return out + line.text + (somebody ? " " + node : "");
  out += node + ": " + to_string(line.kind);
  if (line.about < stage.world.size()) out += " " + stage.world.spec(line.about).name;
  out += " at " + std::to_string(line.generation.value) + "/" + std::to_string(line.incarnation.value);
  if (!line.text.empty()) out += " (" + line.text + ")";
  return out;
}

std::vector<std::string> Trace::window(const Stage& stage, World::Index reader, World::Index subject) const {
  std::vector<const Line*> shown;
  for (auto line = actions_.rbegin(); line != actions_.rend() && shown.size() < kCauses; ++line) {
    const bool is_done_to_them = line->node == reader || line->node == subject || line->node == World::kNobody;
    if (is_done_to_them) shown.push_back(&*line);
  }
  for (auto line = events_.rbegin(); line != events_.rend() && shown.size() < kWindow; ++line) {
    if (line->about == subject && (line->node == reader || line->node == subject)) shown.push_back(&*line);
  }
  std::sort(shown.begin(), shown.end(), [](const Line* a, const Line* b) { return a->number < b->number; });
  std::vector<std::string> out;
  for (const Line* line : shown) out.push_back(format(stage, *line));
  return out;
}

}  // namespace quorumor::sim
