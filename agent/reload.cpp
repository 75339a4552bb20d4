#include "agent/reload.h"

#include "base/text.h"
#include "node/io/address_problem.h"
#include "pki/files/file.h"

#include <algorithm>

namespace quorumor {
namespace {

std::vector<std::string> missing_in(const std::vector<std::string>& all, const std::vector<std::string>& from) {
  std::vector<std::string> out;
  for (const std::string& one : from) {
    if (std::find(all.begin(), all.end(), one) == all.end()) out.push_back(one);
  }
  return out;
}

}  // namespace

Reload compare_settings(const AgentSettings& running, const AgentSettings& now) {
  Reload out;
  out.join = missing_in(running.join, now.join);
  const std::size_t room = kSeedsMax - std::min(kSeedsMax, running.join.size());
  const bool do_seeds_fit = out.join.size() <= room;
  if (!do_seeds_fit) out.join.resize(room);
  out.has_new_tags = running.tags != now.tags;
  out.has_new_handlers = running.handlers != now.handlers;
  out.has_new_rules = running.allow != now.allow;
  out.has_new_checks = running.health_checks != now.health_checks;
  for (const Setting& setting : all_settings()) {
    const bool is_applied = setting.key() == "log_level" || setting.key() == "config_dir";
    if (is_applied || setting.text(running) == setting.text(now)) continue;
    if (setting.table() == "bootstrap") {
      out.of_cluster.push_back("bootstrap." + std::string(setting.key()));
      continue;
    }
    if (setting.key() == "join" && do_seeds_fit && missing_in(now.join, running.join).empty()) continue;
    const bool is_minimum = setting.table() == kMinimumTable;
    out.deferred.push_back((is_minimum ? "minimum." : "") + std::string(setting.key()));
  }
  if (running.forwards != now.forwards) out.deferred.emplace_back("[[forward]]");
  if (running.accepted != now.accepted) out.deferred.emplace_back("[[accept]]");
  return out;
}

std::string to_sentence(const Reload& reload, const AgentSettings& now) {
  std::string out = "configuration read again: log_level is " + now.log_level;
  if (!reload.join.empty()) out += "; joins by " + comma_list(reload.join) + " too";
  if (reload.has_new_tags) out += "; the tags have changed";
  if (reload.has_new_rules) out += "; allow rules: " + std::to_string(now.allow.all().size());
  if (reload.has_new_handlers) out += "; handlers: " + std::to_string(now.handlers.size());
  if (reload.has_new_checks) out += "; health checks: " + std::to_string(now.health_checks.size());
  if (!reload.deferred.empty()) {
    out += "; restart the agent to apply the other changes: " + comma_list(reload.deferred);
  }
  if (!reload.of_cluster.empty()) {
    out += "; not applied, because they count only for a new cluster: " + comma_list(reload.of_cluster);
  }
  return out;
}

std::vector<std::string> overridden_tag_lines(const Tags& configured, const Tags& in_force, const Tags& before) {
  std::vector<std::string> out;
  const auto add = [&out](const std::string& key, const std::string& remedy) {
    out.push_back("the tag " + key + " is not as configured, because a command overrides it; run " + remedy);
  };
  for (const auto& [key, value] : configured) {
    const auto held = in_force.find(key);
    if (held != in_force.end() && held->second == value) continue;
    add(key, "`quorumor tags --set " + shell_word(key + "=" + value) + " --dir NODEDIR`");
  }
  for (const auto& [key, value] : before) {
    if (!configured.contains(key) && in_force.contains(key))
      add(key, "`quorumor tags --delete " + key + " --dir NODEDIR`");
  }
  return out;
}

}  // namespace quorumor
