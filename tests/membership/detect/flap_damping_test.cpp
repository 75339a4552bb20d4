#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Member 2 answers nothing in time. The others hint at it once a second, in turn, which keeps each in its budget.
struct FlapLab : DetectorLab {
  static constexpr std::array<std::size_t, 4> kHinters{1, 3, 4, 5};
  std::size_t hints = 0;

  FlapLab() : DetectorLab(6) {
    nacks = true;
    answers.erase(2);
  }

  // Returns the time until this node has accused the member, or the limit.
  Duration time_to_accuse(Duration limit, bool answers_late = false) {
    const Instant began = f.now();
    while (member(2).evidence().witnesses().empty() && f.now() < began + limit) {
      hint(kHinters[hints++ % kHinters.size()], 2, member(2).core->core.at.incarnation.value);
      pass(1s);
      say(2, blank(answers_late ? MessageKind::ack : MessageKind::want));
    }
    return f.now() - began;
  }
  void flap(int rounds, bool answers_late = true) {
    for (; rounds > 0; --rounds) {
      REQUIRE(time_to_accuse(1min) < 1min);
      if (answers_late) say(2, blank(MessageKind::ack));
      move_on(2);
    }
  }
};

}  // namespace

TEST_CASE("flap damping: late acks end the accusations of a member that has refuted twice, and other frames do not") {
  FlapLab lab;
  lab.flap(2);
  const auto verifications = lab.counters().verifications;
  CHECK(lab.time_to_accuse(1min, /*answers_late=*/true) == 1min);
  CHECK(lab.counters().verifications == verifications);
  CHECK(lab.time_to_accuse(1min) <= lab.impl.transitions.window_min() + 2s);
}

TEST_CASE("flap damping: the wait grows to two windows, and ends with a calm time") {
  FlapLab lab;
  const Duration window = lab.impl.transitions.window_min();
  lab.flap(6);
  const Duration damped = lab.time_to_accuse(1min);
  CHECK(damped >= 2 * window);
  CHECK(damped <= 3 * window);
  lab.move_on(2);
  lab.answers.insert(2);
  lab.pass(4 * window);
  lab.answers.erase(2);
  CHECK(lab.time_to_accuse(1min) <= 2s);
}

TEST_CASE("flap damping: refutations without an ack earn no wait") {
  FlapLab lab;
  lab.flap(6, /*answers_late=*/false);
  CHECK(lab.time_to_accuse(1min) <= lab.impl.transitions.window_min() + 2s);  // the usual pace of repeated accusations
}

TEST_CASE("flap damping: liars that hint and accuse cannot delay the accusation of a crashed member") {
  FlapLab lab;
  lab.answers.insert(2);
  for (int i = 0; i < 10; ++i) {
    lab.accuse(3, 2);
    lab.accuse(4, 2);
    lab.pass(1s);
    lab.move_on(2);
  }
  lab.answers.erase(2);
  CHECK(lab.time_to_accuse(1min) <= 2s);
}
