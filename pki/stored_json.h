// Reads the authority's own files: JSON objects with string fields, written only by this program.
#pragma once

#include <boost/json/parse.hpp>

#include <optional>
#include <string>

namespace quorumor {

// Parses `text` as a JSON object. Empty if it is not one, or is nested deeper than any that this program writes.
inline std::optional<boost::json::object> parse_stored_object(std::string_view text) {
  boost::system::error_code error;
  boost::json::parse_options options;
  options.max_depth = 4;
  boost::json::value value = boost::json::parse({text.data(), text.size()}, error, {}, options);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

// A string field; empty if it is missing or of another type.
inline std::optional<std::string> text_at(const boost::json::object& object, std::string_view key) {
  const boost::json::value* value = object.if_contains(key);
  if (value == nullptr || !value->is_string()) return std::nullopt;
  return std::string(value->get_string());
}

}  // namespace quorumor
