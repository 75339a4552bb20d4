// The shared queue of member events: batches, and what happens when it is full.
#include "agent/handlers/member_queue.h"

#include "samples.h"

#include <doctest/doctest.h>

using namespace quorumor;
using Kind = Event::Kind;

namespace {

Occasion line(Kind kind, const char* name, Vocabulary vocabulary) {
  Occasion out = occasion_of(member_news(kind, name), HandlerMember{name, ""});
  out.vocabulary = vocabulary;
  return out;
}

}  // namespace

TEST_CASE("member queue: a handler gets only its own lines of a batch") {
  MemberQueue queue;
  queue.add(line(Kind::member_alive, "a", Vocabulary::serf));
  queue.add(line(Kind::member_alive, "b", Vocabulary::own));
  queue.add(line(Kind::member_alive, "c", Vocabulary::both));
  const MemberQueue::Batch batch = queue.take();
  CHECK(queue.empty());
  const auto run = [&](const char* on) { return MemberQueue::run_for({{parse_trigger(on).value()}, {"x"}}, batch, 1); };
  CHECK(run("member-join").value().input == "a\t\t\t\nc\t\t\t\n");
  CHECK(run("alive").value().input == "b\t\t\t\nc\t\t\t\n");
  CHECK_FALSE(run("dead").has_value());
}

TEST_CASE("member queue: a full queue drops notices, but neither drops nor holds back roster changes for them") {
  MemberQueue queue;
  const auto kind = [](std::size_t i) { return i % 2 == 0 ? Kind::member_alive : Kind::member_left; };
  for (std::size_t i = 0; i < MemberQueue::kBatchesMost; ++i) REQUIRE(queue.add(line(kind(i), "a", Vocabulary::own)));
  CHECK_FALSE(queue.add(line(Kind::member_suspect, "a", Vocabulary::own)));
  for (std::size_t i = 0; i < MemberQueue::kBatchesMost; ++i) {
    REQUIRE_FALSE(queue.is_backed_up());
    REQUIRE(queue.add(line(kind(i), "a", Vocabulary::serf)));
  }
  CHECK(queue.is_backed_up());
  CHECK(queue.add(line(Kind::member_failed, "a", Vocabulary::serf)));
}
