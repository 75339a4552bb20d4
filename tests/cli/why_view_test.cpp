#include "cli/cluster/why_view.h"

#include "cli/client/asking.h"
#include "node/api/json/answers.h"
#include "node/api/why_samples.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

std::string shown(const Explanation& e) {
  return why_text(read_answer<api::Why>(why_json(e, wall_from_millis(1'709'208'060'042))).value());
}

void has(const std::string& text, const std::string& part) {
  CAPTURE(text);
  CAPTURE(part);
  CHECK(text.find(part) != std::string::npos);
}

}  // namespace

TEST_CASE("a suspect as an operator reads it") {
  CHECK(shown(suspect_sample()) ==
        "n5 has been suspect for 2.4s: accused by n4\n"
        "Still needed to declare it dead:\n"
        "  - 1 more accuser (the death quorum is 3)\n"
        "  - the suspicion timeout, which ends in 1.6 s\n"
        "\n"
        "Accusations that count: 2 of 3. The death quorum is 3.\n"
        "NAME                              HEARD     RANK                         COUNTS                               "
        "    "
        "GENERATION\n"
        "n4                                2.4s ago  6 (epoch 2)                  yes, but muted: refuted 2 times      "
        "    "
        "4\n"
        "09090909090909090909090909090909  2.0s ago  none (epoch 2)               no: out of reach itself, refuted 1 "
        "time  9\n"
        "n1*                               0.5s ago  none (epoch 1), 1 (epoch 2)  yes                                  "
        "    "
        "1152921504606846976\n"
        "\n"
        "observers     no accusation from n2, n3 (suspect)\n"
        "muted         n4 (refuted 2 times)\n"
        "suspicion     began 2.4s ago, times out in 1.6s, extended 1 time (at most 2) because it answered\n"
        "last probe    none yet\n"
        "link          last heard 5.9s ago, round trip 1.2 ms, phi 12.35\n"
        "address       192.0.2.7:7947 is claimed by n3 too; correct --advertise of one of them\n"
        "this node     may declare members dead\n"
        "id            05050505050505050505050505050505, generation 18446744073709551615, incarnation 3\n"
        "\n"
        "History:\n"
        "  2024-02-29T11:59:55.042Z  alive  first seen\n"
        "  2024-02-29T12:00:57.642Z  suspect  accused by n4\n");
}

TEST_CASE("a dead member: who accused it, what the last probe found, and that nothing is missing") {
  const std::string text = shown(dead_sample());
  has(text,
      "n5 has been dead for 3.0s: no refutation in time, accused by 3 observers, last probe unanswered\nIt becomes "
      "alive");
  has(text, "Accusations that count: 3 of 1. The death quorum is 3.\n");
  has(text, "observers     all accuse it\n");
  has(text, "suspicion     began 7.0s ago, timed out 3.0s ago\n");
  has(text, "last probe    not answered, 3.1s ago\n");
  CHECK(text.find("muted ") == std::string::npos);
}

TEST_CASE("a member that has left") {
  Explanation e = own_sample();
  e.self = false;
  e.state = MemberState::left;
  e.history = {{90s, MemberState::left, "left"}};
  has(shown(e), "n1 left 1m30s ago\n");
  has(shown(e), "link          never heard, ");
}

TEST_CASE("this node itself") {
  const std::string text = shown(own_sample());
  has(text, "n1 has been alive for 1m30s (this node itself)\nNobody accuses it.\n");
  has(text, "refutations   4 since it started\n");
  has(text, "this node     may declare nobody dead yet: it has synced with 1 member, and needs 3\n");
  CHECK(text.find("Accusations") == std::string::npos);
  CHECK(text.find("suspicion") == std::string::npos);
  CHECK(text.find("link") == std::string::npos);
  CHECK(text.find("address") == std::string::npos);
}

TEST_CASE("what varies: probes, weights, the defense, the quorum") {
  Explanation e = suspect_sample();
  struct Case {
    LastProbe probe;
    const char* line;
  };
  static constexpr Case kCases[] = {{LastProbe::due, "last probe    waits for its turn\n"},
                                    {LastProbe::running, "last probe    under way\n"},
                                    {LastProbe::answered, "last probe    answered, 3.0s ago\n"},
                                    {LastProbe::none, "last probe    to be repeated; the one before ended 3.0s ago\n"}};
  e.probe_ended = 3s;
  for (const Case& c : kCases) {
    e.probe = c.probe;
    has(shown(e), c.line);
  }
  e.accusers[0].weight = Weight::not_an_observer;
  has(shown(e), "no: not an observer of it");
  e.accusers[0].weight = Weight::not_a_member;
  has(shown(e), "no: not a member");
  e.tally.quorum = false;
  has(shown(e), "The death quorum is 3, but too few observers are in reach.\n");
  e.window->began = 600ms;
  has(shown(e), "suspicion     began again 0.6s ago (this node was paused), times out in 1.6s");
  e.window->began = 2'400ms;
  e.window->ends_in = -200ms;
  has(shown(e), "suspicion     began 2.4s ago, times out now, extended");
  e.missing.clear();
  has(shown(e), "All conditions are met: it is about to be declared dead.\n");
  e.round_trip.reset();
  has(shown(e), "link          last heard 5.9s ago, round trip not measured yet\n");
  e.defended = false;
  has(shown(e), "defense       off: any one accuser is enough, and nobody probes for itself\n");
  CHECK(shown(e).find("last probe ") == std::string::npos);
}

TEST_CASE("what is missing or of another type does not crash it, and nothing moves the cursor") {
  CHECK(!why_text({}).empty());
  const auto odd = read_answer<api::Why>(
      R"({"name": 5, "history": [3, {}], "accusers": [3, {"ranks": [1, {}]}], "silent_observers": "x",
          "muted": [{}, 1], "window": {}, "last_probe": 3, "missing": [1, {}], "phi": "x", "may_declare": null})");
  REQUIRE(odd);
  CHECK(!why_text(odd.value()).empty());
  const auto hostile = read_answer<api::Why>(
      R"({"name": "a\u001b[2J", "state": "suspect", "missing": ["\u001b[2J"], "history": [{"reason": "\u001b[2J"}]})");
  REQUIRE(hostile);
  CHECK(why_text(hostile.value()).find('\x1b') == std::string::npos);
}
