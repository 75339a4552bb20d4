// Events and queries for one zone.
#include "services/events/commands.h"
#include "services/events/events.h"
#include "services/federation/pool_lab.h"
#include "services/payloads/payloads.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// n0 to n2 are in the zone east, n3 and n4 in west.
struct ZonedEventLab : Site {
  ZonedEventLab() : Site(0) {
    for (Index i = 0; i < 5; ++i) {
      world.add(spec("n" + std::to_string(i), i == 0 ? std::vector<Index>{} : std::vector<Index>{0}));
      Credential credential = world.credential(i).credential;
      credential.zone = i < 3 ? "east" : "west";
      world.set_credential(i, issue_credential(world.authority(), world.cluster(), credential));
      world.start(i, i == 0);
    }
    settle();
  }
  void send(Index from, const Payload& payload, EventPolicy policy = EventPolicy::origin_signed) {
    world.act(from, [&](NodeCore& core) {
      return core.call(world.now(), BroadcastEvent{"deploy", payload, 60s, policy, "west"}).value();
    });
  }
  // The members that have got it since the last call.
  std::multiset<Index> receivers(Event::Kind kind, const Payload& payload) {
    world.run_for(3s);
    std::multiset<Index> out;
    for (const sim::Recorded& r : world.events()) {
      if (r.event.kind != kind) continue;
      CHECK(r.delivery.topic == "deploy");
      CHECK(r.delivery.zone == "west");
      CHECK(equal(r.delivery.data(), bytes_of(payload)));
      CHECK((r.delivery.large != nullptr) == (payload->size() > limits::kEventPayload));
      out.insert(r.node);
    }
    world.clear_events();
    return out;
  }
};

const std::multiset<Site::Index> kWest{3, 4};

}  // namespace

TEST_CASE("only the zone's members deliver its event, and all members hold its payload") {
  ZonedEventLab lab;
  for (const std::size_t size : {0U, 499U, 500U, 512U, 50'000U}) {
    CAPTURE(size);
    lab.send(0, sample_payload(size));
    CHECK(lab.receivers(Event::Kind::user_event, sample_payload(size)) == kWest);
  }
  CHECK(lab.world.peek(1).services().get<Payloads>().views().size() ==
        lab.world.peek(3).services().get<Payloads>().views().size());
  for (Site::Index i = 0; i < 4; ++i) lab.send(i, sample_payload(2000), EventPolicy::corroborated);
  CHECK(lab.receivers(Event::Kind::user_event, sample_payload(2000)) == kWest);
}

TEST_CASE("only the zone's members are asked its query") {
  ZonedEventLab lab;
  Question question{1, "deploy", {}, 10s, {}};
  question.of.zone = "west";
  lab.world.act(0, [&](NodeCore& core) { return core.call(lab.world.now(), AskQuery{question}).value(); });
  CHECK(lab.receivers(Event::Kind::query, sample_payload(0)) == kWest);
}

TEST_CASE("a zone needs a valid name") {
  const auto check = [](const ZonedEventLab& lab, std::string_view zone) {
    return lab.world.peek(0).services().get<Events>().check("deploy", 0, 60s, EventPolicy::origin_signed, zone);
  };
  CHECK(check(ZonedEventLab(), "West 1") == BroadcastError::bad_zone);
}
