// Options with one parser for each kind of value, so that all commands accept the same spellings.
// Requires: each `into` lives as long as the command.
#pragma once

#include "base/time.h"
#include "pki/files/carried.h"

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace quorumor {

// A duration from `least` to `most` (parse_duration). `into` keeps its value unless the option is given.
CLI::Option* add_duration(CLI::App* command, const std::string& name, Duration& into, const std::string& help,
                          Duration least, Duration most);
// A date or a time (parse_time).
CLI::Option* add_time(CLI::App* command, const std::string& name, std::optional<WallTime>& into,
                      const std::string& help);
// For CLI::Option::transform: a member's name or id as typed (member_name_from).
std::string typed_member(const std::string& text);
// Adds --out and --text; returns --out.
CLI::Option* add_carried_out(CLI::App* command, CarriedOut& into, const std::string& help);
// As print_answer, but on standard error if the record took standard output.
int print_answer_beside(const CarriedOut& out, bool as_json, const std::string& text, const boost::json::object& json);

// Call it once, after all commands are added. Integer options become decimal (CLI11 reads 030 as 24, and -1 as
// 2^64 - 1), and options with a list of words ignore case. Both ignore surrounding blanks.
void read_values_as_typed(CLI::App& app);
// As CLI::App::parse, but no value is split or loses its brackets. `arguments` are the words after the program's name.
// Requires: read_values_as_typed was called.
void parse_as_typed(CLI::App& app, std::vector<std::string> arguments);
// For the message of an error that parse_as_typed has thrown.
std::string without_guards(std::string message);

}  // namespace quorumor
