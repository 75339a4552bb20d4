// Whom a relay carries for, when many ask: no asker can drain what others need.
#include "membership/parts/limits/budgets.h"
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct RelayBudgetLab : DetectorLab {
  explicit RelayBudgetLab(std::size_t members = 40) : DetectorLab(quiet(members)) {}
  bool take(std::size_t asker, std::size_t target, bool accused = false) {
    return budget.take(f.now(), member(asker), member(target), accused);
  }
  std::size_t flood(std::size_t asker, std::size_t target, std::size_t requests, bool accused = false) {
    std::size_t out = 0;
    for (std::size_t i = 0; i < requests; ++i) out += take(asker, target, accused) ? 1 : 0;
    return out;
  }
  // The node itself is asked to carry something.
  void ask(std::size_t asker, std::size_t target, std::uint64_t sequence) {
    const ByteVector sealed(60, std::byte{1});
    Message m = blank(MessageKind::relay);
    m.peer = id(target);
    m.sequence = Sequence{sequence};
    m.sealed = sealed;
    say(asker, m);
  }
  RelayBudget budget{impl.state.table};
};

}  // namespace

TEST_CASE("relay budget: one asker has a few at once and then two a second, and all others have theirs") {
  RelayBudgetLab lab;
  CHECK(lab.flood(1, 2, 30) == budgets::kRelayedPings.burst());
  CHECK(lab.take(3, 2));  // another asker
  CHECK(lab.take(1, 4));  // another target
  std::size_t carried = 0;
  for (int i = 0; i < 1000; ++i) {
    lab.f.advance(10ms);
    carried += lab.take(1, 2) ? 1 : 0;
  }
  CHECK(carried == 20);
  CHECK(lab.flood(3, 2, 10) == budgets::kRelayedPings.burst());
}

TEST_CASE("relay budget: no target is sent more than 20 a second, and 6 of them are for the accused") {
  RelayBudgetLab lab;
  std::size_t plain = 0, accused = 0;
  for (std::size_t asker = 3; asker < 40; ++asker) plain += lab.take(asker, 2) ? 1 : 0;
  CHECK(plain == RelayBudget::kTargetPerSecond - RelayBudget::kForAccused);
  for (std::size_t asker = 3; asker < 40; ++asker) accused += lab.take(asker, 2, true) ? 1 : 0;
  CHECK(accused == RelayBudget::kForAccused);
  lab.f.advance(1s);
  CHECK(lab.take(39, 2));
}

TEST_CASE("relay budget: whoever was served lately waits once half is used; whoever was not goes first") {
  RelayBudgetLab lab;
  for (std::size_t liar = 3; liar < 23; ++liar) lab.take(liar, 2, true);
  for (int second = 0; second < 30; ++second) {
    lab.f.advance(1s);
    std::size_t liars = 0;
    for (int i = 0; i < 50; ++i) {
      for (std::size_t liar = 3; liar < 23; ++liar) liars += lab.take(liar, 2, true) ? 1 : 0;
    }
    CHECK(liars == RelayBudget::kTargetPerSecond / 2);
    if (second == 29) CHECK(lab.take(30, 2, true));
  }
}

TEST_CASE("relay budget: the table is bounded, and a flood over all targets displaces the flooder's own entries") {
  RelayBudgetLab lab(160);
  REQUIRE(lab.take(3, 2));
  std::size_t asked = 0;
  for (std::size_t second = 0; second < 40; ++second) {
    for (std::size_t liar = 4; liar < 12; ++liar) {
      for (std::size_t i = 0; i < 148; ++i) asked += lab.take(liar, 12 + (i + 40 * second) % 148) ? 1 : 0;
    }
    lab.f.advance(1s);
    CHECK(lab.budget.size() <= RelayBudget::kServedMost);
  }
  CHECK(lab.budget.size() == RelayBudget::kServedMost);
  CHECK(asked > 2 * RelayBudget::kServedMost);
  // The honest asker's entry is still there: it has had one of its four.
  CHECK(lab.flood(3, 2, 10) == budgets::kRelayedPings.burst());
  CHECK(lab.flood(3, 2, 10) == 0);
}

TEST_CASE("relay budget: an answer that was asked for is charged to nobody; what nobody asked for is") {
  RelayBudgetLab lab;
  for (int i = 0; i < 20; ++i) lab.ask(2, 1, 0);
  CHECK(lab.said(MessageKind::relayed, 1).size() == budgets::kRelayedPings.burst());
  lab.forget();
  lab.ask(1, 2, 7);
  REQUIRE(lab.said(MessageKind::relayed, 2).size() == 1);
  for (int i = 0; i < 20; ++i) lab.ask(2, 1, 0);
  CHECK(lab.said(MessageKind::relayed, 1).size() == 1);
}

TEST_CASE("relay budget: probes of an accused target are carried though ordinary ones have used their share up") {
  RelayBudgetLab lab;
  const auto carried = [&lab](std::size_t first, std::size_t last) {
    lab.forget();
    for (std::size_t asker = first; asker < last; ++asker) lab.ask(asker, 2, asker);
    return lab.said(MessageKind::relayed, 2).size();
  };
  CHECK(carried(3, 25) == RelayBudget::kTargetPerSecond - RelayBudget::kForAccused);
  lab.accuse(lab.observers_of(2).at(0), 2);
  REQUIRE(lab.state(2) == MemberState::suspect);
  CHECK(carried(25, 40) == RelayBudget::kForAccused);
}

TEST_CASE("relay budget: a last probe brings an accusation along, and finds room where others have used theirs up") {
  RelayBudgetLab lab(8);
  const auto observers = lab.observers_of(2);
  lab.accuse(observers.at(0), 2);
  lab.answers.erase(2);
  lab.forget();
  lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(2), ProbeKind::last)); });
  const auto requests = lab.said(MessageKind::relay);
  REQUIRE(requests.size() == 3);
  for (const Heard& h : requests) CHECK(h.carries(RumorKind::accusation));
}
