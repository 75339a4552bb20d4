#include "agent/health_check_settings.h"

#include "agent/handler_settings.h"
#include "agent/health/check_address.h"
#include "agent/pool_settings.h"
#include "base/duration_text.h"
#include "base/suggest.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "services/state/check_results.h"

namespace quorumor {
namespace {

using CheckProblem = std::optional<std::string>;

struct CheckTable {
  std::string place{};  // as the start of a message
  HealthCheck check{};
  bool is_wrong = false;
};

CheckProblem read_check_duration(const TomlValue& value, Duration& out) {
  const auto read = value.kind == TomlValue::Kind::text ? parse_duration(value.text) : std::nullopt;
  if (!read || *read < HealthCheck::kDurationMin || *read > HealthCheck::kDurationMax) {
    return "takes a duration from 100ms to 1h, such as \"2s\"";
  }
  out = *read;
  return std::nullopt;
}

CheckProblem read_check_streak(const TomlValue& value, unsigned& out) {
  const auto read = value.kind == TomlValue::Kind::number ? parse_unsigned<unsigned>(value.text) : std::nullopt;
  if (!read || *read < 1 || *read > HealthCheck::kStreakMax) return "takes a number from 1 to 100, without quotes";
  out = *read;
  return std::nullopt;
}

CheckProblem read_check_name(const TomlValue& value, const std::vector<CheckTable>& tables, std::string& out) {
  std::string name = word_from(value.text);
  if (value.kind != TomlValue::Kind::text || !is_check_name(name)) {
    return "takes " + std::string(kCheckNameRule) + ", in quotes";
  }
  if (std::any_of(tables.begin(), tables.end(), [&name](const CheckTable& one) { return one.check.name == name; })) {
    return "there is a check '" + name + "' already; choose another name";
  }
  out = std::move(name);
  return std::nullopt;
}

CheckProblem read_check_target(const TomlEntry& entry, CheckTarget& out) {
  if (out != CheckTarget{}) return "a check has only one of command, shell, tcp and http; add another [[health_check]]";
  if (entry.key == "command" || entry.key == "shell") return read_command(entry, out.command);
  const bool is_tcp = entry.key == "tcp";
  if (entry.value.kind != TomlValue::Kind::text) {
    return is_tcp ? "takes an address in quotes, such as \"127.0.0.1:5432\"" : "takes a URL in quotes";
  }
  std::string& text = is_tcp ? out.tcp : out.http;
  text = trim(entry.value.text);
  const auto address = is_tcp ? parse_tcp_check(text) : parse_http_check(text);
  return address ? CheckProblem() : address.error().message;
}

CheckProblem read_check_entry(const TomlEntry& entry, const std::vector<CheckTable>& tables, HealthCheck& check) {
  const std::string& key = entry.key;
  if (key == "name") return read_check_name(entry.value, tables, check.name);
  if (key == "command" || key == "shell" || key == "tcp" || key == "http")
    return read_check_target(entry, check.target);
  if (key == "interval") return read_check_duration(entry.value, check.interval);
  if (key == "timeout") return read_check_duration(entry.value, check.timeout);
  if (key == "rise") return read_check_streak(entry.value, check.rise);
  if (key == "fall") return read_check_streak(entry.value, check.fall);
  const std::vector<std::string> keys{"name", "command", "shell", "tcp", "http", "interval", "timeout", "rise", "fall"};
  const auto near = suggest(key, keys);
  return "unknown key; " + (near ? "did you mean '" + *near + "'?" : "a check takes " + comma_list(keys));
}

}  // namespace

std::vector<HealthCheck> read_health_checks(const std::vector<GivenSetting>& file, Problems& problems) {
  std::vector<CheckTable> tables;
  for (const GivenSetting& given : file) {
    const TomlEntry& entry = given.entry;
    if (array_of(entry) != kHealthCheckTable) continue;
    if (entry.element > kChecksMax) {
      problems.push_back(given.at_key() + "too many health checks; an agent has " + std::to_string(kChecksMax) +
                         " at most");
      break;
    }
    if (tables.size() < entry.element) tables.resize(entry.element);
    CheckTable& table = tables[entry.element - 1];
    if (table.place.empty()) table.place = given.at_key();
    if (entry.table.empty()) continue;  // an empty table
    if (const auto problem = read_check_entry(entry, tables, table.check)) {
      table.is_wrong = true;
      problems.push_back(given.at_value() + "health_check." + one_line(entry.key.substr(0, kNameMax)) + ": " +
                         *problem);
    }
  }
  std::vector<HealthCheck> out;
  for (CheckTable& table : tables) {
    if (table.is_wrong) continue;
    if (table.check.name.empty()) {
      problems.push_back(table.place + "this health check lacks a name, such as name = \"web\"");
    } else if (table.check.target == CheckTarget{}) {
      problems.push_back(table.place + "this health check lacks command, shell, tcp or http; set one of them");
    }
    out.push_back(std::move(table.check));
  }
  return out;
}

std::string health_checks_text(const std::vector<HealthCheck>& checks) {
  std::string out;
  for (const HealthCheck& check : checks) {
    const CheckTarget& target = check.target;
    out += "\n[[health_check]]\nname = " + toml_quote(check.name) + "\n";
    if (!target.command.empty()) out += "command = " + toml_array(target.command) + "\n";
    if (!target.tcp.empty()) out += "tcp = " + toml_quote(target.tcp) + "\n";
    if (!target.http.empty()) out += "http = " + toml_quote(target.http) + "\n";
    out += "interval = " + toml_quote(to_text(check.interval)) + "\ntimeout = " + toml_quote(to_text(check.timeout)) +
           "\nrise = " + std::to_string(check.rise) + "\nfall = " + std::to_string(check.fall) + "\n";
  }
  return out;
}

}  // namespace quorumor
