// What machines post for others to act on: in which order it is handled, and what has to wait.
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

std::size_t kind_of_next(Effects& effects) {
  const auto next = effects.next();
  return next ? next->index() : std::variant_size_v<Effect>;
}

}  // namespace

TEST_CASE("effects: the oldest first, and what follows from one behind all that were there") {
  Effects effects;
  CHECK_FALSE(effects.next());
  effects.post(SyncWished{});
  effects.post(MemberEvicted{});
  CHECK(kind_of_next(effects) == Effect(SyncWished{}).index());
  effects.post(MemberAccused{});
  CHECK(kind_of_next(effects) == Effect(MemberEvicted{}).index());
  CHECK(kind_of_next(effects) == Effect(MemberAccused{}).index());
  CHECK_FALSE(effects.next());
}

TEST_CASE("effects: what follows from what follows is done within the same call") {
  DetectorLab lab(DetectorLab::quiet(8));
  lab.answers.clear();
  lab.act([&](Impl& i) {
    i.transitions.begin_doubt(lab.member(2)).probe = LastProbe::running;
    REQUIRE(i.probes.begin(lab.member(2), ProbeKind::last));
    StreamEnded ended;  // answers the probe, whose end is an effect
    ended.peer = lab.id(2);
    ended.purpose = StreamPurpose::probe;
    ended.succeeded = true;
    i.state.effects.post(ended);
  });
  CHECK_FALSE(lab.impl.probes.is_running(lab.id(2), ProbeKind::last));
  CHECK(lab.impl.transitions.doubt(lab.member(2))->probe == LastProbe::answered);
}

TEST_CASE("effects: a last probe without room begins when another ends, the one that was due first before others") {
  DetectorLab lab(DetectorLab::quiet(140));
  lab.answers.clear();
  std::size_t next = 2;
  while (lab.impl.probes.running() < Probes::kLastMost) {
    lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(next++), ProbeKind::last)); });
  }
  const Sequence sequence = lab.said(MessageKind::ping, 2).front().sequence;
  const auto is_probed = [&](std::size_t i) { return lab.impl.probes.is_running(lab.id(i), ProbeKind::last); };
  lab.act([&](Impl& i) {
    for (const std::size_t due : {next, next + 1}) {
      i.transitions.begin_doubt(lab.member(due)).probe = LastProbe::due;
      i.state.effects.post(LastProbeDue{lab.id(due)});
    }
  });
  CHECK_FALSE(is_probed(next));
  lab.ack(2, sequence);
  CHECK(is_probed(next));
  CHECK_FALSE(is_probed(next + 1));
}
