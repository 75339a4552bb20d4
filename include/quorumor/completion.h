// How a non-blocking method of Node reports its result, and how it is cancelled.
#pragma once

#include "quorumor/error.h"

#include <functional>
#include <type_traits>
#include <utility>
#include <variant>

namespace quorumor {

// The value that the waiting form of a method would return, or the Error that it would throw.
template <class T>
class Expected {
 public:
  using Value = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

  Expected() = default;
  Expected(Value given) : held_(std::move(given)) {}                          // NOLINT(*-explicit-*)
  Expected(const Error& given) : held_(Error(given.code(), given.what())) {}  // NOLINT(*-explicit-*)

  bool has_value() const noexcept { return held_.index() == 0; }
  explicit operator bool() const noexcept { return has_value(); }
  const Error& error() const { return std::get<1>(held_); }  // requires: there is no value

  // These throw the error, if there is one.
  const Value& value() const& {
    throw_if_failed();
    return std::get<0>(held_);
  }
  Value value() && {
    throw_if_failed();
    return std::get<0>(std::move(held_));
  }

 private:
  void throw_if_failed() const {
    if (has_value()) return;
    if (error().code() == ErrorCode::invalid) throw UsageError(ErrorCode::invalid, error().what());
    throw Error(error());
  }

  std::variant<Value, Error> held_{};
};

template <class T = void>
using OnDone = std::function<void(Expected<T>)>;

// Cancels one operation. Copy it, keep it, and use it on any thread, also after the node has been destroyed.
// Destroying it cancels nothing.
class Cancellation {
 public:
  Cancellation() = default;
  explicit Cancellation(std::function<void()> request) : request_(std::move(request)) {}

  // Never waits. Unless the operation ends first, its result is ErrorCode::cancelled. It may still take effect, and
  // a message or a query counts against the node's limits until it ends by itself.
  void cancel() const {
    if (request_) request_();
  }

 private:
  std::function<void()> request_;
};

}  // namespace quorumor
