#include "services/operations/request_text.h"

#include "base/names.h"

#include <boost/json/parse.hpp>

namespace quorumor {

Fallible<void> read_member_name(const std::string& name, std::string& member) {
  member = member_name_from(member);
  if (!is_valid_member_name(member)) return misuse(name + " must be a member's name or id");
  return success();
}

// The body's size limit and the parser's depth limit refuse huge or deep documents.
Fallible<boost::json::object> parse_body_object(std::string_view body) {
  boost::system::error_code error;
  boost::json::value value = boost::json::parse(body, error);
  if (error) return misuse("the body is not JSON: " + error.message());
  if (!value.is_object()) return misuse("the body is not a JSON object");
  return std::move(value.get_object());
}

Fallible<void> parse_empty(std::string_view body) {
  if (body.empty()) return success();
  BOOST_OUTCOME_TRY(const boost::json::object object, parse_body_object(body));
  if (!object.empty()) return misuse("this request takes no body");
  return success();
}

boost::json::value argument_value(const std::string& argument, bool is_text) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(argument, error);
  if (is_text || error) return boost::json::string(argument);
  return parsed;
}

std::string unknown_key_text(const std::vector<std::string>& known) {
  if (known.size() == 1) return "the only key is \"" + known.front() + '"';
  return "unknown key in the body; known are " + comma_list(known);
}

Fallible<void> read_parameter(const UrlQuery& query, const std::string& name, api::Text& out) {
  const auto found = query.find(name);
  if (found == query.end() || found->second.empty()) return misuse("the query lacks " + name + "=...");
  out = found->second;
  return success();
}

Fallible<void> read_parameter(const UrlQuery& query, const std::string& name, api::Omittable<api::Text>& out) {
  if (const auto found = query.find(name); found != query.end()) out = found->second;
  return success();
}

Fallible<void> read_parameter(const UrlQuery& query, const std::string& name, bool& out) {
  const auto found = query.find(name);
  if (found == query.end()) return success();
  out = found->second == "true";
  if (!out && found->second != "false") return misuse(name + " must be true or false");
  return success();
}

Fallible<void> read_parameter(const UrlQuery& query, const std::string& name,
                              api::Omittable<std::chrono::milliseconds>& out) {
  const auto found = query.find(name);
  if (found == query.end()) return success();
  // Text that is no number becomes 0, which is refused.
  const std::chrono::milliseconds time{parse_unsigned<std::uint32_t>(found->second).value_or(0)};
  if (time < 1ms || time > 1h) return misuse(name + " must be a whole number from 1 to 3600000");
  out = time;
  return success();
}

}  // namespace quorumor
