#include "node/embed/node_settings.h"

#include "base/duration_text.h"
#include "base/suggest.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "node/core/services.h"
#include "quorumor/error.h"
#include "services/keys/protection/minimum_setting.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

constexpr std::size_t kQuotedMax = 64;  // bytes of the program's text in a message

std::string quoted_start(const std::string& text) { return "'" + one_line(text.substr(0, kQuotedMax)) + "'"; }

std::string minimum_name(std::string_view key) { return std::string(kMinimumTable) + "." + std::string(key); }

bool is_minimum_name(const std::string& name) {
  return std::ranges::find(kMinimumKeys, name, minimum_name) != kMinimumKeys.end();
}

Failure unknown_setting(const std::string& name) {
  std::vector<std::string> names;
  for (const ConfigKey& key : declared_settings()) names.emplace_back(key.name);
  for (const std::string_view key : kMinimumKeys) names.push_back(minimum_name(key));
  const auto similar = suggest(name.substr(0, kQuotedMax), names);
  return misuse("a node has no setting " + quoted_start(name) +
                (similar ? "; did you mean " + *similar + "?" : "; see the protocol's in `quorumor config example`"));
}

std::optional<std::int64_t> parse_setting(const ConfigKey& key, const std::string& text) {
  if (key.is_duration()) {
    const auto duration = parse_duration(text);
    return duration ? std::optional<std::int64_t>(duration->count()) : std::nullopt;
  }
  if (key.is_flag()) {
    const auto flag = parse_switch(text);
    return flag ? std::optional<std::int64_t>(*flag ? 1 : 0) : std::nullopt;
  }
  const auto number = parse_whole_number(text);
  if (!number || *number > std::uint64_t{std::numeric_limits<std::int64_t>::max()}) return std::nullopt;
  return static_cast<std::int64_t>(*number);
}

}  // namespace

Fallible<void> apply_settings(const std::map<std::string, std::string>& settings, Config& config) {
  for (const auto& [name, text] : settings) {
    if (is_minimum_name(name)) continue;
    const auto all = declared_settings();
    const auto key = std::ranges::find(all, std::string_view(name), &ConfigKey::name);
    if (key == all.end()) return unknown_setting(name);
    const auto value = parse_setting(*key, text);
    if (!value || !key->allows(*value)) {
      return misuse("setting " + name + " cannot be " + quoted_start(text) + "; allowed: " + key->range());
    }
    key->write(config, *value);
  }
  return success();
}

Fallible<void> apply_minimum(const std::map<std::string, std::string>& settings, Minimum& minimum) {
  for (const std::string_view key : kMinimumKeys) {
    const auto given = settings.find(minimum_name(key));
    if (given == settings.end()) continue;
    BOOST_OUTCOME_TRYV(
        set_minimum_key(minimum, key, one_line(given->second.substr(0, kQuotedMax)), "setting " + given->first));
  }
  if (minimum.value().is_valid()) return success();
  return misuse(std::string("setting minimum.path_attacker ") + kMinimumPathRule);
}

AllowRules to_allow_rules(const std::vector<Allow>& rules) {
  std::vector<AllowText> texts;
  texts.reserve(rules.size());
  for (const Allow& rule : rules) texts.push_back({rule.on, rule.from, rule.signers});
  auto parsed = AllowRules::parse(texts);
  if (!parsed) throw UsageError(parsed.error().message);
  if (const auto lines = parsed.value().never_applying(); !lines.empty()) throw UsageError(lines.front());
  return std::move(parsed).value();
}

}  // namespace quorumor
