// Writes described structs (fields.h) straight into JSON text, for the lines that each event causes. The text is that
// of api::json_text, which first builds a tree of values, with several allocations for each field.
#pragma once

#include "services/operations/described.h"

#include <algorithm>
#include <string>
#include <string_view>

namespace quorumor::api {

template <class T>
void append_json(std::string& out, const T& from);

// Requires: `out` ends in an open object, and `name` needs no escaping.
template <class T>
void append_field(std::string& out, std::string_view name, const T& value) {
  if constexpr (IsOmittable<T>) {
    if (!value) return;
  }
  out.append(out.back() == '{' ? "\"" : ",\"").append(name).append("\":");
  append_json(out, value);
}

// Leaves the object open for further fields.
template <IsObject T>
void open_object(std::string& out, const T& from) {
  out += '{';
  T::each_field(from, [&out](std::string_view name, const auto& field) { append_field(out, name, field); });
}

template <class T>
void append_json(std::string& out, const T& from) {
  if constexpr (IsObject<T> && !IsReceived<T>) {
    open_object(out, from);
    out += '}';
  } else if constexpr (IsOptional<T>) {
    if (from) return append_json(out, *from);
    out += "null";
  } else if constexpr (std::derived_from<T, std::string>) {
    const auto needs_escape = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\'; };
    if (std::ranges::any_of(from, needs_escape)) {
      out += json_text(from);
    } else {
      out.append(1, '"').append(from).append(1, '"');
    }
  } else {
    out += json_text(from);
  }
}

}  // namespace quorumor::api
