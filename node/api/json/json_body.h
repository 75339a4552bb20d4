// Parses a request's body as one JSON object. The body's size limit and the parser's depth limit refuse huge or deep
// documents.
#pragma once

#include "base/failure.h"

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>

#include <string_view>

namespace quorumor {

// Static, because cli/client has a function of this name with another return type. If both were external, the linker
// would keep only one, and a body that is not JSON would crash the agent.
static inline Fallible<boost::json::object> parse_object(std::string_view body) {
  namespace json = boost::json;
  boost::system::error_code error;
  json::value value = json::parse(json::string_view(body.data(), body.size()), error);
  if (error) return misuse("the body is not JSON: " + error.message());
  if (!value.is_object()) return misuse("the body is not a JSON object");
  return std::move(value.as_object());
}

}  // namespace quorumor
