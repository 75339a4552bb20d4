// Converts the agent's JSON to text for people. Fields that are missing or of another type are shown as "-" or 0, so
// that an older or newer agent does not crash a command.
#pragma once

#include "base/failure.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

inline constexpr const char* kNoKeymaster =
    "no keymaster is alive, so the cluster key cannot rotate; start one, or admit one with `--role keymaster`";

Fallible<boost::json::object> parse_status(std::string_view text);
// The "error" field of a document; if it has none, the start of the text.
std::string error_of(std::string_view text);

std::string status_text(const boost::json::object& status);
// How one address to join by does, from the status's `seeds`.
std::string seed_line(const boost::json::object& seed);

struct EventView {
  std::string kind;   // "dead", ...; empty for the stream's own last line
  std::string error;  // the error in that last line
  std::string text;   // one line for people
};
EventView view_event(std::string_view line);

}  // namespace quorumor
