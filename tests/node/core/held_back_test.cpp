// Frames that somebody on the path has held back, and delivers later.
#include "support/labs/probes_lab.h"
#include "wire/path_message.h"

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

TEST_CASE("an overtaken ack is a sign of life only if it answers a running probe") {
  ProbesLab lab;
  lab.answers.erase(3);
  Message ack = lab.blank(MessageKind::ack);
  ack.sequence = lab.probe(3, ProbeKind::verify);
  const ByteVector answer = lab.f.frame(ack, 3), repeated = lab.f.frame(ack, 3);
  lab.say(3, lab.blank(MessageKind::want));
  lab.pass(10ms);
  REQUIRE(lab.running(3, ProbeKind::verify));
  lab.take(lab.f.node().on_datagram(lab.f.now(), lab.f.person(3).endpoint, answer));
  REQUIRE_FALSE(lab.running(3, ProbeKind::verify));
  const Instant answered = lab.f.now();
  CHECK(lab.contact(3).last_heard == answered);
  lab.pass(10ms);
  lab.take(lab.f.node().on_datagram(lab.f.now(), lab.f.person(3).endpoint, repeated));
  CHECK(lab.contact(3).last_heard == answered);
}

TEST_CASE("a member's own path frames do not hide that it lives") {
  DetectorLab lab(DetectorLab::quiet(6));
  Message message = lab.blank(MessageKind::want);
  for (std::size_t i = 1; i <= 3; ++i) {
    message.rumors.push_back({RumorKind::credential, lab.f.person(i).credential_record, {}});
  }
  const ByteVector frame = lab.f.frame(message, 3);
  REQUIRE(frame.size() > path::kNarrow);
  const auto path_frame = [&](const path::Message& content, std::size_t from) {
    ByteArray<limits::kPlain> plain{};
    return lab.f.seal(path::encode(content, plain), from);
  };
  const auto deliver = [&](const ByteVector& datagram) {
    lab.take(lab.f.node().on_datagram(lab.f.now(), lab.f.person(3).endpoint, datagram));
  };
  const auto wants = [&] { return lab.counters().messages_in[static_cast<std::size_t>(MessageKind::want)]; };
  const auto all_but_last_part = [&](std::size_t from) {  // returns the last one
    const auto total = static_cast<std::uint16_t>(frame.size());
    deliver(path_frame(path::Part{1, 0, total, Bytes(frame).first(path::kPartSize)}, from));
    return path_frame(path::Part{1, 1, total, Bytes(frame).subspan(path::kPartSize)}, from);
  };
  const auto before = wants();
  lab.pass(1s);

  SUBCASE("a split frame is as new as its last part") {
    deliver(all_but_last_part(3));
    CHECK(lab.contact(3).last_heard == lab.f.now());
  }
  SUBCASE("a part that was held back proves nothing") {
    const ByteVector held_back = all_but_last_part(3);
    deliver(path_frame(path::Hold{}, 3));
    deliver(held_back);
    CHECK(lab.contact(3).last_heard < lab.f.now());
  }
  SUBCASE("another member's part proves nothing") {
    deliver(path_frame(path::Hold{}, 3));
    deliver(all_but_last_part(4));
    CHECK(lab.contact(3).last_heard < lab.f.now());
  }
  SUBCASE("the first message counts, even if a path frame has overtaken it") {
    lab.member(3).heard = false;
    deliver(path_frame(path::Hold{}, 3));
    deliver(frame);
    CHECK(bool{lab.member(3).heard});
  }
  CHECK(wants() == before + 1);
}
