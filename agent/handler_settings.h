// The [[handler]] tables of the agent's configuration file: one for each program that the agent runs when something
// happens (agent/handlers/handler.h). Flags cannot set them.
#pragma once

#include "agent/config_file.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr std::string_view kHandlerTable = "handler";

// Reads the tables entry by entry. Problems are complete lines.
class HandlerReader {
 public:
  explicit HandlerReader(Problems& problems) : problems_(problems) {}
  // Requires: an entry of a [[handler]] table (an empty one too), in the order of the file.
  void add(const GivenSetting& given);
  // Complains of what is missing.
  std::vector<Handler> finish();

 private:
  struct Table {
    std::string place;
    Handler handler;
    bool is_wrong = false;
  };
  std::optional<std::string> set(Table& table, const TomlEntry& entry);
  std::optional<std::string> set_on(Handler& handler, const TomlValue& value);

  Problems& problems_;
  std::vector<Table> tables_;  // by element
};

// Reads the key `command` or `shell` into `command`, or returns what is wrong.
std::optional<std::string> read_command(const TomlEntry& entry, std::vector<std::string>& command);
// As TOML tables, which read back to the same handlers.
std::string handlers_text(const std::vector<Handler>& handlers);
// The part of examples/agent.toml about handlers: all of it comments.
std::string_view handlers_doc() noexcept;

}  // namespace quorumor
