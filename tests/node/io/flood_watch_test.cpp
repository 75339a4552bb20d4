// Operators hear of a member that floods, once a minute, and of no other.
#include "node/io/runtime/flood_watch.h"

#include "support/labs/fixture.h"

#include <doctest/doctest.h>

using namespace quorumor;
using bench::Fixture;

namespace {

struct FloodLab {
  Fixture f{4};
  FloodWatch watch;
  std::vector<std::string> told;

  FloodLab() {
    for (std::size_t i = 1; i < 4; ++i) f.prove(i);
    look();  // what came before counts no more
  }
  void frames(std::size_t from, int count) {
    for (int i = 0; i < count; ++i) {
      f.node().on_datagram(f.now(), f.person(from).endpoint, f.frame(f.blank(MessageKind::want), from));
    }
  }
  void look() {
    // With timers, because a node that was paused takes its backlog.
    for (Duration left = FloodWatch::kEvery; left > 0s; left -= 250ms) {
      f.advance(250ms);
      f.node().on_timer(f.now());
    }
    watch.look(f.now(), f.node(), [this](const std::string& line) { told.push_back(line); });
  }
};

}  // namespace

TEST_CASE("flood watch: who floods is named with what was dropped, and the honest are not") {
  FloodLab lab;
  lab.frames(1, 1400);
  lab.frames(2, 300);
  lab.look();
  REQUIRE(lab.told.size() == 1);
  const std::string name(lab.f.person(1).credential.credential.name);
  CHECK(lab.told[0] ==
        name + " asks too much of this node; above its budgets, and dropped in the last minute: 1000 frames");
  lab.look();
  CHECK(lab.told.size() == 1);  // the flood is over
  lab.frames(1, 1400);
  lab.watch.look(lab.f.now(), lab.f.node(), [](const std::string&) { FAIL("twice in a minute"); });
  lab.look();
  CHECK(lab.told.size() == 2);
}

TEST_CASE("flood watch: a few refusals are no news") {
  FloodLab lab;
  lab.frames(1, 499);
  lab.look();
  CHECK(lab.told.empty());
}
