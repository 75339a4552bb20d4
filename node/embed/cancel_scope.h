// Lets another thread end the waits of this thread's calls into the library.
//
// The scope belongs to the thread instead of being an argument, so every waiting call has it without a second form.
#pragma once

#include "node/embed/errors.h"

#include <stop_token>

namespace quorumor {

class Cancelled : public Error {
 public:
  Cancelled() : Error(ErrorCode::cancelled, "the call was cancelled") {}
};

// Construct and destroy it on one thread.
class CancelScope {
 public:
  CancelScope();  // throws UsageError if this thread has one
  ~CancelScope();
  CancelScope(const CancelScope&) = delete;
  CancelScope& operator=(const CancelScope&) = delete;

  void cancel() noexcept { source_.request_stop(); }  // on any thread
  static std::stop_token token() noexcept;            // of this thread's scope; without one, it never stops

 private:
  std::stop_source source_;
};

}  // namespace quorumor
