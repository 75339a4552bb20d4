// An error caused by an operator or the operating system. It has a code for programs, and one line for people: what is
// wrong, and what to do about it. Peers never cause a Failure.
#pragma once

#include "base/result.h"
#include "quorumor/error_code.h"

#include <string>
#include <utility>

namespace quorumor {

struct Failure {
  std::string message;  // one line, no trailing full stop or newline; names the file or address
  ErrorCode code = ErrorCode::failed;
  std::string library_message{};  // for a program that embeds a node (wording.h); empty: the same as `message`

  // True if the caller asked for something impossible (exit code 2), and false if something failed (exit code 1).
  bool is_usage() const noexcept { return code == ErrorCode::invalid; }
};

template <class T>
using Fallible = Result<T, Failure>;

inline Failure fail(ErrorCode code, std::string message) { return Failure{std::move(message), code}; }
inline Failure fail(std::string message) { return fail(ErrorCode::failed, std::move(message)); }
inline Failure misuse(std::string message) { return fail(ErrorCode::invalid, std::move(message)); }
inline Failure not_found(std::string message) { return fail(ErrorCode::not_found, std::move(message)); }

}  // namespace quorumor
