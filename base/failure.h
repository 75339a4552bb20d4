// An error caused by an operator or the operating system, as one line for people: what is wrong, and what to do about
// it. Peers never cause a Failure.
#pragma once

#include "base/result.h"

#include <string>
#include <utility>

namespace quorumor {

struct Failure {
  std::string message;   // one line, no trailing full stop or newline; names the file or address
  bool usage = false;    // the caller asked for something impossible (exit 2) rather than something failed (exit 1)
  bool revoked = false;  // the authority has revoked this node: no start will succeed until it issues a new credential
  bool is_not_found = false;  // what the caller has named does not exist (HTTP 404)
};

template <class T>
using Fallible = Result<T, Failure>;

inline Failure fail(std::string message) { return Failure{std::move(message), false}; }
inline Failure misuse(std::string message) { return Failure{std::move(message), true}; }
inline Failure not_found(std::string message) { return Failure{.message = std::move(message), .is_not_found = true}; }

}  // namespace quorumor
