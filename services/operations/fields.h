// Structs that describe their fields. JSON (described.h) and URL queries (request_text.h) follow from the description:
//
//   QUORUMOR_JSON_OBJECT(Rank, (U64, epoch), (std::optional<unsigned>, rank));
//
// This defines a plain struct. Its members are the object's fields, under the same names and in the same order. A
// trailing underscore is not part of the name, so a field can be called `delete`. QUORUMOR_FIELDS does the same inside
// a struct that has further members.
#pragma once

#include "base/text.h"
#include "base/time.h"

#include <boost/preprocessor/seq/for_each.hpp>
#include <boost/preprocessor/variadic/to_seq.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#define QUORUMOR_JSON_MEMBER(Type, name) Type name{};
#define QUORUMOR_JSON_VISIT(Type, name) visit(::quorumor::api::field_name(#name), self.name);
#define QUORUMOR_JSON_APPLY(unused, macro, field) macro field
#define QUORUMOR_FIELDS(Name, ...)                                                                         \
  BOOST_PP_SEQ_FOR_EACH(QUORUMOR_JSON_APPLY, QUORUMOR_JSON_MEMBER, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__))  \
  static void each_field(auto& self, const auto& visit) {                                                  \
    BOOST_PP_SEQ_FOR_EACH(QUORUMOR_JSON_APPLY, QUORUMOR_JSON_VISIT, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__)) \
  }                                                                                                        \
  using Fields = Name
#define QUORUMOR_JSON_OBJECT(Name, ...) \
  struct Name {                         \
    QUORUMOR_FIELDS(Name, __VA_ARGS__); \
  }

namespace quorumor::api {

using Count = std::size_t;
using Integer = std::int64_t;
using Text = std::string;
using Texts = std::vector<Text>;
using TextMap = std::map<Text, Text>;
using TextsMap = std::map<Text, Texts>;
using std::optional;
using std::vector;

template <class T>
concept IsObject = requires {
  typename T::Fields;
};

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

inline Integer to_ms(Duration time) { return std::chrono::duration_cast<std::chrono::milliseconds>(time).count(); }
inline Integer to_us(Duration time) { return std::chrono::duration_cast<std::chrono::microseconds>(time).count(); }
template <class Time>
optional<Integer> to_ms(optional<Time> time) {
  return time ? optional(to_ms(*time)) : std::nullopt;
}
template <class Time>
optional<Integer> to_us(optional<Time> time) {
  return time ? optional(to_us(*time)) : std::nullopt;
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

}  // namespace quorumor::api
