// Tracks writes with before_sending (membership/parts/output.h): if one fails, nothing more of its call is sent, and
// the core gets the result of each before any other input. The runtime owns this object and makes the calls.
#pragma once

#include "base/failure.h"
#include "membership/parts/output.h"

#include <deque>
#include <optional>

namespace quorumor {

class UrgentWrites {
 public:
  struct Written {
    Persist::What what = Persist::What::members;
    bool on_disk = false;
  };
  // A new command to the core begins; it includes the core's answer and all resulting calls.
  void begin_command() noexcept { failure_.reset(); }
  // The outputs of a new call into the core begin.
  void begin_call() noexcept { may_send_ = true; }
  void note(Persist::What what, const Fallible<void>& result) {
    written_.push_back({what, result.has_value()});
    if (result) return;
    may_send_ = false;
    if (!failure_) failure_ = result.error();
  }
  bool may_send() const noexcept { return may_send_; }
  // The next result to report to the core.
  std::optional<Written> take() {
    if (written_.empty()) return std::nullopt;
    const Written out = written_.front();
    written_.pop_front();
    return out;
  }
  // Why a write of the present command failed; empty if none did.
  const std::optional<Failure>& failure() const noexcept { return failure_; }

 private:
  std::deque<Written> written_;
  bool may_send_ = true;
  std::optional<Failure> failure_;
};

}  // namespace quorumor
