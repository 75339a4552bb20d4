// Turns a Failure into an exception of quorumor/node.h.
#pragma once

#include "base/failure.h"
#include "quorumor/node.h"

#include <string>

namespace quorumor {

// A wait for an operation has given way (waiting.h).
class CircularWait : public Error {
 public:
  CircularWait()
      : Error(ErrorCode::interrupted,
              "callbacks of several nodes wait for each other, and the request may still take effect; use the "
              "non-blocking form in a callback") {}
};

// The node had ended before an operation began.
class NodeEnded : public Error {
 public:
  NodeEnded() : Error(ErrorCode::closed, "this node has ended") {}
};

Error to_error(const Failure& failure);  // in the library's wording
// These throw an Error or a UsageError with the failure's code, in the library's wording (base/wording.h).
[[noreturn]] void throw_failure(const Failure& failure);
void require(const Fallible<void>& result);

}  // namespace quorumor
