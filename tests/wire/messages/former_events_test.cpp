#include "wire/former_events.h"

#include <doctest/doctest.h>
#include <string>

using namespace quorumor;

namespace {

std::string former_text(const FormerEvents& events) {
  std::string out;
  for (const FormerEvents::Last& last : events.lasts()) {
    out += std::to_string(last.generation.value) + ":" + std::to_string(last.sequence.value) + " ";
  }
  return out;
}

}  // namespace

TEST_CASE("former events: the list keeps the last generations that have sent events") {
  struct Step {
    std::uint64_t generation, sequence;
    const char* expected;
  };
  constexpr Step kSteps[] = {{1, 0, ""},
                             {2, 3, "2:3 "},
                             {2, 5, "2:5 "},
                             {3, 5, "2:5 "},  // it has sent nothing
                             {4, 6, "2:5 4:6 "},
                             {5, 7, "2:5 4:6 5:7 "},
                             {6, 8, "2:5 4:6 5:7 6:8 "},
                             {7, 9, "4:6 5:7 6:8 7:9 "},
                             {8, 7, "4:6 5:7 "},  // 8 and 9 are used again
                             {9, 0, ""}};
  FormerEvents events;
  for (const Step& step : kSteps) {
    events.continue_after({Generation{step.generation}, Sequence{step.sequence}});
    CHECK(former_text(events) == step.expected);
    const ByteVector encoded = events.encode();
    REQUIRE(FormerEvents::is_valid(encoded));
    CHECK(former_text(FormerEvents(encoded)) == step.expected);
  }
}

TEST_CASE("former events: only a list with room left shows where the numbers began") {
  FormerEvents events;
  for (const std::uint64_t i : {2U, 4U, 6U}) events.continue_after({Generation{i}, Sequence{10 * i}});
  CHECK(events.last_through(Generation{1}).value().sequence == Sequence{});
  CHECK(events.last_through(Generation{5}).value().sequence == Sequence{40});
  events.continue_after({Generation{8}, Sequence{80}});
  CHECK_FALSE(events.last_through(Generation{1}));
  CHECK(events.last_through(Generation{2}).value().sequence == Sequence{20});
}

TEST_CASE("former events: a part of an entry, or a fifth entry, is refused") {
  for (const std::size_t size : {8U, 17U, 80U}) CHECK_FALSE(FormerEvents::is_valid(ByteVector(size)));
}
