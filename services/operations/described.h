// Writes and reads described structs (fields.h) as JSON.
//
// Reading never fails. Unknown fields are skipped, and a field that is missing or has another type keeps its default,
// so the CLI works with older and newer agents. Requests are checked strictly on top of this (request_text.h).
#pragma once

#include "services/operations/fields.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <cmath>
#include <concepts>

namespace quorumor::api {

// An object together with the JSON that it was read from. If there is a source, that is what is written, so that
// `--json` also shows the fields of a newer agent.
template <class T>
struct Received : T {
  boost::json::object source{};
};

template <class T>
concept IsOptional = std::derived_from<T, std::optional<typename T::value_type>>;
template <class T>
concept IsOmittable = std::same_as<T, Omittable<typename T::value_type>>;
template <class T>
concept IsKeyed = requires {
  typename T::value_type::second_type;
};
template <class T>
concept IsReceived = std::same_as<T, Received<typename T::Fields>>;

template <class T>
boost::json::value to_json(const T& from);

// Sets the described fields in `out`, and keeps its other fields.
template <IsObject T>
boost::json::object to_object(const T& from, boost::json::object out = {}) {
  T::each_field(from, [&out]<class Field>(std::string_view name, const Field& field) {
    if constexpr (IsOmittable<Field>) {
      if (!field) return;
    }
    out[name] = to_json(field);
  });
  return out;
}

template <class T>
boost::json::value to_json(const T& from) {
  if constexpr (IsReceived<T>) {
    return from.source.empty() ? to_object(from) : from.source;
  } else if constexpr (IsObject<T>) {
    return to_object(from);
  } else if constexpr (IsOptional<T>) {
    return from ? to_json(*from) : boost::json::value();
  } else if constexpr (std::derived_from<T, std::string>) {
    return boost::json::string(from.data(), from.size());
  } else if constexpr (std::same_as<T, Hundredths>) {
    const auto hundredths = static_cast<std::int64_t>(std::llround(from.value * 100));
    if (hundredths % 100 == 0) return hundredths / 100;
    return static_cast<double>(hundredths) / 100;
  } else if constexpr (std::convertible_to<T, boost::json::value>) {
    return from;
  } else if constexpr (IsKeyed<T>) {
    boost::json::object out;
    for (const auto& [key, value] : from) out[key] = to_json(value);
    return out;
  } else {
    boost::json::array out;
    for (const auto& item : from) out.push_back(to_json(item));
    return out;
  }
}

template <class T>
std::string json_text(const T& from) {
  return boost::json::serialize(to_json(from));
}

// Reads as much as fits. False if the value, or an item of it, has another type; such items are left out.
template <class T>
bool read_json(const boost::json::value& from, T& out) {
  if constexpr (IsObject<T>) {
    if (!from.is_object()) return false;
    if constexpr (IsReceived<T>) out.source = from.get_object();
    T::each_field(out, [&from](std::string_view name, auto& field) {
      if (const auto* const value = from.get_object().if_contains(name)) read_json(*value, field);
    });
    return true;
  } else if constexpr (IsOptional<T>) {
    if (from.is_null() && !IsOmittable<T>) return true;
    if (!read_json(from, out.emplace())) out.reset();
    return out.has_value();
  } else if constexpr (std::derived_from<T, std::string>) {
    if (from.is_string()) out.assign(from.get_string().data(), from.get_string().size());
    if (from.is_number()) out.assign(boost::json::serialize(from));  // still worth showing
    return from.is_string();
  } else if constexpr (std::same_as<T, Hundredths>) {
    return read_json(from, out.value);
  } else if constexpr (std::same_as<T, bool>) {
    if (from.is_bool()) out = from.get_bool();
    return from.is_bool();
  } else if constexpr (std::is_arithmetic_v<T>) {
    if (std::integral<T> && from.is_double()) return false;
    boost::system::error_code error;
    const T number = from.to_number<T>(error);
    if (!error) out = number;
    return !error;
  } else if constexpr (std::same_as<T, boost::json::value>) {
    out = from;
    return true;
  } else if constexpr (IsKeyed<T>) {
    if (!from.is_object()) return false;
    for (const auto& entry : from.get_object()) {
      typename T::value_type::second_type value{};
      if (read_json(entry.value(), value)) out.insert(out.end(), std::pair(std::string(entry.key()), std::move(value)));
    }
    return out.size() == from.get_object().size();
  } else {
    if (!from.is_array()) return false;
    for (const boost::json::value& item : from.get_array()) {
      if (!read_json(item, out.emplace_back())) out.pop_back();
    }
    return out.size() == from.get_array().size();
  }
}

template <class T>
T from_json(const boost::json::value& from) {
  T out{};
  read_json(from, out);
  return out;
}

}  // namespace quorumor::api
