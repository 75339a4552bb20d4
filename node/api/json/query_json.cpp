#include "node/api/json/answers.h"
#include "node/api/json/event_json.h"
#include "node/api/json/requests.h"

#include "node/api/json/json_body.h"
#include "node/api/json/json_values.h"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>

namespace quorumor {

namespace json = boost::json;

namespace {

constexpr std::string_view kQuestionKeys[] = {"name", "payload", "payload_encoding", "timeout_ms", "nodes",
                                              "tags", "acks"};

const char* status_word(AnswerStatus status) noexcept {
  switch (status) {
    case AnswerStatus::received: return "received";
    case AnswerStatus::working: return "working";
    case AnswerStatus::answered: return "answered";
    case AnswerStatus::failed: return "failed";
  }
  return "?";
}

Fallible<std::vector<std::string>> strings_of(const json::value& from, const char* key) {
  std::vector<std::string> out;
  const Failure wrong = misuse(std::string("\"") + key + "\" must have lists of strings");
  if (!from.is_array()) return wrong;
  for (const json::value& one : from.get_array()) {
    if (!one.is_string()) return wrong;
    out.emplace_back(one.get_string().data(), one.get_string().size());
  }
  return out;
}

json::array array_of_strings(const std::vector<std::string>& from) {
  json::array out;
  for (const std::string& one : from) out.push_back(json_text(one));
  return out;
}

Fallible<void> parse_selection(const json::object& object, Selection& out) {
  if (const json::value* const nodes = object.if_contains("nodes")) {
    BOOST_OUTCOME_TRY(out.names, strings_of(*nodes, "nodes"));
  }
  if (const json::value* const tags = object.if_contains("tags")) {
    if (!tags->is_object()) return misuse("\"tags\" must be an object");
    for (const auto& entry : tags->get_object()) {
      BOOST_OUTCOME_TRY(auto values, strings_of(entry.value(), "tags"));
      out.tags[std::string(entry.key().data(), entry.key().size())] = std::move(values);
    }
  }
  if (const json::value* const acks = object.if_contains("acks")) {
    if (!acks->is_bool()) return misuse("\"acks\" must be true or false");
    out.wants_acks = acks->get_bool();
  }
  return success();
}

}  // namespace

Fallible<Question> parse_question(std::string_view body) {
  BOOST_OUTCOME_TRY(json::object object, parse_object(body));
  for (const auto& entry : object) {
    const std::string_view key(entry.key().data(), entry.key().size());
    if (std::find(std::begin(kQuestionKeys), std::end(kQuestionKeys), key) != std::end(kQuestionKeys)) continue;
    return misuse("unknown key in the body; known are name, payload, payload_encoding, timeout_ms, nodes, tags, acks");
  }
  Question out;
  BOOST_OUTCOME_TRYV(parse_selection(object, out.of));
  if (const json::value* const timeout = object.if_contains("timeout_ms")) {
    const bool is_valid = timeout->is_int64() && timeout->get_int64() >= kEventTtlMin.count() &&
                          timeout->get_int64() <= kEventTtlMax.count();
    if (!is_valid) return misuse("\"timeout_ms\" must be a whole number of milliseconds from 1 to 3600000");
    out.timeout = std::chrono::milliseconds{timeout->get_int64()};
  }
  for (const char* const key : {"timeout_ms", "nodes", "tags", "acks"}) object.erase(key);
  BOOST_OUTCOME_TRY(EventOrder event, parse_event(json::serialize(object)));  // what is left is as in an event
  out.name = std::move(event.name);
  out.payload = std::move(event.payload);
  return out;
}

std::string question_json(const Question& question) {
  json::object out;
  out["name"] = json_text(question.name);
  put_payload(out, question.payload);
  out["timeout_ms"] = question.timeout.count();
  out["nodes"] = array_of_strings(question.of.names);
  json::object tags;
  for (const auto& [key, values] : question.of.tags) tags[key] = array_of_strings(values);
  out["tags"] = std::move(tags);
  out["acks"] = question.of.wants_acks;
  return json::serialize(out);
}

void AnswerLines::add(const QueryNews& news) {
  json::object out;
  if (news.is_over) {
    out["asked"] = news.asked;
    out["answered"] = news.asked - news.missing.size();
    out["no_answer"] = array_of_strings(news.missing);
    end();
  } else {
    out["member"] = json_text(news.member);
    out["status"] = status_word(news.status);
    put_payload(out, news.payload);
    out["truncated"] = news.is_truncated;
  }
  put(json::serialize(out));
}

}  // namespace quorumor
