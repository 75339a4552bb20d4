// Routers, roaming and closed ports of the world. The machines run cores without a cluster, which send nothing by
// themselves, so each datagram here is the test's own.
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;
using sim::NatKind;

namespace {

using Index = sim::World::Index;

constexpr std::array kKinds{NatKind::one_to_one, NatKind::address_filtered, NatKind::port_filtered, NatKind::symmetric,
                            NatKind::firewall};

struct Internet {
  sim::World world{1};

  Index machine(std::optional<sim::World::RouterId> router = std::nullopt) {
    sim::NodeSpec s;
    s.name = "n" + std::to_string(world.size());
    s.router = router;
    const Index added = world.add(s);
    world.start(added);
    return added;
  }

  void send(Index from, const Endpoint& to, std::size_t size = 100) {
    const ByteVector bytes(size);
    const std::array<Output, 1> outputs{Transmit{to, bytes}};
    world.act(from, [&](NodeCore&) { return std::span<const Output>(outputs); });
  }

  // The source that `receiver` sees, or nothing if the datagram does not reach it.
  std::optional<Endpoint> seen(Index from, const Endpoint& to, Index receiver, std::size_t size = 100) {
    std::optional<Endpoint> source;
    world.set_delivery([&](Index, Index at, Bytes) {
      if (at == receiver) source = world.handed_from();
    });
    send(from, to, size);
    world.run_for(10ms);
    world.set_delivery(nullptr);
    return source;
  }
  Endpoint mapping(Index inside, Index outside) {
    const auto source = seen(inside, world.endpoint(outside), outside);
    REQUIRE(source);
    return source.value_or(Endpoint{});
  }

  struct Dialed {
    std::optional<Endpoint> source;  // as the receiver sees it
    bool is_closed = false;
  };
  Dialed dial(Index from, const Endpoint& to, Index receiver) {
    Dialed out;
    world.set_stream_tap([&](Index at, const StreamEvent& event) {
      if (at == receiver && event.kind == StreamEvent::Kind::connected) out.source = event.peer;
      if (at == from && event.kind == StreamEvent::Kind::closed) out.is_closed = true;
    });
    StreamRequest request;
    request.id = ++streams;
    request.to = to;
    const std::array<Output, 1> outputs{request};
    world.act(from, [&](NodeCore&) { return std::span<const Output>(outputs); });
    world.run_for(2s);
    world.set_stream_tap(nullptr);
    return out;
  }
  bool is_silent(Index from, const Endpoint& to, Index receiver) {
    const Dialed dialed = dial(from, to, receiver);
    return !dialed.source && !dialed.is_closed;
  }

  StreamId streams = 1'000;
};

std::vector<Endpoint> claimed(const sim::World& world, Index node) {
  std::vector<Endpoint> out;
  world.peek(node).for_each_member([&](const MemberView& m) {
    if (m.self) out.assign(m.endpoints->begin(), m.endpoints->end());
  });
  return out;
}

}  // namespace

TEST_CASE("each kind of router maps and filters as its name says") {
  struct Row {
    NatKind kind;
    bool translates, keeps_mapping, admits_stranger, admits_other_port;
  };
  constexpr std::array<Row, 5> kRows{{{NatKind::one_to_one, true, true, true, true},
                                      {NatKind::address_filtered, true, true, false, true},
                                      {NatKind::port_filtered, true, true, false, false},
                                      {NatKind::symmetric, true, false, false, false},
                                      {NatKind::firewall, false, true, false, false}}};
  for (const Row& row : kRows) {
    CAPTURE(static_cast<int>(row.kind));
    Internet net;
    const Index inside = net.machine(net.world.add_router({row.kind}));
    const Index a = net.machine(), b = net.machine(), c = net.machine();
    CHECK(net.seen(a, net.world.public_endpoint(inside), inside).has_value() == row.admits_stranger);
    const Endpoint mapped = net.mapping(inside, a);
    CHECK((mapped != net.world.endpoint(inside)) == row.translates);
    CHECK(mapped.address == net.world.public_endpoint(inside).address);
    CHECK(net.seen(a, mapped, inside) == net.world.endpoint(a));
    CHECK(net.seen(b, mapped, inside).has_value() == row.admits_stranger);
    CHECK((net.mapping(inside, b) == mapped) == row.keeps_mapping);
    CHECK(net.seen(b, mapped, inside).has_value() == row.keeps_mapping);
    Endpoint other_port = net.world.endpoint(c);
    ++other_port.port;
    net.send(inside, other_port);
    CHECK(net.seen(c, net.world.sent_from(), inside).has_value() == row.admits_other_port);
  }
}

TEST_CASE("a mapping expires without outbound datagrams, and inbound ones do not refresh it") {
  for (const NatKind kind : kKinds) {
    CAPTURE(static_cast<int>(kind));
    Internet net;
    const Index inside = net.machine(net.world.add_router({kind, 10s})), peer = net.machine();
    const Endpoint mapped = net.mapping(inside, peer);
    net.world.run_for(9s);
    CHECK(net.mapping(inside, peer) == mapped);
    net.world.run_for(9s);
    CHECK(net.seen(peer, mapped, inside));
    net.world.run_for(1s);
    CHECK(net.seen(peer, mapped, inside).has_value() == (kind == NatKind::one_to_one));
    CHECK(net.seen(peer, net.mapping(inside, peer), inside));
  }
}

TEST_CASE("machines behind one router share a bound port, and reach each other only at their own addresses") {
  for (const NatKind kind : kKinds) {
    CAPTURE(static_cast<int>(kind));
    Internet net;
    const auto home = net.world.add_router({kind});
    const Index a = net.machine(home), b = net.machine(home), peer = net.machine();
    CHECK(net.world.endpoint(a).port == net.world.endpoint(b).port);
    const Endpoint mapped_a = net.mapping(a, peer), mapped_b = net.mapping(b, peer);
    CHECK(mapped_a != mapped_b);
    CHECK(net.seen(peer, mapped_a, a));
    CHECK(net.seen(peer, mapped_b, b));
    CHECK(net.seen(a, net.world.endpoint(b), b) == net.world.endpoint(a));
    CHECK(net.dial(a, net.world.endpoint(b), b).source == net.world.endpoint(a));
    if (kind == NatKind::firewall) continue;
    net.send(b, mapped_a);
    CHECK_FALSE(net.seen(a, mapped_b, b));
    CHECK(net.is_silent(a, mapped_b, b));
    CHECK_FALSE(net.seen(peer, net.world.endpoint(a), a));
    CHECK(net.is_silent(peer, net.world.endpoint(a), a));
  }
}

TEST_CASE("a private address means the machine in the sender's own network") {
  Internet net;
  const auto home = net.world.add_router({}), other = net.world.add_router({});
  const Index a = net.machine(home), b = net.machine(home);
  net.machine(other);
  const Index twin = net.machine(other);
  REQUIRE(net.world.endpoint(b) == net.world.endpoint(twin));
  CHECK(net.seen(a, net.world.endpoint(twin), b));
  CHECK_FALSE(net.seen(a, net.world.endpoint(twin), twin));
}

TEST_CASE("datagrams that cross punch a hole, unless a router maps each destination anew") {
  for (const NatKind kind : {NatKind::port_filtered, NatKind::symmetric}) {
    Internet net;
    const Index a = net.machine(net.world.add_router({})), b = net.machine(net.world.add_router({kind}));
    const Index peer = net.machine();
    const Endpoint mapped_a = net.mapping(a, peer), mapped_b = net.mapping(b, peer);
    int arrived = 0;
    net.world.set_delivery([&](Index, Index, Bytes) { ++arrived; });
    net.send(a, mapped_b);
    net.send(b, mapped_a);
    net.world.run_for(10ms);
    CHECK(arrived == (kind == NatKind::symmetric ? 0 : 2));
  }
}

TEST_CASE("only a one-to-one router admits TCP, and an outbound stream shows the public address") {
  for (const NatKind kind : kKinds) {
    CAPTURE(static_cast<int>(kind));
    Internet net;
    const Index inside = net.machine(net.world.add_router({kind})), peer = net.machine();
    const auto outbound = net.dial(inside, net.world.endpoint(peer), peer);
    CHECK(outbound.source.value_or(Endpoint{}).address == net.world.public_endpoint(inside).address);
    CHECK(net.is_silent(peer, net.mapping(inside, peer), inside) == (kind != NatKind::one_to_one));
  }
}

TEST_CASE("a router's new address ends its mappings") {
  for (const NatKind kind : kKinds) {
    CAPTURE(static_cast<int>(kind));
    Internet net;
    const auto home = net.world.add_router({kind});
    const Index inside = net.machine(home), peer = net.machine();
    const Endpoint own = net.world.endpoint(inside), before = net.mapping(inside, peer);
    net.world.renumber(home);
    CHECK((net.world.endpoint(inside) != own) == (kind == NatKind::firewall));
    CHECK(claimed(net.world, inside) == std::vector{net.world.endpoint(inside)});
    const Endpoint after = net.mapping(inside, peer);
    CHECK(after.address != before.address);
    CHECK(net.seen(peer, after, inside));
    CHECK_FALSE(net.seen(peer, before, inside));
    CHECK(net.is_silent(peer, before, inside));
  }
}

TEST_CASE("a stream falls silent when its address is lost") {
  for (const bool renumbers : {false, true}) {
    Internet net;
    const auto home = net.world.add_router({NatKind::one_to_one});
    const Index inside = net.machine(home);
    bool is_connected = false, is_closed = false;
    const StreamId stream = net.world.open_stream(inside, Endpoint::v4(203, 0, 113, 1, 1), [&](const StreamEvent& e) {
      is_connected = is_connected || e.kind == StreamEvent::Kind::connected;
      is_closed = is_closed || e.kind == StreamEvent::Kind::closed;
    });
    REQUIRE(net.world.run_until([&] { return is_connected; }, 1s));
    if (renumbers) net.world.renumber(home);
    net.world.feed_stream(stream, ByteVector(1'000, std::byte{0xff}));
    net.world.run_for(30s);
    CHECK(is_closed == !renumbers);  // the core closes a stream that speaks nonsense
  }
}

TEST_CASE("a roaming machine loses its old address, and its core is told unless it is stopped") {
  Internet net;
  const Index node = net.machine(), peer = net.machine();
  const Endpoint first = net.world.endpoint(node);
  net.world.set_delivery([](Index, Index, Bytes) { FAIL("a datagram followed the machine"); });
  net.send(peer, first);
  net.world.roam(node);
  net.world.run_for(10ms);
  CHECK(net.world.endpoint(node) != first);
  CHECK(claimed(net.world, node) == std::vector{net.world.endpoint(node)});
  CHECK(net.seen(peer, net.world.endpoint(node), node));
  CHECK_FALSE(net.seen(peer, first, node));

  const Endpoint second = net.world.endpoint(node);
  net.world.set_pause(node, true);
  net.world.roam(node, net.world.add_router({}));
  CHECK(claimed(net.world, node) == std::vector{second});
  net.world.set_pause(node, false);
  CHECK(claimed(net.world, node) == std::vector{Endpoint::v4(192, 168, 1, 2, first.port)});
  CHECK(net.seen(peer, net.mapping(node, peer), node));
}

TEST_CASE("closed ports and a small MTU hold in both directions, and outlast healing") {
  Internet net;
  const Index node = net.machine(), peer = net.machine();
  const auto passing = [&](std::size_t size) {
    return int{net.seen(node, net.world.endpoint(peer), peer, size).has_value()} +
           int{net.seen(peer, net.world.endpoint(node), node, size).has_value()};
  };
  net.world.set_ports(node, {.is_udp_blocked = true});
  net.world.network().mend_all();
  CHECK(passing(100) == 0);
  CHECK(net.dial(peer, net.world.endpoint(node), node).source);
  net.world.set_ports(node, {.is_tcp_closed = true, .datagram_max = 548});
  CHECK(passing(548) == 2);
  CHECK(passing(549) == 0);
  CHECK(net.is_silent(peer, net.world.endpoint(node), node));
  CHECK(net.dial(node, net.world.endpoint(peer), peer).source);
}
