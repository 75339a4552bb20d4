// A server's answer to an HTTP health check. A closed connection and a full buffer always give a verdict, and more
// bytes never change whether the check has passed.
#include "agent/health/http_answer.h"
#include "target.h"

using namespace quorumor;

FUZZ_TARGET(http_answer) {
  const std::string_view answer = as_text(input).substr(0, kHttpAnswerMax);
  const auto verdict = judge_http_answer(answer, true);
  QUORUMOR_ASSERT(verdict && !verdict->reason.empty());
  QUORUMOR_ASSERT(!verdict->has_passed || verdict->reason.starts_with("HTTP status 2"));
  constexpr std::size_t kCuts = 8;
  for (std::size_t cut = 1; cut <= kCuts; ++cut) {
    const auto early = judge_http_answer(answer.substr(0, answer.size() * cut / kCuts), false);
    QUORUMOR_ASSERT(!early || early->has_passed == verdict->has_passed);
  }
  // A final '+' stands for a server that never stops sending.
  if (!answer.ends_with('+')) return;
  std::string endless(answer);
  endless.resize(kHttpAnswerMax, '+');
  const auto early = judge_http_answer(answer, false);
  const auto late = judge_http_answer(endless, false);
  QUORUMOR_ASSERT(late && (!early || early->has_passed == late->has_passed));
}
