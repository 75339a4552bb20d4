// Parses TOML text into a flat list of settings with their positions. Only one source file includes the underlying
// library, which is large and slow to compile; this also makes it easy to replace.
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

struct TomlValue {
  enum class Kind { text, number, flag, texts, table, other };  // texts: an array of nothing but strings
  Kind kind = Kind::other;
  // text: the string. number: as written, without underscores, so that decimals are never converted to binary floating
  // point. other: a description for messages ("an array", "a date").
  std::string text;
  bool flag = false;
  std::vector<std::string> texts;

  // A single string stands for an array of one.
  bool is_list() const noexcept { return kind == Kind::text || kind == Kind::texts; }
  std::vector<std::string> list() const { return kind == Kind::text ? std::vector<std::string>{text} : texts; }
};

struct TomlEntry {
  std::string table;     // "" or a top-level table's name; deeper tables are entries of kind table, not parsed
  unsigned element = 0;  // index in an array of tables ([[table]]), from 1; 0: a plain table
  std::string key;
  TomlValue value;
  unsigned line = 0, key_column = 0, value_column = 0;  // from 1; columns count characters
};

struct TomlProblem {
  unsigned line = 0, column = 0;
  std::string message;  // what is wrong with the syntax, and often the correct form
};

// Ensures: entries in the order of the text. Reports only the first problem, because the text after it cannot be parsed
// reliably. Empty tables are entries too (of kind table, with `table` empty; with an element if they are in an array),
// so that a misspelt table is detected.
// In the array of tables named `nested`, one more level is parsed: those entries have the table "nested.INNER".
Result<std::vector<TomlEntry>, TomlProblem> parse_toml(std::string_view text, std::string_view nested = {});
// The text as a TOML string, with quotes.
std::string toml_quote(std::string_view text);
std::string toml_array(const std::vector<std::string>& texts);

}  // namespace quorumor
