// One description of a JSON object, from which both its writer and its reader follow:
//
//   QUORUMOR_JSON_OBJECT(Rank, (U64, epoch), (std::optional<unsigned>, rank));
//
// This defines a plain struct. Its members are the object's fields, under the same names and in the same order. A
// trailing underscore is not part of the name, so a field can be called `delete`.
//
// Reading never fails. Unknown fields are skipped, and a field that is missing or has another type keeps its default,
// so the CLI works with older and newer agents. Requests are checked strictly on top of this (requests.cpp).
#pragma once

#include "base/text.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <boost/preprocessor/seq/for_each.hpp>
#include <boost/preprocessor/variadic/to_seq.hpp>

#include <cmath>
#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#define QUORUMOR_JSON_MEMBER(Type, name) Type name{};
#define QUORUMOR_JSON_VISIT(Type, name) visit(::quorumor::api::field_name(#name), self.name);
#define QUORUMOR_JSON_APPLY(unused, macro, field) macro field
#define QUORUMOR_JSON_OBJECT(Name, ...)                                                                      \
  struct Name {                                                                                              \
    BOOST_PP_SEQ_FOR_EACH(QUORUMOR_JSON_APPLY, QUORUMOR_JSON_MEMBER, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__))  \
    using Fields = Name;                                                                                     \
    static void each_field(auto& self, const auto& visit) {                                                  \
      BOOST_PP_SEQ_FOR_EACH(QUORUMOR_JSON_APPLY, QUORUMOR_JSON_VISIT, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__)) \
    }                                                                                                        \
  }

namespace quorumor::api {

constexpr std::string_view field_name(std::string_view member) {
  return member.substr(0, member.size() - (member.ends_with('_') ? 1 : 0));
}

// A 64-bit number, written as a string: a generation exceeds 2^53, and jq would round it.
struct U64 : std::string {
  U64() = default;
  explicit U64(std::uint64_t number) : std::string(std::to_string(number)) {}
  // 0 if the field is missing or is no number.
  std::uint64_t value() const { return parse_unsigned<std::uint64_t>(*this).value_or(0); }
};

// Written with two decimals, or as an integer if it is whole. Requires: less than 10^15.
struct Hundredths {
  double value = 0;
};

// A field that is left out when it is empty. An empty std::optional is written as null.
template <class T>
struct Omittable : std::optional<T> {
  using std::optional<T>::optional;
};

template <class T>
std::optional<T> only_if(bool applies, T value) {
  return applies ? std::optional<T>(std::move(value)) : std::nullopt;
}

template <class Range, class Convert>
auto list_of(const Range& items, const Convert& convert) {
  std::vector<decltype(std::invoke(convert, *items.begin()))> out;
  for (const auto& item : items) out.push_back(std::invoke(convert, item));
  return out;
}

// An object whose keys are data, in the order given.
template <class T>
using Keyed = std::vector<std::pair<std::string, T>>;

// The value under a key; the default if there is none.
template <class T>
T value_at(const Keyed<T>& all, std::string_view key) {
  for (const auto& [name, value] : all) {
    if (name == key) return value;
  }
  return {};
}

// An object together with the JSON that it was read from. If there is a source, that is what is written, so that
// `--json` also shows the fields of a newer agent.
template <class T>
struct Received : T {
  boost::json::object source{};
};

template <class T>
concept IsObject = requires {
  typename T::Fields;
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
