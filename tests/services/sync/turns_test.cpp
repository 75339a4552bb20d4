// The whole table of turns, as text: for each side and turn what may come, and what follows. Nothing else may.
#include "services/sync/turns.h"

#include <doctest/doctest.h>

#include <array>
#include <string>

using namespace quorumor;

namespace {

constexpr std::array kTurnNames{"dialling", "greeting", "dismissed", "telling", "listening",
                                "asking",   "answered", "closing",   "closed"};
constexpr std::array kStepNames{"hello", "ring", "rumors",    "done", "belief",
                                "tree",  "over", "connected", "told", "ended"};

std::string table_of(Side side) {
  std::string out = "\n";
  for (std::size_t turn = 0; turn < kTurnNames.size(); ++turn) {
    std::string line;
    for (std::size_t step = 0; step < kStepNames.size(); ++step) {
      const auto next = next_turn(static_cast<Turn>(turn), side, static_cast<Step>(step));
      if (next) line += std::string(" ") + kStepNames[step] + ">" + kTurnNames[static_cast<std::size_t>(*next)];
    }
    if (!line.empty()) out += kTurnNames[turn] + (":" + line) + "\n";
  }
  return out;
}

}  // namespace

TEST_CASE("who syncs: the server tells its part first, then the client, until one of them says that it is over") {
  CHECK(table_of(Side::client) == R"(
dialling: connected>greeting
greeting: hello>listening rumors>dismissed
telling: told>listening ended>closing
listening: ring>listening rumors>listening done>telling belief>listening tree>listening over>closing
)");
  CHECK(table_of(Side::server) == R"(
dialling: connected>greeting
greeting: hello>telling
telling: told>listening ended>closing
listening: ring>listening rumors>listening done>telling belief>listening tree>listening over>closing
)");
}

TEST_CASE("who probes: a belief and one claim, or an empty ring, and nothing from the client but its hello") {
  CHECK(table_of(Side::probing) == R"(
dialling: connected>greeting
greeting: hello>asking rumors>dismissed
asking: ring>closing rumors>closing belief>asking
)");
  CHECK(table_of(Side::probed) == R"(
greeting: hello>answered
)");
}
