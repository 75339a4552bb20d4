// On loopback, the system prefers 127.0.0.1 as the source, whichever address a datagram goes to.
#include "node/io/udp/udp_sockets.h"

#include "helpers.h"

using namespace quorumor;

namespace {

// A node that listens at 127.0.0.2, 127.0.0.1 and 127.0.0.3 and echoes what it gets, and a peer.
struct ThreeAddresses {
  boost::asio::io_context loop{1};
  UdpSockets node;
  std::shared_ptr<UdpSocket> peer = open_at(9);
  std::optional<Endpoint> source;  // of the last datagram that the peer got

  explicit ThreeAddresses(bool is_advertised) {
    for (const int last : {2, 1, 3}) {
      node.add(open_at(last), is_advertised, [this](const Endpoint& from, Bytes got) { node.send(from, got); });
    }
    peer->start([this](const Endpoint& from, Bytes) { source = from; });
  }
  std::shared_ptr<UdpSocket> open_at(int last) {
    auto out = std::make_shared<UdpSocket>(loop);
    REQUIRE_FALSE(out->open(Endpoint::v4(127, 0, 0, static_cast<std::uint8_t>(last), 0)));
    return out;
  }
  const Endpoint& address(std::size_t i) const { return node.all()[i]->local(); }
  Endpoint next_source() {
    source.reset();
    REQUIRE(test::run_until(loop, [this] { return source.has_value(); }));
    return *source;
  }
};

}  // namespace

TEST_CASE("an answer leaves from the address that was asked, and other datagrams from the one that routes prefer") {
  ThreeAddresses lab(true);
  for (std::size_t i = 0; i < 3; ++i) {
    REQUIRE(lab.peer->send(lab.address(i), as_bytes("ping")));
    CHECK(lab.next_source() == lab.address(i));
    REQUIRE(lab.node.send(lab.peer->local(), as_bytes("news")));
    CHECK(lab.next_source() == lab.address(1));
  }
}

TEST_CASE("behind --advertise the first socket sends, and nothing goes to an IP version without a socket") {
  ThreeAddresses lab(false);
  REQUIRE(lab.node.send(lab.peer->local(), as_bytes("news")));
  CHECK(lab.next_source() == lab.address(0));
  CHECK_FALSE(lab.node.send(*Endpoint::parse("[::1]:9"), as_bytes("news")));
}

TEST_CASE("a wildcard socket answers from the address that was asked") {
  ThreeAddresses lab(false);
  const auto any = std::make_shared<UdpSocket>(lab.loop);
  REQUIRE_FALSE(any->open(Endpoint::v4(0, 0, 0, 0, 0)));
  lab.node.add(any, false, [&lab](const Endpoint& from, Bytes got) { lab.node.send(from, got); });
  const Endpoint asked = Endpoint::v4(127, 0, 0, 7, any->local().port);
  REQUIRE(lab.peer->send(asked, as_bytes("ping")));
  CHECK(lab.next_source() == asked);
}
