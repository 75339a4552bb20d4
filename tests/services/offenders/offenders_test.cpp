// Reports of offenders, and a liar's attempts to get an honest member reported.
#include "services/offenders/offenders.h"

#include "services/offenders/offender_report.h"
#include "services/operations/interface.h"
#include "sim/world/process.h"
#include "support/labs/rotation_lab.h"

#include <boost/json/value.hpp>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct OffenderLab : RotationLab {
  using Index = sim::World::Index;
  static constexpr Index kReader = 0, kSender = 1, kOther = 2;

  OffenderLab() : RotationLab(1, 5, 1, Config{}) {}

  // The sender sends such messages to the reader, without pacing.
  void send(MessageKind kind, Duration every, Duration lasts) {
    for (const Instant end = world.now() + lasts; world.now() < end; world.run_for(every)) {
      sim::tell(world, kSender, {&kReader, 1}, [&](NodeParts&, const Member&, Message& message) {
        message.kind = kind;
        message.peer = world.id(kOther);
        if (kind == MessageKind::want) message.wants.push_back({RumorKind::core, world.id(kOther), 0});
        return true;
      });
    }
  }
  const NodeParts& reader() const { return sim::state_of(world, kReader); }
  bool is_refused() const { return reader().quotas.floods(world.now(), *reader().table.find(world.id(kSender))); }
  // Such as "n1 hints".
  std::string named() const {
    std::string out;
    for (const auto& offender : reader().services.get<Offenders>().list())
      out += std::string(offender.member->credential->credential.name) + " " + std::string(offender.limit);
    return out;
  }
};

}  // namespace

TEST_CASE("a member that keeps exceeding a limit is named with that limit") {
  const std::tuple<MessageKind, Duration, const char*> floods[] = {{MessageKind::hint, 100ms, "n1 hints"},
                                                                   {MessageKind::want, 50ms, "n1 wants"},
                                                                   {MessageKind::nack, 500us, "n1 frames"}};
  for (const auto& [kind, every, expected] : floods) {
    OffenderLab lab;
    lab.send(kind, every, 30s);
    const bool is_named = lab.named() == expected;
    CHECK_MESSAGE(is_named, lab.named());
  }
}

TEST_CASE("an offender is only a warning, stays a member, and is forgotten after five minutes") {
  OffenderLab lab;
  lab.send(MessageKind::hint, 100ms, 30s);
  lab.world.run_for(1min);
  const StatusSection& section = offenders_interface().status.front();
  const CheckResult finding = section.check(section.json(lab.reader().services));
  CHECK(finding.is_well);
  CHECK(finding.is_warning);
  CHECK(finding.text.starts_with("n1 (id " + to_hex(lab.world.id(1)) + ") exceeded its rate limit on hints for "));
  CHECK(offenders_interface().gauges(lab.reader().services).front().value == 1);
  CHECK(lab.world.all_alive());
  lab.world.run_for(4min + 1s);
  CHECK(section.json(lab.reader().services).is_null());
}

TEST_CASE("an offender cannot end its report by leaving") {
  OffenderLab lab;
  lab.send(MessageKind::hint, 100ms, 30s);
  lab.world.leave(OffenderLab::kSender);
  lab.world.run_for(2s);
  REQUIRE(lab.reader().table.find(lab.world.id(OffenderLab::kSender))->state == MemberState::left);
  CHECK(lab.named() == "n1 hints");
}

TEST_CASE("a member that probes 50 times too often is named, and the members that it accuses are not") {
  OffenderLab lab;
  Config hasty;
  hasty.probe_interval = hasty.gossip_interval = 20ms;
  hasty.probe_timeout = 10ms;
  hasty.probe_timeout_min = 1ms;
  lab.world.set_config(OffenderLab::kSender, hasty);
  lab.world.restart(OffenderLab::kSender);
  lab.world.run_for(50s);
  CHECK(lab.named().starts_with("n1 "));
  CHECK(lab.reader().services.get<Offenders>().list().size() == 1);
}

TEST_CASE("a short burst names nobody") {
  OffenderLab lab;
  lab.send(MessageKind::hint, 10ms, 8s);
  CHECK(lab.is_refused());
  CHECK(lab.named().empty());
}

TEST_CASE("as many pings as the hints of liars can cause name nobody") {
  OffenderLab lab;
  lab.send(MessageKind::ping, 40ms, 1min);
  CHECK(lab.named().empty());
}

TEST_CASE("a liar that holds back a member's frames and releases them as a flood gets nobody named") {
  for (const bool has_account : {false, true}) {
    OffenderLab lab;
    if (has_account) lab.send(MessageKind::want, 10ms, 6s);
    std::vector<ByteVector> held;
    lab.world.set_tap([&](auto from, const Transmit& sent) {
      if (from == OffenderLab::kSender && sent.to == lab.world.endpoint(OffenderLab::kReader))
        held.push_back(to_vector(sent.datagram));
    });
    // No newer frame may reach the reader, not even through another member.
    lab.world.set_reachable([](auto from, auto /*to*/) { return from != OffenderLab::kSender; });
    lab.send(MessageKind::want, 1s, 4min);
    lab.world.set_tap(nullptr);
    for (const ByteVector& datagram : held) {
      lab.world.inject(OffenderLab::kReader, lab.world.endpoint(OffenderLab::kSender), datagram);
      lab.world.run_for(Duration{25s} / std::ssize(held));
    }
    CHECK(lab.is_refused());
    CHECK(lab.named().empty());
  }
}
