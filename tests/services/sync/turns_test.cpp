// The whole table of turns, as text: for each turn what may come, and what follows. Nothing else may.
#include "services/sync/turns.h"

#include <doctest/doctest.h>

#include <array>
#include <string>

using namespace quorumor;

TEST_CASE("a peer may send only while this side listens, or waits for the answer to a probe") {
  constexpr std::array kTurnNames{"telling", "listening", "asking", "answered", "closing"};
  constexpr std::array kKindNames{"hello", "ring", "rumors", "done", "belief", "tree", "over"};
  static_assert(kKindNames.size() == kStreamKinds);
  std::string table = "\n";
  for (std::size_t turn = 0; turn < kTurnNames.size(); ++turn) {
    std::string line;
    for (std::size_t kind = 0; kind < kKindNames.size(); ++kind) {
      const auto next = next_turn(static_cast<Turn>(turn), static_cast<StreamKind>(kind));
      if (next) line += std::string(" ") + kKindNames[kind] + ">" + kTurnNames[static_cast<std::size_t>(*next)];
    }
    if (!line.empty()) table += kTurnNames[turn] + (":" + line) + "\n";
  }
  CHECK(table == R"(
listening: ring>listening rumors>listening done>telling belief>listening tree>listening over>closing
asking: ring>closing rumors>closing belief>asking
)");
}

TEST_CASE("the server of a sync tells its part first, and the client of a probe sends nothing but its hello") {
  CHECK(first_turn(Side::server) == Turn::telling);
  CHECK(first_turn(Side::client) == Turn::listening);
  CHECK(first_turn(Side::probing) == Turn::asking);
  CHECK(first_turn(Side::probed) == Turn::answered);
}
