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

  Duration window() const { return impl.transitions.window_min(); }
  // Acknowledges the newest ping that is too old for a probe.
  void answer_late() {
    auto pings = said(MessageKind::ping, 2);
    std::erase_if(pings, [&](const Heard& ping) { return f.now() < ping.at + 1100ms; });
    if (!pings.empty()) ack(2, pings.back().sequence);
  }
  // Returns the time until this node has accused the member, or a minute.
  Duration time_to_accuse(const std::function<void()>& each_step = [] {}) {
    const Instant began = f.now();
    while (member(2).evidence().witnesses().empty() && f.now() < began + 1min) {
      hint(kHinters[hints++ % kHinters.size()], 2, member(2).core->core.at.incarnation.value);
      for (int step = 0; step < 4; ++step) {
        pass(250ms);
        each_step();
      }
    }
    return f.now() - began;
  }
  void flap(int rounds, bool answers_late = true) {
    for (; rounds > 0; --rounds) {
      REQUIRE(time_to_accuse() < 1min);
      if (answers_late) answer_late();
      move_on(2);
    }
  }
};

}  // namespace

TEST_CASE("flap damping: late acks end the accusations of a member that has refuted twice, and other frames do not") {
  FlapLab lab;
  lab.flap(2);
  const auto verifications = lab.counters().verifications;
  CHECK(lab.time_to_accuse([&] { lab.answer_late(); }) == 1min);
  CHECK(lab.counters().verifications == verifications);
  CHECK(lab.time_to_accuse([&] { lab.say(2, lab.blank(MessageKind::want)); }) <= lab.window() + 2s);
}

TEST_CASE("flap damping: the wait grows to two windows, and ends with a calm time") {
  FlapLab lab;
  lab.flap(6);
  const Duration damped = lab.time_to_accuse();
  CHECK(damped >= 2 * lab.window());
  CHECK(damped <= 3 * lab.window());
  lab.answer_late();
  lab.move_on(2);
  lab.answers.insert(2);
  lab.pass(4 * lab.window());
  lab.answers.erase(2);
  CHECK(lab.time_to_accuse() <= 2s);
}

TEST_CASE("flap damping: refutations without an ack earn no wait") {
  FlapLab lab;
  lab.flap(6, /*answers_late=*/false);
  CHECK(lab.time_to_accuse() <= lab.window() + 2s);  // the usual pace of repeated accusations
}

TEST_CASE("flap damping: liars' hints do not delay the accusation of a member that has answered in time again") {
  FlapLab lab;
  lab.flap(4);
  lab.answers.insert(2);
  REQUIRE(lab.time_to_accuse() == 1min);
  lab.answers.erase(2);
  CHECK(lab.time_to_accuse() <= 2s);
}

TEST_CASE("flap damping: a relay that has saved a crashed member's acks gains at most one wait") {
  FlapLab lab;
  lab.flap(2);
  const auto saved = lab.said(MessageKind::ping, 2);
  std::size_t released = 0;
  CHECK(lab.time_to_accuse([&] { lab.ack(2, saved[released++ % saved.size()].sequence); }) <= 2 * lab.window() + 2s);
}
