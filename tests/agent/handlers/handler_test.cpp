// Which events a handler's words stand for, Serf's and our own.
#include "agent/handlers/handler.h"

#include "node/io/runtime/event_name.h"
#include "samples.h"
#include "services/messages/operations.h"
#include "services/state/state_change.h"

#include <doctest/doctest.h>

#include <map>
#include <set>

using namespace quorumor;
using Kind = Event::Kind;

TEST_CASE("Serf's words and our own start a handler") {
  struct Row {
    const char* word;
    Kind kind;
    bool starts;
  };
  static constexpr Row kRows[] = {
      {"member-join", Kind::member_alive, true},
      {"member-join", Kind::joined, true},
      {"member-join", Kind::member_dead, false},
      {"member-failed", Kind::member_dead, true},
      {"member-leave", Kind::member_left, true},
      {"member-leave", Kind::member_evicted, true},
      {"member-leave", Kind::left, true},
      {"member-update", Kind::member_updated, true},
      {"member-reap", Kind::member_forgotten, true},
      {"member-reap", Kind::member_dead, false},
      {"user", Kind::user_event, true},
      {"user:deploy", Kind::user_event, true},
      {"user:other", Kind::user_event, false},
      {"*", Kind::user_event, true},
      {"query", Kind::query, true},
      {"query:deploy", Kind::query, true},
      {"query:other", Kind::query, false},
      {"user:deploy", Kind::query, false},
      {"*", Kind::query, true},
      {"*", Kind::member_dead, true},
      {"*", Kind::member_suspect, false},
      {"suspect", Kind::member_suspect, true},
      {"dead", Kind::member_dead, true},
      {"epoch_began", Kind::epoch_began, true},
      {"evicted", Kind::member_left, false},
      {"message", kMessageNotice, true},
      {"message:deploy", kMessageNotice, true},
      {"message:dep", kMessageNotice, false},
      {"message:deploy", Kind::user_event, false},
      {"user", kMessageNotice, false},
      {"*", kMessageNotice, false},
      {"state", kStateNotice, true},
      {"state:dep", kStateNotice, true},
      {"state:deploy/", kStateNotice, false},
      {"state:dep", Kind::user_event, false},
      {"*", kStateNotice, false},
  };
  for (const Row& row : kRows) {
    CAPTURE(row.word);
    const auto trigger = parse_trigger(row.word);
    REQUIRE(trigger.has_value());
    CHECK(trigger.value().text() == row.word);
    Delivery event = user_news("deploy", "");
    event.kind = row.kind;
    CHECK(trigger.value().matches(event) == row.starts);
  }
}

TEST_CASE("a handler can want events that no member causes alone") {
  Delivery event = user_news("deploy", "");
  const Trigger any = parse_trigger("quorum").value(), deploy = parse_trigger("quorum:deploy").value();
  CHECK_FALSE(any.matches(event));
  CHECK_FALSE(deploy.matches(event));
  event.needs_quorum = true;
  CHECK(any.matches(event));
  CHECK(deploy.matches(event));
  CHECK_FALSE(parse_trigger("quorum:other").value().matches(event));
  CHECK(parse_trigger("user:deploy").value().matches(event));
  CHECK_FALSE(any.matches(member_news(Event::Kind::member_dead, "n5")));
}

TEST_CASE("every trigger against every kind of notice") {
  using Kinds = std::set<Kind>;
  std::map<std::string, Kinds> serf{
      {"member-join", {Kind::member_alive, Kind::member_recovered, Kind::joined}},
      {"member-update", {Kind::member_updated}},
      {"member-failed", {Kind::member_failed, Kind::member_dead}},
      {"member-leave", {Kind::member_left, Kind::member_evicted, Kind::left}},
      {"member-reap", {Kind::member_forgotten}},
      {"user", {Kind::user_event}},
      {"query", {Kind::query}},
  };
  Kinds all;
  for (const auto& [word, kinds] : serf) all.insert(kinds.begin(), kinds.end());
  serf.insert({{"*", all}, {"user:deploy", {Kind::user_event}}, {"query:deploy", {Kind::query}}});
  serf.insert({{"user:other", {}}, {"query:other", {}}, {"quorum:other", {}}});

  const auto matched = [](const std::string& word, bool needs_quorum, Vocabulary vocabulary = Vocabulary::both) {
    const Trigger trigger = parse_trigger(word).value();
    Delivery event = user_news("deploy", "");
    event.needs_quorum = needs_quorum;
    Kinds out;
    for (int kind = 0; kind <= static_cast<int>(Kind::query); ++kind) {
      event.kind = static_cast<Kind>(kind);
      if (trigger.matches(event, vocabulary)) out.insert(event.kind);
    }
    return out;
  };
  for (const bool needs_quorum : {false, true}) {
    for (const auto& entry : serf) {
      CAPTURE(entry.first);
      CHECK(matched(entry.first, needs_quorum) == entry.second);
      if (!entry.first.starts_with("query")) CHECK(matched(entry.first, needs_quorum, Vocabulary::own).empty());
    }
    for (const char* word : {"quorum", "quorum:deploy"}) {
      CHECK(matched(word, needs_quorum) == (needs_quorum ? Kinds{Kind::user_event} : Kinds{}));
    }
    for (int kind = 0; kind < static_cast<int>(Kind::query); ++kind) {
      const std::string word = event_name(static_cast<Kind>(kind));
      CAPTURE(word);
      CHECK(matched(word, needs_quorum, Vocabulary::own) == Kinds{static_cast<Kind>(kind)});
      CHECK(matched(word, needs_quorum) == Kinds{static_cast<Kind>(kind)});
      CHECK(matched(word, needs_quorum, Vocabulary::serf).empty());
    }
  }
}

TEST_CASE("a word that is no event is refused, with what was probably meant") {
  const auto says = [](const char* text) { return parse_trigger(text).error().message; };
  CHECK(says("member-fialed") == "is no event; did you mean \"member-failed\"?");
  CHECK(says("") ==
        "is no event; use \"*\", member-join, member-leave, member-failed, member-update, member-reap, user:NAME, "
        "quorum:NAME, query:NAME, message:NAME, state:PREFIX, call:NAME, or a word of `quorumor events`");
  CHECK(says("dead:x").starts_with("takes no name; these do: user:NAME"));
  CHECK(says("state:a b").find("without spaces") != std::string::npos);
  CHECK(says("user:").find("1 to 64") != std::string::npos);
  CHECK(says("user:A b").find("1 to 64") != std::string::npos);
}
