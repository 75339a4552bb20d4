// A described request (fields.h) as the text of an HTTP request, and back. Reading is strict: an unknown name or a
// value of another type is a usage error of one line.
//
// The fields of a GET, and of an operation with `has_query`, are the URL's query; a field of type Payload is the body.
// There, a Text field is required, and all others may be left out. The fields of any other request are a JSON body.
// Such a request may also read a query, with `Fallible<void> read_query(std::string_view)`. It then writes that
// query with `UrlQuery query() const`.
#pragma once

#include "services/operations/described.h"
#include "services/operations/interface.h"
#include "services/operations/payload_text.h"
#include "services/operations/url_query.h"

#include <chrono>

namespace quorumor {

// Trims a member's name or id and puts it in lower case. `name` is the parameter that the error message names.
Fallible<void> read_member_name(const std::string& name, std::string& member);

// --- JSON bodies ---

inline constexpr const char* kMillisecondsRule = "must be a whole number of milliseconds from 1 to 3600000";

Fallible<boost::json::object> parse_body_object(std::string_view body);
// Accepts an empty body or {}.
Fallible<void> parse_empty(std::string_view body);
// Converts a command line argument. The result is a string, unless `is_text` is false and the argument parses as JSON.
boost::json::value argument_value(const std::string& argument, bool is_text);
std::string unknown_key_text(const std::vector<std::string>& known);

// What the field `name` must be, for a value that is something else.
template <class T>
const char* type_rule(std::string_view name, const boost::json::value& given) {
  if constexpr (api::IsOptional<T>) return type_rule<typename T::value_type>(name, given);
  if (std::same_as<T, bool>) return "must be true or false";
  if (std::same_as<T, api::Text>) return "must be a string";
  if (std::integral<T>) return name.ends_with("_ms") ? kMillisecondsRule : "must be a whole number";
  return api::IsKeyed<T> && !given.is_object() ? "must be an object" : "must have lists of strings";
}

// `unknown_key` and `wrong_type` are the error messages. If `wrong_type` is empty, the message names the field.
template <class Body>
Fallible<Body> parse_body(std::string_view body, const std::string& unknown_key, const std::string& wrong_type = {}) {
  BOOST_OUTCOME_TRY(const boost::json::object object, parse_body_object(body));
  Body out;
  std::size_t known = 0;
  std::string problem;
  Body::each_field(out, [&]<class Field>(std::string_view name, Field& field) {
    const boost::json::value* const given = object.if_contains(name);
    known += given != nullptr ? 1 : 0;
    if (given == nullptr || api::read_json(*given, field) || !problem.empty()) return;
    problem = wrong_type.empty() ? '"' + std::string(name) + "\" " + type_rule<Field>(name, *given) : wrong_type;
  });
  if (known != object.size()) return misuse(unknown_key);
  if (!problem.empty()) return misuse(problem);
  return out;
}

// --- parameters of a query ---

Fallible<void> read_parameter(const UrlQuery& query, const std::string& name, api::Text& out);
Fallible<void> read_parameter(const UrlQuery& query, const std::string& name, api::Omittable<api::Text>& out);
Fallible<void> read_parameter(const UrlQuery& query, const std::string& name, bool& out);
Fallible<void> read_parameter(const UrlQuery& query, const std::string& name,
                              api::Omittable<std::chrono::milliseconds>& out);
// An empty text leaves the parameter out.
inline std::string parameter_text(const api::Text& value) { return value; }
inline std::string parameter_text(const api::Omittable<api::Text>& value) { return value.value_or(""); }
inline std::string parameter_text(bool value) { return value ? "true" : ""; }
inline std::string parameter_text(const api::Omittable<std::chrono::milliseconds>& value) {
  return value ? std::to_string(value->count()) : "";
}

// --- whole requests ---

struct RequestShape {
  std::vector<std::string> fields{};  // without the payload
  bool has_payload = false;
};

template <class Request>
RequestShape shape_of() {
  RequestShape out;
  if constexpr (api::IsObject<Request>) {
    const Request request{};
    Request::each_field(request, [&out]<class Field>(std::string_view name, const Field& /*field*/) {
      if (std::same_as<Field, Payload>) {
        out.has_payload = true;
      } else {
        out.fields.emplace_back(name);
      }
    });
  }
  return out;
}

template <class Request>
concept IsInQuery = api::IsObject<Request> &&(Request::kInfo.method == "GET" || Request::kInfo.has_query);

template <class Request>
concept ReadsQuery = requires(Request& request) {
  request.read_query("");
};

template <class Request>
Fallible<Request> parse_query_request(const RequestText& text) {
  const RequestShape shape = shape_of<Request>();
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(text.query, shape.fields));
  Request out{};
  std::optional<Failure> problem;
  Request::each_field(out, [&]<class Field>(std::string_view name, Field& field) {
    if constexpr (std::same_as<Field, Payload>) {
      field = text.raw;
    } else if (const auto read = read_parameter(query, std::string(name), field); !read && !problem) {
      problem = read.error();
    }
  });
  if (problem) return *problem;
  if (Request::kInfo.method != "GET" && !shape.has_payload) {
    BOOST_OUTCOME_TRYV(parse_empty(text.body));
  }
  return out;
}

template <class Request>
Fallible<Request> parse_request(const RequestText& text) {
  if constexpr (IsInQuery<Request>) {
    return parse_query_request<Request>(text);
  } else if constexpr (api::IsObject<Request>) {
    const std::string form(Request::kInfo.form);
    if (text.body.empty() && form.empty()) return Request{};
    return parse_body<Request>(text.body, form.empty() ? unknown_key_text(shape_of<Request>().fields) : form, form);
  } else {
    if (Request::kInfo.method != "GET") {
      BOOST_OUTCOME_TRYV(parse_empty(text.body));
    }
    return Request{};
  }
}

template <class Request>
Fallible<Request> parse_valid(const RequestText& text) {
  BOOST_OUTCOME_TRY(Request request, parse_request<Request>(text));
  if constexpr (ReadsQuery<Request>) {
    BOOST_OUTCOME_TRYV(request.read_query(text.query));
  }
  if constexpr (requires { request.validate(); }) {
    BOOST_OUTCOME_TRYV(request.validate());
  }
  return request;
}

// What a client sends.
template <class Request>
HttpRequest request_of(const Request& request) {
  HttpRequest out{Request::kInfo, std::string(Request::kInfo.path)};
  if constexpr (IsInQuery<Request>) {
    UrlQuery query;
    Request::each_field(request, [&]<class Field>(std::string_view name, const Field& field) {
      if constexpr (std::same_as<Field, Payload>) {
        out.body = field;
      } else {
        query.emplace(name, parameter_text(field));
      }
    });
    out.target += url_query_text(query);
  } else if constexpr (api::IsObject<Request>) {
    out.body = make_payload(api::json_text(request));
    if constexpr (ReadsQuery<Request>) out.target += url_query_text(request.query());
  }
  return out;
}

// The same from the arguments of a subcommand, by field. An argument for a field that is no text is read as JSON.
template <class Request>
HttpRequest request_from_arguments(const UrlQuery& arguments) {
  HttpRequest out{Request::kInfo, std::string(Request::kInfo.path)};
  if constexpr (IsInQuery<Request>) {
    out.target += url_query_text(arguments);
  } else if constexpr (api::IsObject<Request>) {
    boost::json::object body;
    const Request blank{};
    Request::each_field(blank, [&]<class Field>(std::string_view name, const Field& /*field*/) {
      const auto given = arguments.find(name);
      const bool is_text = std::constructible_from<Field, const std::string&>;
      if (given != arguments.end()) body[name] = argument_value(given->second, is_text);
    });
    out.body = make_payload(boost::json::serialize(body));
  }
  return out;
}

}  // namespace quorumor
