// What a lying member cannot do with path messages.
#include "site.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

const Endpoint kStranger = Endpoint::v4(203, 0, 113, 9, 53);

}  // namespace

TEST_CASE("offers of a stranger's address cause only a few short datagrams") {
  Site site(3);
  const auto liar = site.hide(), victim = site.hide();
  site.settle();
  std::size_t bytes = 0;
  site.world.set_tap([&](Site::Index, const Transmit& t) { bytes += t.to == kStranger ? t.datagram.size() : 0; });
  for (int i = 0; i < 200; ++i) {
    site.send(liar, victim, path::Offer{false, kStranger});
    site.world.run_for(100ms);
  }
  CHECK(bytes > 0);
  CHECK(bytes <= Puncher::kAttemptRate.burst() * Puncher::kTriesMax * 64);
}

TEST_CASE("a request under a forged source does not move a client") {
  Site site(3);
  const auto client = site.hide();
  site.settle();
  const auto before = site.state(1).contacts[site.member(client, 1)].proven;
  std::size_t in = 0, out = 0;
  site.world.set_tap([&](Site::Index from, const Transmit& t) {
    out += t.to == kStranger ? t.datagram.size() : 0;
    if (from != client || t.to != site.world.endpoint(1)) return;
    in += t.datagram.size();
    site.world.call_at(site.world.now(), [&, copy = to_vector(t.datagram)] { site.world.inject(1, kStranger, copy); });
  });
  site.world.run_for(60s);
  CHECK(site.state(1).contacts[site.member(client, 1)].proven == before);
  CHECK(out <= limits::kAmplification * in);
  CHECK(site.chat(1, client, 3) == 3);
}

TEST_CASE("flooders use a bounded share of a relay, and probes still pass") {
  Site site(0);
  site.config.relay_bandwidth = 100'000;
  site.add(std::nullopt);
  const auto victim = site.hide(), peer = site.hide();
  const std::array flooders{site.hide(), site.hide(), site.hide()};
  site.settle();
  const ByteVector junk(1000);
  const std::uint64_t before = site.state(0).counters.bytes_carried;
  for (int i = 0; i < 1000; ++i) {
    for (const auto flooder : flooders) site.send(flooder, 0, path::Carry{site.world.id(victim), 0, junk});
    site.world.run_for(10ms);
  }
  CHECK(site.state(0).counters.frames_not_carried > 1000);
  CHECK(site.state(0).counters.bytes_carried - before <= 11 * site.config.relay_bandwidth);
  CHECK(site.state(peer).counters.probes_failed + site.state(victim).counters.probes_failed == 0);
}

TEST_CASE("a relay passes on only its reserve of what has arrived during a pause") {
  Site site(3);
  site.settle();
  const auto carry = [&] { site.send(1, 0, path::Carry{site.world.id(2), 0, ByteVector(500)}); };
  const Counters& relay = site.state(0).counters;
  site.world.set_pause(0, true);
  for (int i = 0; i < 40; ++i) {
    carry();
    site.world.run_for(50ms);
  }
  site.world.set_pause(0, false);
  site.world.run_for(2s);
  CHECK(relay.bytes_carried > 0);
  CHECK(relay.bytes_carried <= Carrier::kReservedPairRate.burst());

  const std::uint64_t before = relay.frames_carried;
  for (int i = 0; i < 40; ++i) carry();
  site.world.run_for(100ms);
  CHECK(relay.frames_carried == before + 40);
}

TEST_CASE("a member opens only a few tunnels at once") {
  Site site(2);
  site.settle();
  for (std::uint64_t i = 0; i < 50; ++i)
    site.send(1, 0, path::Segment{i, path::Segment::Type::data, true, 0, 0, 0, {}});
  std::size_t most = 0;
  site.world.run_until(
      [&] {
        most = std::max(most, CoreAccess::impl(site.world.core(0)).network.tunnels.size());
        return false;
      },
      1s);
  CHECK(most == Tunnels::kPerPeerMax);
}

TEST_CASE("the member with the most tunnels gives way, although another tunnel is older") {
  Site site(4);
  site.settle();
  site.state(0).config.streams_max = 12;  // three tunnels
  std::uint64_t number = 0;
  for (const Site::Index from : {1U, 2U, 2U, 3U}) {
    site.send(from, 0, path::Segment{++number, path::Segment::Type::data, true, 0, 0, 0, {}});
    if (number == 2) continue;
    site.world.set_pause(from, true);  // otherwise it resets the tunnel, which it does not know
    site.world.run_for(50ms);
  }
  const Tunnels& tunnels = CoreAccess::impl(site.world.core(0)).network.tunnels;
  CHECK(tunnels.size() == 3);
  CHECK(tunnels.is_tunnelled(Tunnels::kFirstInbound));
  CHECK(tunnels.is_tunnelled(Tunnels::kFirstInbound + 3));
}

TEST_CASE("relays that carry nothing are replaced within ten seconds") {
  for (const bool is_defended : {true, false}) {
    CAPTURE(is_defended);
    Site site(10);
    const auto hidden = site.hide(), peer = site.hide();
    site.settle();
    site.state(hidden).without.relay_tests = !is_defended;
    for (const auto liar : site.relays_of(hidden)) {
      site.world.add_meddler(liar, [carried = site.state(liar).counters.frames_carried](
                                       NodeCore& core, std::span<const Output> outputs) mutable {
        const std::uint64_t now = CoreAccess::impl(core).state.counters.frames_carried;
        return std::exchange(carried, now) == now ? outputs : std::span<const Output>{};
      });
    }
    site.world.run_for(9s);
    CHECK((site.state(hidden).counters.relays_replaced > 0) == is_defended);
    if (is_defended) CHECK(site.chat(peer, hidden, 2) == 2);
  }
}
