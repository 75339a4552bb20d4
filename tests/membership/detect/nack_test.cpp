// A relay's side of an indirect probe: whom it tells that no answer came, and when.
#include "membership/load/overload.h"
#include "support/labs/detector_lab.h"

#include <functional>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct NackLab : DetectorLab {
  NackLab() : DetectorLab(quiet(8)) {}
  void ask(std::size_t asker, std::size_t target, std::uint64_t sequence) {
    const ByteVector sealed(60, std::byte{1});
    Message m = blank(MessageKind::relay);
    m.peer = id(target);
    m.sequence = Sequence{sequence};
    m.sealed = sealed;
    say(asker, m);
  }
};

}  // namespace

TEST_CASE("nack: no answer by 80 % of the timeout, and the asker hears of it, by its sequence, once") {
  NackLab lab;
  lab.ask(1, 2, 77);
  REQUIRE(lab.said(MessageKind::relayed, 2).size() == 1);
  lab.pass(399ms);
  CHECK(lab.said(MessageKind::nack).empty());
  lab.pass(1ms);
  const auto nacks = lab.said(MessageKind::nack);
  REQUIRE(nacks.size() == 1);
  CHECK(nacks[0].to == 1);
  CHECK(nacks[0].sequence == Sequence{77});
  lab.pass(5s);
  CHECK(lab.said(MessageKind::nack).size() == 1);
  CHECK(lab.counters().nacks_sent == 1);
}

TEST_CASE("nack: an answer that was passed on in time leaves nothing to say; another's does not help") {
  NackLab lab;
  lab.ask(1, 2, 77);
  lab.ask(3, 2, 78);
  lab.ask(1, 4, 79);
  lab.ask(2, 1, 0);  // the target's ack, on its way back to the first asker: no sequence, for nobody awaits more
  lab.pass(1s);
  const auto nacks = lab.said(MessageKind::nack);
  REQUIRE(nacks.size() == 2);
  std::set<std::uint64_t> sequences;
  for (const Heard& h : nacks) sequences.insert(h.sequence.value);
  CHECK(sequences == std::set<std::uint64_t>{78, 79});
}

TEST_CASE("nack: an overloaded relay still sends it after a stall") {
  NackLab lab;
  for (int stall = 0; stall < 2; ++stall) lab.impl.state.services.get<Overload>().on_late(1s);
  lab.ask(1, 3, 78);
  lab.f.advance(2s);
  lab.pass(1s);
  CHECK(lab.counters().gaps == 1);
  CHECK(lab.said(MessageKind::nack).size() == 1);
}

TEST_CASE("nack: after a gap nothing is awaited any more") {
  NackLab lab;
  lab.ask(1, 3, 78);
  lab.f.advance(10s);
  lab.pass(1s);
  CHECK(lab.said(MessageKind::nack).empty());
}

TEST_CASE("nack: whoever does not try says so at once, once") {
  const std::function<void(NackLab&)> reasons[] = {[](NackLab& lab) {
                                                     lab.contact(2).proven.reset();
                                                   },  // nobody has proven its address
                                                   [](NackLab& lab) {
                                                     lab.impl.state.leaving = true;
                                                   },                  // the relay itself is leaving
                                                   [](NackLab& lab) {  // no key
                                                     lab.member(2).core.reset();
                                                     lab.contact(2).link = Links::kNone;
                                                   },
                                                   [](NackLab& lab) {
                                                     for (std::uint64_t i = 0; i < 9; ++i) lab.ask(1, 2, i + 1);
                                                   }};  // over budget
  for (std::size_t i = 0; i < std::size(reasons); ++i) {
    CAPTURE(i);
    NackLab lab;
    reasons[i](lab);
    lab.forget();
    lab.ask(1, 2, 77);
    CHECK(lab.said(MessageKind::relayed).empty());
    const auto nacks = lab.said(MessageKind::nack);
    REQUIRE(nacks.size() == 1);
    CHECK(nacks[0].to == 1);
    CHECK(nacks[0].sequence == Sequence{77});
    CHECK(nacks[0].rumors.empty());
    CHECK(lab.counters().relays_declined >= 1);
  }
  NackLab lab;
  Message m = lab.blank(MessageKind::relay);  // of somebody that nobody knows
  m.peer[3] = std::byte{77};
  m.sequence = Sequence{9};
  const ByteVector sealed(60, std::byte{1});
  m.sealed = sealed;
  lab.say(1, m);
  CHECK(lab.said(MessageKind::nack, 1).size() == 1);
  m.peer = lab.id(0);  // and of the relay itself
  lab.say(1, m);
  CHECK(lab.said(MessageKind::nack, 1).size() == 2);
  m.sequence = Sequence{};  // a lone answer is not answered
  lab.say(1, m);
  CHECK(lab.said(MessageKind::nack, 1).size() == 2);
}

TEST_CASE("nack: at most so many answers are awaited; past that nothing is promised, and that is said") {
  struct Wide : DetectorLab {
    Wide() : DetectorLab(quiet(160)) {}
  } lab;
  lab.impl.state.quotas.lift();
  const ByteVector sealed(60, std::byte{1});
  for (std::uint64_t i = 0; i < 140; ++i) {
    Message m = lab.blank(MessageKind::relay);
    m.peer = lab.id(2 + i);
    m.sequence = Sequence{100 + i};
    m.sealed = sealed;
    lab.say(150 + i % 4, m);
  }
  CHECK(lab.said(MessageKind::relayed).size() == 140);
  CHECK(lab.said(MessageKind::nack).size() == 140 - Relayer::kAwaitedMost);
  lab.pass(410ms);
  CHECK(lab.said(MessageKind::nack).size() == 140);
}
