#include "membership/parts/settings/config.h"

#include "base/duration_text.h"
#include "membership/parts/settings/config_keys.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

// One duration times `times` must not exceed another.
struct Relation {
  std::string_view key;
  Duration Config::*member;
  int times;
  std::string_view beside;
  Duration Config::*limit;
  const char* says;
  const char* why;
};
constexpr Relation kRelations[] = {
    {"probe_timeout", &Config::probe_timeout, 2, "probe_interval", &Config::probe_interval, "more than half of",
     ": two pings must fit a period"},
    {"probe_timeout_min", &Config::probe_timeout_min, 1, "probe_timeout", &Config::probe_timeout, "more than", ""},
    {"probe_interval", &Config::probe_interval, 10, "rank_after", &Config::rank_after, "more than a tenth of",
     ": a member must have been probed several times before it no longer ranks"},
    {"rank_after", &Config::rank_after, 1, "reap_after", &Config::reap_after, "more than",
     ": members agree that one is gone before any of them forgets it"},
    {"gossip_interval_min", &Config::gossip_interval_min, 1, "gossip_interval", &Config::gossip_interval, "more than",
     ""},
};

bool is_named(const std::vector<ConfigError>& errors, std::string_view key) {
  return std::any_of(errors.begin(), errors.end(), [key](const ConfigError& e) { return e.key == key; });
}

}  // namespace

std::int64_t ConfigKey::read(const Config& config) const noexcept {
  constexpr std::uint64_t kMost = std::numeric_limits<std::int64_t>::max();
  if (const auto* own = std::get_if<OfService>(&member)) {
    const auto given = config.of_services.find(name);
    return given != config.of_services.end() ? given->second : own->initial;
  }
  if (const auto* m = std::get_if<Duration Config::*>(&member)) return (config.*(*m)).count();
  if (const auto* m = std::get_if<unsigned Config::*>(&member)) return config.*(*m);
  if (const auto* m = std::get_if<bool Config::*>(&member)) return config.*(*m) ? 1 : 0;
  return static_cast<std::int64_t>(std::min<std::uint64_t>(config.*std::get<WideCount Config::*>(member), kMost));
}

void ConfigKey::write(Config& config, std::int64_t value) const {
  if (std::holds_alternative<OfService>(member)) config.of_services[std::string(name)] = value;
  if (const auto* m = std::get_if<Duration Config::*>(&member)) config.*(*m) = Duration(value);
  if (const auto* m = std::get_if<unsigned Config::*>(&member)) config.*(*m) = static_cast<unsigned>(value);
  if (const auto* m = std::get_if<WideCount Config::*>(&member)) config.*(*m) = static_cast<WideCount>(value);
  if (const auto* m = std::get_if<bool Config::*>(&member)) config.*(*m) = value != 0;
}

std::string ConfigKey::text(std::int64_t value) const {
  if (is_flag()) return value != 0 ? "true" : "false";
  return is_duration() ? to_text(Duration(value)) : std::to_string(value);
}

std::string ConfigKey::range() const { return is_flag() ? "true or false" : text(least) + " to " + text(most); }

// memberlist's presets, so that an operator who knows those knows these.
Config Config::wan() {
  Config c;
  c.probe_interval = 5s;
  c.probe_timeout = 2500ms;
  c.probe_timeout_min = 250ms;
  c.suspicion_mult = 6;
  c.gossip_interval = 500ms;
  c.gossip_fanout = 4;
  c.sync_interval = 60s;
  c.sync_patience = 5s;
  c.rejoin_interval = 60s;
  return c;
}

Config Config::local() {
  Config c;
  c.probe_interval = 200ms;
  c.probe_timeout = 100ms;
  c.probe_timeout_min = 20ms;
  c.suspicion_mult = 3;
  // memberlist has 2, which leaves one member in 60 to a later question. On one machine bytes cost little.
  c.retransmit_mult = 4;
  c.gossip_interval = 50ms;
  c.gossip_interval_min = 10ms;
  c.sync_interval = 15s;
  c.sync_patience = 500ms;
  c.rejoin_interval = 15s;
  c.rank_after = 1min;
  return c;
}

std::vector<ConfigError> ValidatedConfig::find_problems(const Config& c) {
  std::vector<ConfigError> out;
  for (const ConfigKey& key : kConfigKeys) {
    const std::int64_t value = key.read(c);
    if (key.allows(value)) continue;
    out.push_back({std::string(key.name), key.text(value) + " is outside " + key.range()});
  }
  if (c.view_max > 0 && c.view_max < Config::kViewLeast) {
    out.push_back({"view_max", std::to_string(c.view_max) + " is less than " + std::to_string(Config::kViewLeast) +
                                   ": some member might be in no other's view. 0 means all members"});
  }
  for (const Relation& r : kRelations) {
    if (is_named(out, r.key) || is_named(out, r.beside)) continue;  // said already; and no product can overflow
    if (c.*r.member * r.times <= c.*r.limit) continue;
    const std::string beside(r.beside);
    out.push_back({std::string(r.key),
                   to_text(c.*r.member) + " is " + r.says + " " + beside + " (" + to_text(c.*r.limit) + ")" + r.why,
                   beside});
  }
  return out;
}

Result<ValidatedConfig, ConfigError> ValidatedConfig::validate(const Config& config) {
  std::vector<ConfigError> problems = find_problems(config);
  if (!problems.empty()) return std::move(problems.front());
  return ValidatedConfig(config);
}

}  // namespace quorumor
