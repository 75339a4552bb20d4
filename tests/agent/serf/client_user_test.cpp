// Who is at the other end of a loopback connection, and who may use Serf's RPC without a key.
#include "agent/serf/client_user.h"

#include "agent/serf/access.h"

#include <doctest/doctest.h>
#include <unistd.h>

using namespace quorumor;

TEST_CASE("a client's user is known only while the client holds its socket") {
  using Tcp = boost::asio::ip::tcp;
  using boost::asio::ip::make_address;
  // Java's clients reach an IPv4 port from an IPv6 socket.
  for (const auto& row : {std::pair{"127.0.0.1", "127.0.0.1"}, {"127.0.0.2", "::ffff:127.0.0.2"}, {"::1", "::1"}}) {
    const std::string dialled = row.second;
    CAPTURE(dialled);
    boost::asio::io_context loop;
    boost::system::error_code error;
    Tcp::acceptor acceptor(loop);
    Tcp::socket client(loop);
    const Tcp::endpoint at(make_address(row.first), 0);
    acceptor.open(at.protocol(), error);
    if (!error) acceptor.bind(at, error);
    if (!error) acceptor.listen(1, error);
    if (!error) client.connect({make_address(dialled), acceptor.local_endpoint().port()}, error);
    if (error && make_address(dialled).is_v6()) continue;  // this machine has no IPv6
    REQUIRE_FALSE(error);
    const Tcp::socket accepted = acceptor.accept();
    CHECK(serf::find_client_user(accepted) == ::geteuid());
    client.shutdown(Tcp::socket::shutdown_send);
    CHECK(serf::find_client_user(accepted) == ::geteuid());
    client.close();
    CHECK_FALSE(serf::find_client_user(accepted).has_value());
  }
}

TEST_CASE("without a key, only the agent's user and root are served") {
  CHECK(serf::user_problem(0).empty());
  CHECK(serf::user_problem(::geteuid()).empty());
  CHECK_FALSE(serf::user_problem(::geteuid() + 1).empty());
  CHECK_FALSE(serf::user_problem(std::nullopt).empty());
}
