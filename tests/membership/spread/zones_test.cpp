#include "membership/load/overload.h"
#include "membership/spread/zone_lab.h"

namespace quorumor::test {
namespace {

using Index = ZoneLab::Index;

TEST_CASE("zones: small zones count as one, and one zone is no reason to prefer anybody") {
  ZoneLab small({3, 3, 1});
  CHECK_FALSE(small.zones(0).is_on());
  CHECK(small.zones(0).is_near(small.member(6, 0)));

  ZoneLab lab({4, 2, 1});
  Zones& zones = lab.zones(0);
  REQUIRE(zones.is_on());
  CHECK(zones.count() == 2);
  CHECK(zones.size(zones.own()) == 4);
  CHECK(zones.size(Zones::kShared) == 3);
  CHECK_FALSE(zones.is_near(lab.member(4, 0)));
  CHECK(lab.zones(4).is_near(lab.member(6, 4)));

  const std::uint64_t version = zones.version();
  lab.world.leave(3);
  lab.world.run_for(2s);
  CHECK_FALSE(lab.zones(0).is_on());
  CHECK(lab.zones(0).version() != version);
}

TEST_CASE("zones: an eighth of idle bytes cross, and the counters agree with the network") {
  ZoneLab lab({5, 5});
  std::uint64_t bytes[2]{};  // inside, across
  const auto count = [&](Index from, Index to, Bytes data) { bytes[lab.crosses(from, to) ? 1 : 0] += data.size(); };
  lab.world.set_tap([&](Index from, const Transmit& t) { count(from, lab.world.destination(from, t.to), t.datagram); });
  const std::uint64_t inside = lab.total(&Counters::bytes_out_in_zone);
  const std::uint64_t across = lab.total(&Counters::bytes_out_across_zones);
  lab.world.run_for(64s);
  CHECK(bytes[1] * 100 > (bytes[0] + bytes[1]) * 10);
  CHECK(bytes[1] * 100 < (bytes[0] + bytes[1]) * 15);
  CHECK(lab.total(&Counters::bytes_out_in_zone) - inside == bytes[0]);
  CHECK(lab.total(&Counters::bytes_out_across_zones) - across == bytes[1]);
}

TEST_CASE("zones: a member that is alone in its zone is probed once a period, like every other") {
  ZoneLab lab({6, 6, 1});
  const auto pings = [&] { return lab.state(12).counters.messages_in[static_cast<std::size_t>(MessageKind::ping)]; };
  const std::uint64_t before = pings();
  lab.world.run_for(60s);
  CHECK(pings() - before >= 45);
  CHECK(pings() - before <= 90);
}

TEST_CASE("zones: a visit takes two probes, and continues while the other zone does not answer") {
  ZoneLab lab({4, 4});
  Zones& zones = lab.zones(0);
  const auto any = [](const Member&) { return true; };
  const auto next_visit_length = [&](bool agrees) {
    while (zones.next_visit(any) != nullptr) continue;
    std::size_t length = 0, home = 0;
    Member* host = nullptr;
    while ((host = zones.next_visit(any)) == nullptr) REQUIRE(++home <= Zones::kHomeProbes + Zones::kHomeJitter);
    for (; host != nullptr; host = zones.next_visit(any), ++length) {
      CHECK_FALSE(zones.is_near(*host));
      Message ack;
      ack.digest = pair_digest(lab.state(0), *host);
      if (agrees) zones.on_awaited_frame(*host, ack);
      CHECK(zones.is_near(*zones.draw_sync_partner(any)) == agrees);
    }
    return length;
  };
  CHECK(next_visit_length(true) == 2);
  CHECK(next_visit_length(false) == 4);
}

TEST_CASE("zones: the queue of a visited zone does not count as this node's congestion") {
  ZoneLab lab({14, 6});
  lab.world.run_for(120s);  // most members have answered in time
  lab.world.set_path([](Index from, Index to, Bytes) {
    return sim::PathEffect{false, from >= 14 && to < 14 ? Duration{1800ms} : Duration{}};
  });
  lab.world.run_for(120s);
  for (Index i = 0; i < 14; ++i) CHECK_FALSE(lab.state(i).services.get<Overload>().was_congested());
}

TEST_CASE("zones: a sixth of gossip crosses") {
  ZoneLab lab({5, 5});
  Zones& zones = lab.zones(0);
  const Member* const self = &lab.member(0, 0);
  std::size_t far = 0;
  for (int tick = 0; tick < 400; ++tick) {
    const auto drawn = zones.draw_gossip_partners(3, [&](const Member& m) { return &m != self; });
    REQUIRE(drawn.size() == 3);
    for (const Member* const member : drawn) far += zones.is_near(*member) ? 0U : 1U;
  }
  CHECK(far > 160);
  CHECK(far < 240);
}

TEST_CASE("zones: a round trip falls at once and rises slowly, up to two probe timeouts") {
  ZoneLab lab({4, 4});
  Zones& zones = lab.zones(0);
  const Member& far = lab.member(4, 0);
  CHECK(zones.round_trip(far) == 80ms);
  CHECK(zones.round_trip(lab.member(1, 0)) <= 2ms);
  zones.on_round_trip(far, 400ms);
  CHECK(zones.round_trip(lab.member(5, 0)) == 120ms);
  CHECK(zones.probe_timeout(far) == 500ms);
  for (int i = 0; i < 200; ++i) zones.on_round_trip(far, 1h);
  CHECK(zones.probe_timeout(far) > 1900ms);
  CHECK(zones.probe_timeout(far) <= 2s);
  zones.on_round_trip(far, 70ms);
  CHECK(zones.round_trip(far) == 70ms);
}

TEST_CASE("zones: the lan preset needs no relays for a zone that is farther than its probe timeout") {
  ZoneLab lab({4, 4}, 600ms);
  const auto relays = [&] {
    std::uint64_t sum = 0;
    for (Index i = 0; i < 8; ++i) sum += lab.state(i).counters.messages_out[std::size_t(MessageKind::relay)];
    return sum;
  };
  const std::uint64_t before = relays();
  CHECK(lab.stays_calm(40s));
  CHECK(relays() == before);
}

TEST_CASE("zones: a last probe waits for the nacks of far relays") {
  ZoneLab lab({4, 6}, 180ms);
  lab.world.crash(3);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, 3); }, 20s));
  CHECK(lab.total(&Counters::last_probes_extended) == 0);
}

TEST_CASE("zones: two zones that were cut apart report each other as failed, and heal") {
  ZoneLab lab({5, 5});
  const auto failed = [&] {
    std::size_t pairs = 0;
    for (Index reader = 0; reader < 10; ++reader) {
      for (Index subject = 0; subject < 10; ++subject) pairs += lab.member(subject, reader).is_failed() ? 1U : 0U;
    }
    return pairs;
  };
  lab.world.set_reachable([&](Index from, Index to) { return !lab.crosses(from, to); });
  lab.world.run_for(60s);
  CHECK(failed() == 50);
  lab.world.set_reachable(nullptr);
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 60s));
  lab.world.run_for(15s);
  CHECK(failed() == 0);
  CHECK(lab.zones(0).is_on());
}

}  // namespace
}  // namespace quorumor::test
