// What a node passes on, and how often: less of what others spread as well, and no more accusations than it takes.
#include "defense/quorum/committee.h"
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct PassedOnLab : DetectorLab {
  PassedOnLab() : DetectorLab(quiet(40)) { empty_queue(); }  // k = 7 of m = 13, and three more observers count

  void empty_queue() { impl.state.queue.keep_at_most(0); }
  // How often each of these would be sent if nobody said anything more.
  int transmissions(RumorKind kind, const ByteVector& record) {
    int out = 0;
    while (!impl.state.queue.empty()) {
      boost::container::static_vector<Rumor, limits::kRumors> taken;
      impl.state.queue.take(limits::kPlain, 8, NodeId{}, taken);
      out += static_cast<int>(std::count_if(taken.begin(), taken.end(),
                                            [&](const Rumor& r) { return r.kind == kind && equal(r.record, record); }));
    }
    return out;
  }
};

}  // namespace

TEST_CASE("passed on: of a claim or an accusation that others repeat, a node sends half") {
  for (const int repeated : {0, 2, 20}) {
    PassedOnLab lab;
    const std::size_t subject = lab.subject(false);
    const std::size_t accuser = lab.observers_of(subject).front();
    lab.move_on(subject, true);
    const ByteVector claim = to_vector(lab.member(subject).core->record);
    for (int i = 0; i < repeated; ++i) lab.tell(2, RumorKind::core, claim);
    CHECK(lab.transmissions(RumorKind::core, claim) == 8 - std::min(repeated, 4));

    const Coordinate& at = lab.member(subject).core->core.at;
    const ByteVector accusation = lab.accusation(accuser, {{lab.id(subject), at.generation, at.incarnation}});
    for (int i = 0; i <= repeated; ++i) lab.tell(2, RumorKind::accusation, accusation);
    CHECK(lab.transmissions(RumorKind::accusation, accusation) == 8 - std::min(repeated, 4));
  }
}

TEST_CASE("passed on: a quorum's accusations and a few more, not those of all observers; but all are held") {
  PassedOnLab lab;
  const std::size_t subject = lab.subject(false);
  const auto observers = lab.observers_of(subject);
  REQUIRE(observers.size() == 16);
  for (std::size_t i = 0; i < observers.size(); ++i) {
    lab.accuse(observers[i], subject);
    CHECK(lab.member(subject).evidence().witnesses().size() == i + 1);
    CHECK(lab.impl.state.queue.size() == std::min<std::size_t>(i + 1, 7 + kObserverSlack));
  }
}

TEST_CASE("passed on: accusations under a new epoch are told again, however many there are under the last one") {
  PassedOnLab lab;
  const std::size_t subject = lab.subject(false);
  const auto observers = lab.observers_of(subject);
  for (const std::size_t observer : observers) lab.accuse(observer, subject);
  const Epoch next = lab.next_epoch(true);
  const auto successors = lab.observers_of(subject);  // the next epoch's
  lab.empty_queue();
  const Coordinate at = lab.member(subject).core->core.at;
  lab.tell(1, RumorKind::accusation,
           lab.accusation(successors.front(), {{lab.id(subject), at.generation, at.incarnation}}, next));
  CHECK(lab.impl.state.queue.size() == 1);
}
