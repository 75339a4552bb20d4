#include "agent/handler_settings.h"

#include "base/duration_text.h"
#include "base/suggest.h"
#include "base/typed_text.h"

#include <unistd.h>
#include <algorithm>

namespace quorumor {
namespace {

using Kind = TomlValue::Kind;
constexpr const char* kShell = "/bin/sh";

std::optional<std::string> read_timeout(const TomlValue& value, Duration& out) {
  const auto read = value.kind == Kind::text ? parse_duration(value.text) : std::nullopt;
  if (!read || *read < Handler::kTimeoutMin || *read > Handler::kTimeoutMax) {
    return "takes a duration from 100ms to 1h, such as \"30s\"";
  }
  out = *read;
  return std::nullopt;
}

// No shell splits a command, so a line with arguments would fail only at the first event.
std::optional<std::string> program_problem(const std::string& program) {
  if (const std::string problem = unexpanded_path_problem(program); !problem.empty()) return problem;
  if (program.find_first_of(" \t\r\n") == std::string::npos || ::access(program.c_str(), F_OK) == 0)
    return std::nullopt;
  return "there is no program " + toml_quote(program) +
         "; write a program and its arguments as an array, or a whole line as shell = " + toml_quote(program);
}

}  // namespace

std::optional<std::string> read_command(const TomlEntry& entry, std::vector<std::string>& command) {
  const bool is_shell = entry.key == "shell";
  if (is_shell ? entry.value.kind != Kind::text : !entry.value.is_list()) {
    return is_shell ? "takes a line for /bin/sh" : "takes a program, or an array of the program and its arguments";
  }
  command = entry.value.list();
  if (command.empty() || command.front().empty()) return "is empty; name a program";
  if (is_shell) command = {kShell, "-c", entry.value.text};
  return program_problem(command.front());
}

std::optional<std::string> HandlerReader::set_on(Handler& handler, const TomlValue& value) {
  if (!value.is_list()) return "takes an event or an array of events, such as [\"member-failed\", \"user:deploy\"]";
  handler.on.clear();
  for (const std::string& text : value.list()) {
    for (std::size_t from = 0, end = 0; from <= text.size(); from = end + 1) {  // Serf lists events with commas
      end = std::min(text.find(',', from), text.size());
      const std::string word = text.substr(from, end - from);
      const auto trigger = parse_trigger(word);
      if (!trigger) return "'" + word + "': " + trigger.error().message;
      handler.on.push_back(trigger.value());
    }
  }
  return handler.on.empty() ? std::optional<std::string>("is empty; name an event") : std::nullopt;
}

std::optional<std::string> HandlerReader::set(Table& table, const TomlEntry& entry) {
  Handler& handler = table.handler;
  if (entry.key == "on") return set_on(handler, entry.value);
  if (entry.key == "timeout") return read_timeout(entry.value, handler.timeout);
  if (entry.key == "repeat") {
    handler.repeats = entry.value.flag;
    return entry.value.kind == Kind::flag ? std::nullopt : std::optional<std::string>("takes true or false");
  }
  if (entry.key == "pool") {
    for (const std::string& text : entry.value.list()) handler.pools.push_back(word_from(text));
    if (handler.pools.empty()) return "takes the name of a pool, an array of names, or \"*\" for all pools";
    return std::nullopt;
  }
  if (entry.key == "command" || entry.key == "shell") {
    if (!handler.command.empty()) return "cannot be combined with command; set one of the two";
    return read_command(entry, handler.command);
  }
  const auto near = suggest(entry.key, {"on", "command", "shell", "timeout", "repeat", "pool"});
  return "unknown key" +
         (near ? "; did you mean '" + *near + "'?" : std::string("; a handler has on, command (or shell) and timeout"));
}

void HandlerReader::add(const GivenSetting& given) {
  const TomlEntry& entry = given.entry;
  if (tables_.size() < entry.element) tables_.resize(entry.element);
  Table& table = tables_[entry.element - 1];
  if (table.place.empty()) table.place = given.at_key();
  if (table.handler.origin.empty()) table.handler.origin = given.file_and_line();
  if (entry.table.empty()) return;  // an empty table
  if (const auto problem = set(table, entry)) {
    table.is_wrong = true;
    problems_.push_back(given.at_value() + "handler." + entry.key + ": " + *problem);
  }
}

std::vector<Handler> HandlerReader::finish() {
  std::vector<Handler> out;
  for (Table& table : tables_) {
    const std::string missing = table.handler.on.empty() ? "on, its events" : "command, the program to run";
    if (!table.is_wrong && (table.handler.on.empty() || table.handler.command.empty())) {
      problems_.push_back(table.place + "this handler lacks " + missing);
    }
    out.push_back(std::move(table.handler));
  }
  if (out.size() > Handler::kMost) {
    problems_.push_back(tables_[Handler::kMost].place + "there are " + std::to_string(out.size()) +
                        " handlers; an agent has " + std::to_string(Handler::kMost) + " at most");
  }
  return out;
}

std::string handlers_text(const std::vector<Handler>& handlers) {
  std::string out;
  for (const Handler& handler : handlers) {
    std::vector<std::string> on;
    for (const Trigger& trigger : handler.on) on.push_back(trigger.text());
    out += "\n[[handler]]\non = " + toml_array(on) + "\ncommand = " + toml_array(handler.command) +
           "\ntimeout = " + toml_quote(to_text(handler.timeout)) + "\n";
    if (!handler.repeats) out += "repeat = false\n";
    if (!handler.pools.empty()) out += "pool = " + toml_array(handler.pools) + "\n";
  }
  return out;
}

std::string_view handlers_doc() noexcept {
  return "Programs that the agent runs when something happens, a [[handler]] for each, 16 at most; scripts that were "
         "written for Serf run unchanged. docs/reference/handlers.md describes what a program gets, and how events "
         "wait. `on`: member-join, member-leave, member-failed, member-update, member-reap, user, user:NAME, * "
         "for all of these, quorum:NAME for events that no member can cause alone, message:NAME, state:PREFIX, "
         "call:NAME, view, "
         "leader, or any word that `quorumor events` prints. `command`: a program and its arguments; `shell` in its "
         "place: a line for /bin/sh. `timeout`: after it the program is killed, from 100ms to 1h. `repeat`: false if a "
         "run that "
         "a stop or a crash has interrupted must not start again, as for a reboot. `pool`: the pools "
         "whose events it gets, or \"*\"; by default the first. SIGHUP applies changes.";
}

}  // namespace quorumor
