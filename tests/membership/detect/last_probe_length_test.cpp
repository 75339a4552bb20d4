// How long a last probe takes, and what it sends: as little as says enough.
#include "support/labs/probes_lab.h"

#include <functional>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// So many of the last sixteen answered probes needed a second ping.
void lose_first_pings(ProbesLab& lab, int count, std::size_t member = 3) {
  for (int i = 0; i < count; ++i) {
    lab.answers.erase(member);
    const Sequence sequence = lab.probe(member, ProbeKind::cycle);
    lab.pass(510ms);
    lab.ack(member, sequence);
    lab.answers.insert(member);
  }
}

}  // namespace

TEST_CASE("probes: a last probe pings twice and asks three relays; where they have tried in vain it does not dial") {
  ProbesLab lab;
  lab.nacks = true;
  lab.answers.erase(2);
  lab.probe(2, ProbeKind::last);
  CHECK(lab.relays().size() == 3);
  lab.pass(499ms);
  CHECK(lab.running(2, ProbeKind::last));
  lab.pass(1ms);
  CHECK(!lab.running(2, ProbeKind::last));
  CHECK(lab.said(MessageKind::relay).size() == 3);
  const auto pings = lab.said(MessageKind::ping, 2);
  REQUIRE(pings.size() == 2);
  CHECK(pings[1].sequence == pings[0].sequence);
  CHECK(lab.dials.empty());
  CHECK(lab.counters().last_probes_extended == 0);
}

TEST_CASE("probes: a relay that has ended too, or says nothing on purpose, makes no last probe longer") {
  ProbesLab lab;
  lab.answers.erase(2);
  lab.probe(2, ProbeKind::last);
  lab.pass(420ms);
  const Sequence sequence = lab.said(MessageKind::ping, 2).front().sequence;
  const auto relays = lab.relays();
  REQUIRE(relays.size() == 3);
  lab.nack(*relays.begin(), sequence);
  lab.nack(*std::next(relays.begin()), sequence);
  lab.pass(81ms);
  CHECK(!lab.running(2, ProbeKind::last));
  CHECK(lab.counters().last_probes_extended == 0);
}

TEST_CASE("probes: a last probe goes on, by TLS too and to its deadline, unless two relays that are heard have tried") {
  // What keeps a probe from saying enough; the member that it is at answers nothing.
  const std::function<void(ProbesLab&)> spoilers[] = {[](ProbesLab& lab) { lab.nacks = false; },  // relays say nothing
                                                      [](ProbesLab& lab) {  // one nack, and two relays silent
                                                        lab.pass(420ms);
                                                        lab.nack(*lab.relays().begin(),
                                                                 lab.said(MessageKind::ping, 2).front().sequence);
                                                      },
                                                      [](ProbesLab& lab) {  // all say at once that they do not try
                                                        for (const std::size_t r : lab.relays())
                                                          lab.nack(r, lab.said(MessageKind::ping, 2).front().sequence);
                                                      }};
  for (std::size_t i = 0; i < std::size(spoilers); ++i) {
    CAPTURE(i);
    ProbesLab lab;
    lab.answers.erase(2);
    lab.probe(2, ProbeKind::last);
    const Instant began = lab.f.now();
    spoilers[i](lab);
    lab.pass(began + 499ms - lab.f.now());
    CHECK(lab.dials.empty());
    lab.pass(2ms);
    CHECK(lab.running(2, ProbeKind::last));
    REQUIRE(lab.dials.size() == 1);
    CHECK(lab.dials[0].to == lab.f.person(2).endpoint);
    CHECK(lab.counters().last_probes_extended == 1);
    lab.pass(4s - 2ms);
    CHECK(lab.running(2, ProbeKind::last));
    CHECK(lab.said(MessageKind::ping, 2).size() >= 16);  // one each quarter of a second
    lab.pass(2ms);
    CHECK(!lab.running(2, ProbeKind::last));  // 500 ms and eight times as much
  }
}

TEST_CASE("probes: a last probe on paths that lose datagrams, or at a member that spoke since it is doubted, goes on") {
  for (const int spoiler : {0, 1}) {
    ProbesLab lab;
    lab.nacks = true;
    if (spoiler == 0) {
      lose_first_pings(lab, 3);
    } else {
      lab.accuse(lab.observers_of(2).front(), 2, 1);
      REQUIRE(lab.state(2) == MemberState::suspect);
      lab.pass(1ms);
      lab.say(2, lab.blank(MessageKind::want));
    }
    lab.answers.erase(2);
    lab.probe(2, ProbeKind::last);
    lab.pass(600ms);
    CHECK(lab.running(2, ProbeKind::last));
    CHECK(lab.counters().last_probes_extended == 1);
    lab.act([&](Impl& i) { i.probes.on_stream_answer(lab.id(2)); });  // whoever dialled
    CHECK(!lab.running(2, ProbeKind::last));
  }
}

TEST_CASE("probes: where few datagrams are lost, a last probe goes on until six tries of relays were in vain") {
  for (const int lost : {3, 5}) {
    CAPTURE(lost);
    ProbesLab lab;
    lab.nacks = true;
    lose_first_pings(lab, lost);
    lab.answers.erase(2);
    lab.probe(2, ProbeKind::last);
    lab.pass(900ms);
    CHECK(lab.running(2, ProbeKind::last));
    lab.pass(600ms);
    CHECK(lab.running(2, ProbeKind::last) == (lost > 4));
  }
}

TEST_CASE("probes: where one relay alone says that it tries, a last probe takes all its time") {
  ProbesLab lab(3);
  lab.nacks = true;
  lose_first_pings(lab, 3, 1);
  lab.answers.erase(2);
  lab.probe(2, ProbeKind::last);
  lab.pass(4499ms);
  CHECK(lab.said(MessageKind::relay).size() > 10);
  CHECK(lab.running(2, ProbeKind::last));
  lab.pass(2ms);
  CHECK(!lab.running(2, ProbeKind::last));
}

TEST_CASE("probes: last probes leave room for the cycle") {
  ProbesLab lab(140, without_streams());
  lab.answers.clear();
  for (std::size_t m = 2; m < 139; ++m) lab.act([&](Impl& i) { i.probes.begin(lab.member(m), ProbeKind::last); });
  lab.act([&](Impl& i) {
    CHECK(i.probes.running() == Probes::kLastMost);
    CHECK(!i.probes.has_room(ProbeKind::last));
    CHECK(i.probes.has_room());
  });
}
