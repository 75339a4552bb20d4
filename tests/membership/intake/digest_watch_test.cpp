// Whose digests end a lasting difference: members that this node has chosen itself, so that no liar can stop syncs.
#include "membership/intake/digest_watch.h"

#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("digests: a difference lasts whatever a member says unasked, and ends with the answer to a probe") {
  DetectorLab lab(6);
  DigestWatch watch(lab.impl.state.table);
  const Instant began = lab.f.now();
  watch.note(began, lab.member(1), false, false);
  for (int i = 1; i < 100; ++i) watch.note(began + i * 50ms, lab.member(2), true, false);  // a liar's echo
  REQUIRE(watch.differs_since());
  CHECK(*watch.differs_since() == began);
  watch.note(began + 6s, lab.member(3), true, true);
  CHECK_FALSE(watch.differs_since());
}

TEST_CASE("digests: what a member acks without a probe is unasked too") {
  DetectorLab lab(DetectorLab::quiet(6));
  Message other = lab.blank(MessageKind::want);
  other.digest = 77;
  lab.say(1, other);
  REQUIRE(lab.impl.frames.differs_since());
  Message echo = lab.blank(MessageKind::ack);
  echo.digest = pair_digest(lab.impl.state, lab.member(2));
  lab.say(2, echo);
  CHECK(lab.impl.frames.differs_since());
  lab.contact(2).unanswered_since = lab.f.now();  // a probe of it is under way
  lab.say(2, echo);
  CHECK_FALSE(lab.impl.frames.differs_since());
}

TEST_CASE("a member that makes up an epoch gets no more syncs than others") {
  DetectorLab lab(6);
  lab.forget();
  lab.dials.clear();
  Message m = lab.blank(MessageKind::want);
  m.newest_epoch = Epoch{99};
  for (int i = 0; i < 300; ++i) {
    lab.say(1, m);
    lab.pass(200ms);
  }
  const auto to_it = std::count_if(lab.dials.begin(), lab.dials.end(), [&](const StreamRequest& r) {
    return r.action == StreamRequest::Action::dial && r.to == lab.f.person(1).endpoint;
  });
  CHECK(to_it <= 4);
}
