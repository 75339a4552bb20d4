// Limits which refusals of strangers are reported to operators. Why: anybody who can reach the port can cause any
// number of refusals. Each reason has budgets::kRefusals of its own; the next report says how many were left out. So a
// flood of one reason hides no other, and reports fill neither the log nor the list of events.
#pragma once

#include "membership/parts/limits/budgets.h"
#include "wire/stream.h"

#include <array>
#include <optional>
#include <utility>

namespace quorumor {

class RefusalNotes {
 public:
  // If this refusal is to be reported: how many for the same reason were left out since the last report. Else empty.
  std::optional<std::uint64_t> admit(Refusal reason, Instant now) noexcept {
    Told& told = told_[static_cast<std::size_t>(reason)];
    if (told.reports.take(now, budgets::kRefusals)) return std::exchange(told.left_out, 0);
    ++told.left_out;
    return std::nullopt;
  }

 private:
  struct Told {
    Gcra reports;
    std::uint64_t left_out = 0;
  };
  std::array<Told, static_cast<std::size_t>(Refusal::unknown_authority) + 1> told_{};
};

}  // namespace quorumor
