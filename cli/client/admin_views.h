// Converts the agent's answers to text for people.
#pragma once

#include "base/failure.h"
#include "base/text.h"
#include "node/api/json/objects.h"
#include "services/operations/interface.h"

#include <algorithm>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumor {

inline constexpr const char* kNoKeymaster =
    "no keymaster is alive, so the cluster key cannot rotate; start one, or admit one with `--role keymaster`";

// A field for display: "-" if it is empty or missing.
inline std::string text(const std::string& field) { return field.empty() ? "-" : field; }
std::string text(std::integral auto field) { return std::to_string(field); }
inline std::string text(const api::Texts& field) { return text(comma_list(field)); }
template <class T>
std::string text(const std::optional<T>& field) {
  return field ? text(*field) : "-";
}

// With spaces on the right, to at least this width.
inline std::string padded(std::string word, std::size_t width) {
  return word.append(width - std::min(width, word.size()), ' ');
}

// Null if the text is not JSON.
boost::json::value parse_or_null(std::string_view from);
// The "error" field of a document; if it has none, the start of the text.
std::string error_of(std::string_view from);

// The sections that services have added to a status. The values point into it.
std::vector<std::pair<const StatusSection*, const boost::json::value*>> sections_of(
    const api::Received<api::Status>& status);
std::string status_text(const api::Received<api::Status>& status);
// The state of one join address.
std::string seed_line(const api::Seed& seed);

struct EventView {
  std::string kind;   // "dead", ...; empty for the stream's own last line
  std::string error;  // the error in that last line
  std::string text;   // one line for people
};
EventView view_event(std::string_view line);

}  // namespace quorumor
