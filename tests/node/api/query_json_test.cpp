#include "node/api/json/answers.h"

#include "base/base64.h"
#include "services/events/operations.h"
#include "services/operations/request_text.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

#include <algorithm>

namespace quorumor {
namespace {

TEST_CASE("answers: a reader that comes late still finds each line, however many members have answered") {
  constexpr std::size_t kMembers = 3000;
  LineQueue lines(1 << 20);
  QueryNews news;
  for (std::size_t i = 0; i < kMembers; ++i) {
    news.member = "n" + std::to_string(i);
    news.status = AnswerStatus::working;
    add_answer(lines, news);
    news.status = AnswerStatus::answered;
    add_answer(lines, news);
  }
  CHECK_FALSE(lines.is_over());
  news = {};
  news.is_over = true;
  news.asked = kMembers;
  add_answer(lines, news);
  CHECK(lines.is_over());
  const std::string all = lines.take(1 << 20);
  CHECK(std::count(all.begin(), all.end(), '\n') == 2 * kMembers + 1);
  CHECK(all.starts_with(R"({"member":"n0")"));
}

TEST_CASE("answers: a large one is encoded in small pieces that add up to one line") {
  std::string text, binary;
  for (int i = 0; i < 1000; ++i) {
    text += "\"\\\t\n\xc3\xa4x";
    binary += static_cast<char>(i);
  }
  for (const std::string& payload : {text, binary}) {
    LineQueue lines(1 << 20);
    QueryNews news;
    news.member = R"("payload":"")";
    news.large = make_payload(payload);
    add_answer(lines, news);
    std::string line;
    while (!lines.is_empty()) {
      const std::string piece = lines.take(100);
      CHECK(piece.size() < 400);
      line += piece;
    }
    CHECK(news.large.use_count() == 1);
    const auto answer = api::from_json<api::QueryAnswer>(boost::json::parse(line));
    CHECK(answer.member == news.member);
    CHECK(answer.payload_encoding == (payload == text ? "text" : "base64"));
    CHECK(answer.payload == (payload == text ? text : encode_base64(as_bytes(binary))));
  }
}

TEST_CASE("answers: a reader that is too slow gets the line that has begun, and then an error") {
  LineQueue lines(3000);
  QueryNews news;
  news.large = make_payload(std::string(1000, 'x'));
  add_answer(lines, news);
  std::string all = lines.take(100);
  add_answer(lines, news);
  CHECK_FALSE(lines.is_over());
  add_answer(lines, news);
  CHECK(lines.has_overflowed());
  add_answer(lines, news);
  all += lines.take(1 << 20);
  const std::size_t end = all.find('\n');
  CHECK(boost::json::parse(all.substr(0, end)).at("payload").as_string().size() == 1000);
  CHECK(boost::json::parse(all.substr(end)).as_object().contains("error"));
}

TEST_CASE("a query gets large answers only if it asks for them") {
  CHECK_FALSE(parse_valid<SendQuery>({.body = R"({"name":"q"})"}).value().question.wants_large_answers);
  Question question;
  question.name = "q";
  question.wants_large_answers = true;
  CHECK(parse_valid<SendQuery>({.body = api::json_text(SendQuery::of(question))}).value().question.wants_large_answers);
}

}  // namespace
}  // namespace quorumor
