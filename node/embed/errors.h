// Turns a Failure into an exception of quorumor/node.h.
#pragma once

#include "base/failure.h"
#include "quorumor/node.h"

#include <string>

namespace quorumor {

// The code is stored in a subclass, because the layout of Error is part of the shared library's ABI.
class ErrorWithCode : public Error {
 public:
  ErrorWithCode(ErrorCode kind, const std::string& message) : Error(message), code_(kind) {}

 private:
  friend class Error;
  ErrorCode code_;
};

// These throw an Error or a UsageError with the failure's code, in the library's wording (base/wording.h).
[[noreturn]] void throw_failure(const Failure& failure);
void require(const Fallible<void>& result);

}  // namespace quorumor
