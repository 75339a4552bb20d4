// False accusations cost their author, and discredited observers still detect crashes.
#include "sim/world/formed.h"
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct DiscreditLab : DetectorLab {  // m = 7, k = 4
  DiscreditLab() : DetectorLab(with(20)), victim(subject(/*observed=*/false)), observers(observers_of(victim)) {}

  // Other members than the victim refute, so the accuser is not muted for the victim.
  void refute(std::size_t accuser, unsigned times = Discredit::kTolerated) {
    for (std::size_t other = 2; times > 0; other = other + 1 < size() ? other + 1 : 2) {
      if (other == victim || !observes(accuser, other)) continue;
      accuse(accuser, other);
      move_on(other);
      --times;
    }
    pass(5s);
    forget();
  }
  bool has_forwarded() const {
    return std::ranges::any_of(heard, [](const Heard& h) { return h.carries(RumorKind::accusation); });
  }

  std::size_t victim;
  std::vector<std::size_t> observers;
};

void discredit_everybody(sim::World& world) {
  for (sim::World::Index reader = 0; reader < world.size(); ++reader) {
    auto& impl = CoreAccess::impl(world.core(reader));
    Member& subject = *impl.state.self;
    for (const Member* const accuser : impl.state.table.all()) {
      Witness witness;
      witness.accuser = accuser->id();
      impl.state.table.learn_witness(subject, witness);
    }
    auto& discredit = const_cast<Discredit&>(impl.intake.discredit());
    for (unsigned i = 0; i < Discredit::kForgiveness.burst(); ++i) discredit.on_new_claim(subject, /*refutes=*/true);
    subject.own_evidence().drop_witnesses([](const Witness&) { return true; });
    REQUIRE(discredit.is_discredited(*impl.state.table.all().back()));
  }
}

// Virtual time until all survivors have declared the lost machines dead.
Duration time_to_detect(std::size_t members, std::size_t lost, bool are_discredited) {
  sim::World world(1, sim::kChainLinksShort);
  sim::start_formed(world, members);
  world.run_for(5s);
  if (are_discredited) discredit_everybody(world);
  for (std::size_t i = members - lost; i < members; ++i) world.crash(i, sim::Ending::machine);
  const Instant lost_at = world.now();
  while (world.count(Event::Kind::member_dead) < lost * (members - lost) && world.now() < lost_at + 5min)
    world.run_for(100ms);
  REQUIRE(world.count(Event::Kind::member_dead) == lost * (members - lost));
  return world.now() - lost_at;
}

}  // namespace

TEST_CASE("discredit: an accuser is believed until several members have refuted it") {
  for (const unsigned times : {Discredit::kTolerated - 1, Discredit::kTolerated}) {
    DiscreditLab lab;
    lab.refute(lab.observers[0], times);
    lab.accuse(lab.observers[0], lab.victim);
    lab.pass(3s);
    const bool is_believed = times < Discredit::kTolerated;
    CHECK((lab.state(lab.victim) == MemberState::suspect) == is_believed);
    CHECK(lab.has_forwarded() == is_believed);
  }
}

TEST_CASE("discredit: a withheld accusation counts as soon as there is another reason for doubt") {
  DiscreditLab lab;
  for (std::size_t i = 0; i < 4; ++i) lab.refute(lab.observers[i]);
  lab.accuse(lab.observers[0], lab.victim);
  REQUIRE(lab.member(lab.victim).evidence().accusers() == 0);
  std::size_t accusers = 1;
  SUBCASE("a quorum of discredited accusers") {
    for (; accusers < 4; ++accusers) {
      CHECK(lab.state(lab.victim) == MemberState::alive);
      lab.accuse(lab.observers[accusers], lab.victim);
    }
  }
  SUBCASE("an accuser with credit") {
    lab.accuse(lab.observers[4], lab.victim);
    ++accusers;
  }
  SUBCASE("the node's own probe") {
    lab.answers.erase(lab.victim);
    lab.pass(2500ms);
  }
  CHECK(lab.state(lab.victim) == MemberState::suspect);
  CHECK(lab.member(lab.victim).evidence().accusers() == accusers);
  lab.pass(1s);
  CHECK(lab.has_forwarded());
}

TEST_CASE("discredit: a withheld accusation is verified once, and ends with the claim that it names") {
  DiscreditLab lab;
  lab.refute(lab.observers[0]);
  lab.accuse(lab.observers[0], lab.victim);
  const auto checks = lab.counters().signature_checks;
  lab.accuse(lab.observers[0], lab.victim);
  CHECK(lab.counters().signature_checks == checks);
  lab.pass(2min);
  CHECK_FALSE(lab.impl.intake.discredit().is_discredited(lab.member(lab.observers[0])));
  CHECK(lab.state(lab.victim) == MemberState::alive);
  lab.move_on(lab.victim);
  lab.accuse(lab.observers[1], lab.victim);
  CHECK(lab.member(lab.victim).evidence().accusers() == 1);
}

TEST_CASE("discredit: a lone muted accuser is refuted rarely, and at once if another member doubts") {
  DiscreditLab lab;
  const auto own_observers = lab.observers_of(0);
  for (int second = 0; second < 20; ++second) {
    lab.accuse(own_observers[0], 0);
    lab.pass(1s);
  }
  CHECK(lab.counters().refutations == Muting::kRefutationsToMute);
  SUBCASE("time passes") { lab.pass(lab.impl.transitions.window_min()); }
  SUBCASE("another member doubts") {
    Message ping = lab.blank(MessageKind::ping);
    ping.belief = {kOwn, lab.member(0).core->core.at.incarnation, MemberState::suspect};
    lab.say(own_observers[1], ping);
  }
  CHECK(lab.counters().refutations == Muting::kRefutationsToMute + 1);
}

TEST_CASE("discredit: crashes are detected in at most 1.5 times the virtual time if every observer is discredited") {
  for (const auto& size : {std::pair<std::size_t, std::size_t>{10, 1}, {150, 1}, {40, 13}}) {
    const Duration usual = time_to_detect(size.first, size.second, false);
    CAPTURE(size.first);
    CHECK(time_to_detect(size.first, size.second, true) / 1ms <= usual / 1ms * 3 / 2);
  }
}
