#include "base/fair_queue.h"

#include <doctest/doctest.h>

#include <cctype>
#include <string>

namespace {

using LetterQueue = quorumor::FairQueue<char, char>;

// A letter is a request of the caller with that letter, in either case. Other characters are ordered items.
LetterQueue queue_of_letters(std::string_view items) {
  LetterQueue queue;
  for (const char item : items) {
    if (std::isalpha(item) != 0) {
      queue.push_request(static_cast<char>(std::tolower(item)), item);
    } else {
      queue.push_ordered(item);
    }
  }
  return queue;
}

// A request in upper case may not start.
std::string pop_letters(LetterQueue& queue) {
  const auto may_start = [](char item) { return std::islower(item) != 0; };
  std::string out;
  while (queue.can_pop(may_start)) out += queue.pop(may_start).value();
  CHECK_FALSE(queue.pop(may_start));
  return out;
}

}  // namespace

TEST_CASE("fair queue: callers take turns, and no request passes an ordered item") {
  constexpr std::pair<const char*, const char*> kRows[] = {
      {"", ""},           {"aaaabcb", "abcabaa"}, {"12a3b", "12a3b"}, {"aaa12", "a1a2a"},
      {"aaa1b", "a1baa"}, {"Aab1b", "b1b"},       {"aAa1", "a1"},     {"aaa123b", "a123baa"},
  };
  for (const auto& [pushed, popped] : kRows) {
    LetterQueue queue = queue_of_letters(pushed);
    CHECK(pop_letters(queue) == popped);
    CHECK(queue.size() == std::string_view(pushed).size() - std::string_view(popped).size());
  }
}

TEST_CASE("fair queue: messages keep their place until the queue is long, and then take turns") {
  LetterQueue queue = queue_of_letters("1");
  for (const char sender : std::string_view("aab")) queue.push_message(sender, sender);
  queue.push_ordered('2');
  CHECK(pop_letters(queue) == "1aab2");
  for (int i = 0; i < 1000; ++i) queue.push_message('a', 'a');
  queue.push_message('b', 'b');
  CHECK(pop_letters(queue).find('b') <= LetterQueue::kOrderedBeforeMessageMax + 1);
}

TEST_CASE("fair queue: extracted items are in the order of their arrival") {
  LetterQueue queue = queue_of_letters("B1Aa2b");
  std::string extracted;
  for (const auto& entry : queue.extract_if([](char item) { return std::isupper(item) != 0 || item == '1'; }))
    extracted += entry.item;
  CHECK(extracted == "B1A");
  CHECK(queue.count_requests_of('a', [](char /*item*/) { return true; }) == 1);
  CHECK(pop_letters(queue) == "a2b");
  CHECK(queue.empty());
}
