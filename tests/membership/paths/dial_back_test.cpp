// Connections between an open and a hidden member, and the tunnel that remains for other pairs.
#include "services/calls/operations.h"
#include "services/messages/operations.h"
#include "site.h"

namespace quorumor::test {
namespace {

void call_once(Site& site, Site::Index from, Site::Index to, std::size_t size = 0) {
  const AnyOperation call = CallMember{"n" + std::to_string(to), "get", make_payload(std::string(size, 'x')), 1min};
  site.world.act(from, [&](NodeCore& core) { return core.call(site.world.now(), call, Ticket{1}).value(); });
}

bool calls_arrive(Site& site, std::size_t count, Duration limit) {
  return site.world.run_until([&] { return site.world.count(kCallNotice) == count; }, limit);
}

const Connection* connection_of(Site& site, Site::Index at, Site::Index peer) {
  return site.state(at).services.channels().connection_to(site.world.id(peer));
}

TEST_CASE("a hidden member dials back, and the tunnel serves if it cannot") {
  Site site(3);
  const auto device = site.hide();
  site.settle(30s);
  bool has_tcp = true;
  SUBCASE("an open port") {}
  SUBCASE("a closed port") {
    has_tcp = false;
    site.world.set_ports(1, {.is_tcp_closed = true});
  }
  call_once(site, 1, device);
  REQUIRE(calls_arrive(site, 1, has_tcp ? 300ms : 2s));
  CHECK(connection_of(site, device, 1)->is_tcp == has_tcp);
  CHECK(site.stays_calm(10s));
}

TEST_CASE("a hidden member dials back only an address that has answered it") {
  Site site(3);
  const auto device = site.hide();
  site.settle(30s);
  site.state(device).contacts.own(site.member(1, device)).proven.reset();
  site.send(1, device, path::DialBack{}, by_relay(site.world.id(2)));
  CHECK_FALSE(site.world.run_until([&] { return connection_of(site, device, 1) != nullptr; }, 100ms));
}

TEST_CASE("a lone sender gets the whole bandwidth of its relay") {
  Site site(0);
  site.config.relay_bandwidth = 200'000;
  site.add(std::nullopt);
  const auto first = site.hide(sim::NatKind::symmetric), second = site.hide(sim::NatKind::symmetric);
  site.settle();
  call_once(site, first, second, 2'000'000);
  CHECK(calls_arrive(site, 1, 17s));  // 0.6 of the bandwidth
}

TEST_CASE("a tunnel survives an outage that its members survive") {
  Site site(0);
  site.config.stream_deadline = 1s;
  for (int i = 0; i < 3; ++i) site.add(std::nullopt);
  const auto first = site.hide(sim::NatKind::symmetric), second = site.hide(sim::NatKind::symmetric);
  site.settle();
  call_once(site, first, second);
  REQUIRE(calls_arrive(site, 1, 2s));
  site.world.set_reachable([&](Site::Index from, Site::Index to) { return from != second && to != second; });
  call_once(site, first, second);
  site.world.run_for(2s);
  site.world.set_reachable([](Site::Index, Site::Index) { return true; });
  CHECK(calls_arrive(site, 2, 5s));
}

TEST_CASE("a tunnel leaves a relay that loses only its acknowledgements") {
  Site site(40);
  const auto first = site.hide(sim::NatKind::symmetric), second = site.hide(sim::NatKind::symmetric);
  site.settle(20s);
  call_once(site, first, second);
  REQUIRE(calls_arrive(site, 1, 2s));
  site.world.run_for(1s);
  const auto relay_between = [&](Site::Index from, Site::Index to) {
    return *site.world.find(member_of(*path_to(site.state(from), site.member(to, from))));
  };
  const auto liar = relay_between(second, first);
  REQUIRE(std::ranges::count(site.relays_of(first), relay_between(first, second)) == 0);
  site.world.set_reachable([&](Site::Index from, Site::Index to) { return from != second || to != liar; });
  call_once(site, first, second, 100'000);
  CHECK(calls_arrive(site, 2, 3s));
}

TEST_CASE("busy tunnels leave room for probes in each turn of the core") {
  Site site(0);
  site.config.relay_bandwidth = 100'000'000;
  site.world.set_latency(20ms, 20ms);
  site.add(std::nullopt);
  const auto hub = site.hide(sim::NatKind::symmetric);
  for (int i = 0; i < 12; ++i) site.hide(sim::NatKind::symmetric);
  site.settle();
  std::size_t most = 0;
  site.world.add_meddler(hub, [&](NodeCore&, std::span<const Output> outputs) {
    most = std::max(most, outputs.size());
    return outputs;
  });
  for (Site::Index to = hub + 1; to < site.world.size(); ++to) call_once(site, hub, to, 1'000'000);
  site.world.run_for(900ms);
  site.world.set_pause(hub, true);
  site.world.run_for(200ms);
  site.world.set_pause(hub, false);
  site.world.run_for(200ms);
  CHECK(most > kOutputsMax / 2);
  CHECK(most < kOutputsMax * 3 / 4);
}

TEST_CASE("a large message that takes long stays with its working relay") {
  Site site(3);
  const auto first = site.hide(sim::NatKind::symmetric), second = site.hide(sim::NatKind::symmetric);
  site.settle();
  const auto path = [&] { return path_to(site.state(first), site.member(second, first)); };
  const auto before = path();
  const AnyOperation message = DirectMessage{"n4", "note", make_payload(std::string(2'000'000, 'x')), 1min};
  site.world.act(first, [&](NodeCore& core) { return core.call(site.world.now(), message, Ticket{1}).value(); });
  CHECK_FALSE(site.world.run_until([&] { return path() != before; }, 1500ms));
}

}  // namespace
}  // namespace quorumor::test
