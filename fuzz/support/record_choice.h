// The first byte of an input of the target `records` chooses a decoder (input.h). The numbers are fixed, because the
// corpus depends on them.
#pragma once

#include "wire/records.h"

namespace quorumor::fuzz {

inline constexpr std::size_t kQuestionChoice = 10;  // a query's payload; kinds added later follow it

constexpr std::size_t choice_of(RumorKind kind) noexcept {
  const auto number = static_cast<std::size_t>(kind);
  return number <= kQuestionChoice ? number - 1 : number;
}
// Requires: another choice than kQuestionChoice.
constexpr RumorKind kind_of(std::size_t choice) noexcept {
  return static_cast<RumorKind>(choice < kQuestionChoice ? choice + 1 : choice);
}

}  // namespace quorumor::fuzz
