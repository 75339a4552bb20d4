// Frames that somebody on the path has held back, and delivers later.
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("a frame that was held back says nothing about whether its sender still lives") {
  DetectorLab lab(DetectorLab::quiet(6));
  const Message message = lab.blank(MessageKind::want);
  const ByteVector held_back = lab.f.frame(message, 3);
  lab.say(3, message);
  const Instant heard = lab.f.now();
  CHECK(lab.contact(3).last_heard == heard);
  lab.pass(1s);
  const auto before = lab.counters().messages_in[static_cast<std::size_t>(MessageKind::want)];
  lab.take(lab.f.node().on_datagram(lab.f.now(), lab.f.person(3).endpoint, held_back));
  CHECK(lab.counters().messages_in[static_cast<std::size_t>(MessageKind::want)] == before + 1);
  CHECK(lab.contact(3).last_heard == heard);
  lab.say(3, message);
  CHECK(lab.contact(3).last_heard == lab.f.now());
}
