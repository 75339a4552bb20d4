// Judges the answer to an HTTP check. Health servers are often a few lines of shell, so this is as lenient as curl: a
// line may end with LF alone, the reason may be missing, and the end of the connection may end the header. Only the
// status and the fields that say where the body ends are read.
#pragma once

#include "agent/health/check_run.h"

#include <optional>
#include <string_view>

namespace quorumor {

inline constexpr std::size_t kHttpAnswerMax = 128 * 1024;  // bytes; a longer body is not read to its end

// `received` is all that the server has sent so far. Empty if more is needed, which is never so with `is_closed` or
// with kHttpAnswerMax bytes.
std::optional<CheckOutcome> judge_http_answer(std::string_view received, bool is_closed);

}  // namespace quorumor
