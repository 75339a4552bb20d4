// The exceptions of the library.
#pragma once

#include "quorumor/error_code.h"

#include <stdexcept>
#include <string>

namespace quorumor {

// An error that an operator can correct: a missing file, a port in use. what() is one line that says what to do.
class Error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
  Error(ErrorCode kind, const std::string& message) : std::runtime_error(message), code_(kind) {}

  ErrorCode code() const noexcept;

 private:
  ErrorCode code_ = ErrorCode::failed;
};

// The Error for an argument or an option that can never work, so a retry is useless.
class UsageError : public Error {
 public:
  using Error::Error;
};

}  // namespace quorumor
