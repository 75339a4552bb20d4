#include "agent/variables.h"

#include "base/suggest.h"
#include "base/typed_text.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

namespace quorumor {
namespace {

constexpr const char* kTagsVariable = "QUORUMOR_TAGS";

std::vector<std::string> split_at(std::string_view text, std::string_view separators) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    if (const std::string_view part = trim(text.substr(0, end)); !part.empty()) out.emplace_back(part);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

// `docker run --env-file` keeps the quotes around a value, so a TOML string stands for its content.
TomlValue variable_value(std::string_view written, TomlValue::Kind kind) {
  std::string text(trim(written));
  if (const auto parsed = parse_toml("value = " + text); parsed && parsed.value().size() == 1) {
    const TomlValue& value = parsed.value().front().value;
    if (value.kind == kind) return value;
    if (value.kind == TomlValue::Kind::text) text = value.text;
  }
  if (kind == TomlValue::Kind::texts) return {kind, {}, false, split_at(text, ", \t\r\n")};
  if (kind != TomlValue::Kind::flag) return {kind, text, false, {}};
  const std::optional<bool> is_on = parse_switch(text);
  return {is_on ? TomlValue::Kind::flag : TomlValue::Kind::text, text, is_on.value_or(false), {}};
}

// Empty if the variable is not set, or is blank.
std::string_view value_in(const std::vector<std::string>& environment, const std::string& name) {
  for (const std::string_view entry : environment) {
    if (entry.starts_with(name + "=")) return trim(entry.substr(name.size() + 1));
  }
  return {};
}

std::vector<std::string> setting_variables() {
  std::vector<std::string> out{kTagsVariable};
  for (const Setting& setting : all_settings()) out.push_back(variable_name(setting.table(), setting.key()));
  return out;
}

// The forms that Kubernetes injects for each service, such as QUORUMOR_HTTP_PORT for one called quorumor-http.
bool is_injected(std::string_view name) {
  return name.ends_with("_PORT") || name.find("_PORT_") != std::string_view::npos || name.ends_with("_SERVICE_HOST");
}

std::optional<std::string> advice_for(const std::string& name, const std::vector<std::string>& keys) {
  if (name == "QUORUMOR_BOOTSTRAP") return "give the flag --bootstrap";
  if (name == "QUORUMOR_CONFIG") return "give the flag --config";
  for (const Setting& setting : all_settings()) {
    if (name == variable_name("", setting.key())) {
      return "did you mean " + variable_name(setting.table(), setting.key()) + "?";
    }
  }
  const auto near = suggest(name.substr(kVariablePrefix.size()), keys);
  if (!near) return std::nullopt;
  return "did you mean " + std::string(kVariablePrefix) + *near + "?";
}

}  // namespace

std::string variable_name(std::string_view table, std::string_view key) {
  std::string out = std::string(kVariablePrefix).append(table).append(table.empty() ? "" : "_").append(key);
  for (char& c : out) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return out;
}

std::vector<std::string> process_environment() {
  std::vector<std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) out.emplace_back(*entry);
  return out;
}

Result<std::vector<GivenSetting>, Problems> read_variables(const std::vector<std::string>& environment) {
  std::vector<GivenSetting> out;
  for (const Setting& setting : all_settings()) {
    const std::string name = variable_name(setting.table(), setting.key());
    const std::string_view text = value_in(environment, name);
    if (text.empty()) continue;
    out.push_back(given_by_flag(setting.table(), setting.key(), variable_value(text, setting.kind())));
    out.back().variable = name;
  }
  const TomlValue tags = variable_value(value_in(environment, kTagsVariable), TomlValue::Kind::text);
  for (const std::string_view pair : split_at(tags.text, ",\n")) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) {
      return Problems{std::string(kTagsVariable) + ": takes KEY=VALUE pairs, such as role=web,rack=7"};
    }
    const std::string value(trim(pair.substr(equals + 1)));
    out.push_back(given_by_flag("tags", trim(pair.substr(0, equals)), {TomlValue::Kind::text, value, false, {}}));
    out.back().variable = kTagsVariable;
  }
  return out;
}

std::vector<std::string> misspelt_variables(const std::vector<std::string>& environment) {
  const std::vector<std::string> known = setting_variables();
  std::vector<std::string> keys, out;
  keys.reserve(known.size());
  for (const std::string& name : known) keys.push_back(name.substr(kVariablePrefix.size()));
  for (const std::string& entry : environment) {
    const std::string name = entry.substr(0, entry.find('='));
    const bool is_known = std::find(known.begin(), known.end(), name) != known.end();
    if (!name.starts_with(kVariablePrefix) || is_known || is_injected(name)) continue;
    const auto advice = advice_for(name, keys);
    if (advice) out.push_back(name + " names no setting and is ignored; " + *advice);
  }
  return out;
}

void unset_setting_variables() {
  for (const std::string& name : setting_variables()) ::unsetenv(name.c_str());
}

}  // namespace quorumor
