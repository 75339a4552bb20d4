// Chooses a node's one answer to a query that several handlers may want. The first handler that succeeds and prints
// something answers at once. Otherwise the answer waits for the last handler, and is a failure if any handler failed.
// The answer to a call always waits for the last of its most specific handlers (lane.h).
#pragma once

#include "wire/message.h"

#include <optional>
#include <string>
#include <utility>

namespace quorumor {

class QueryAnswer {
 public:
  struct Said {
    AnswerStatus status = AnswerStatus::answered;
    std::string text = {};
    bool operator==(const Said&) const = default;
  };

  explicit QueryAnswer(std::size_t handlers, bool waits_for_all = false)
      : running_(handlers), waits_for_all_(waits_for_all) {}

  // Call once for each handler. Exactly one call returns the answer.
  std::optional<Said> on_end(bool has_succeeded, std::string output) {
    --running_;
    if (is_sent_) return std::nullopt;
    const bool is_answer = has_succeeded && !output.empty() && !has_answer_;
    has_answer_ = has_answer_ || is_answer;
    if (is_answer) {
      best_ = {AnswerStatus::answered, std::move(output)};
    } else if (!has_succeeded && best_.text.empty()) {
      best_ = {AnswerStatus::failed, std::move(output)};
    }
    is_sent_ = (is_answer && !waits_for_all_) || running_ == 0;
    return is_sent_ ? std::optional(std::exchange(best_, {})) : std::nullopt;
  }

 private:
  std::size_t running_;
  bool waits_for_all_;
  bool has_answer_ = false;
  Said best_{AnswerStatus::answered, {}};
  bool is_sent_ = false;
};

}  // namespace quorumor
