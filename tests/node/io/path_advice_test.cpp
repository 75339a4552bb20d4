#include "node/io/runtime/path_advice.h"

#include <doctest/doctest.h>

#include <array>

using namespace quorumor;

TEST_CASE("advice on a path names the setting that would help, and only where the operator can act") {
  const std::array own{Endpoint::v4(192, 0, 2, 1, 7947)}, v4{Endpoint::v4(192, 0, 2, 2, 7947)};
  const std::array v6{Endpoint::v6({std::byte{0x20}, std::byte{0x01}}, 7947)};
  struct Row {
    PathFacts facts;
    std::string_view says;  // empty: no advice
  };
  const std::array<Row, 9> rows{{
      {{.name = "direct", .claimed = v4, .has_path = true}, ""},
      {{.name = "new", .claimed = v4}, ""},
      {{.name = "crashed", .claimed = v4, .has_path = true, .is_doubted = true}, ""},
      {{.name = "bridged", .claimed = v6, .has_path = true, .has_detour = true}, ""},
      {{.name = "detoured", .claimed = v4, .has_path = true, .has_detour = true}, "`advertise`"},
      {{.name = "silent", .claimed = v4, .is_doubted = true}, "at 192.0.2.2:7947"},
      {{.name = "probed", .claimed = v4, .answers_indirectly = true}, "relay_bandwidth"},
      {{.name = "hidden", .claimed = v4, .is_hidden = true, .is_doubted = true}, "none of its relays"},
      {{.name = "apart", .claimed = v6, .is_doubted = true}, "`bind`"},
  }};
  for (const Row& row : rows) {
    const std::string advice = advise_on_path(own, row.facts);
    CAPTURE(std::string(row.facts.name));
    CHECK(advice.empty() == row.says.empty());
    CHECK(advice.find(row.says) != std::string::npos);
  }
}
