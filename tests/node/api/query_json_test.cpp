#include "node/api/json/answers.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

TEST_CASE("answers: a reader that comes late still finds each line, however many members have answered") {
  constexpr std::size_t kMembers = 3000;
  AnswerLines lines;
  QueryNews news;
  for (std::size_t i = 0; i < kMembers; ++i) {
    news.member = "n" + std::to_string(i);
    news.status = AnswerStatus::working;
    lines.add(news);
    news.status = AnswerStatus::answered;
    lines.add(news);
  }
  CHECK_FALSE(lines.is_over());
  news = {};
  news.is_over = true;
  news.asked = kMembers;
  lines.add(news);
  CHECK(lines.is_over());
  CHECK(lines.oldest() == 1);
  CHECK(lines.newest() == 2 * kMembers + 1);
  CHECK(lines.line(1).find("\"n0\"") != std::string::npos);
}

}  // namespace
}  // namespace quorumor
