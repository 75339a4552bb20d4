#include "node/api/http_port.h"

#include <doctest/doctest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

namespace quorumor {
namespace {

// The port on loopback, in front of the real table of routes. A probe's body is its path.
struct ProbedPort {
  ProbedPort() {
    auto opened = HttpPort::open(loop, "127.0.0.1:0", [this](const AdminRequest& request) { return answer(request); });
    REQUIRE(opened);
    port = std::move(opened).value();
  }

  AdminAnswer answer(const AdminRequest& request) {
    if (is_waiting) return {.status = 503, .raw = waiting};
    if (const auto parsed = parse_admin_request(request); !parsed) return parsed.error();
    return {200, std::string(request.target)};
  }

  // Returns all bytes that the server sends before it closes the connection.
  std::string ask(const std::string& method_and_target, const std::string& fields = "") {
    const std::string address = port->address();
    const auto number = static_cast<std::uint16_t>(std::stoul(address.substr(address.rfind(':') + 1)));
    boost::asio::ip::tcp::socket client(loop);
    client.connect({boost::asio::ip::address_v4::loopback(), number});
    const std::string request = method_and_target + " HTTP/1.1\r\n" + fields + "\r\n";
    REQUIRE(client.send(boost::asio::buffer(request)) == request.size());
    client.non_blocking(true);
    std::string out;
    std::array<char, 1024> piece{};
    boost::system::error_code error;
    while (!error || error == boost::asio::error::would_block) {
      loop.run_one_for(std::chrono::milliseconds{2});
      out.append(piece.data(), client.read_some(boost::asio::buffer(piece), error));
    }
    return out;
  }

  boost::asio::io_context loop;
  bool is_waiting = false;
  Payload waiting = make_payload(std::string("waiting for admission\n"));
  std::unique_ptr<HttpPort> port;
};

TEST_CASE("the HTTP port answers HEAD like GET, without the body") {
  ProbedPort probed;
  for (const std::string path : {"/metrics", "/healthz", "/readyz", "/v1/status"}) {
    const std::string head = probed.ask("HEAD " + path), full = probed.ask("GET " + path);
    CHECK(head.starts_with(path == "/v1/status" ? "HTTP/1.1 404 " : "HTTP/1.1 200 "));
    CHECK(head == full.substr(0, full.find("\r\n\r\n") + 4));
    CHECK(head.size() < full.size());
  }
  CHECK(probed.ask("POST /healthz").find("\r\nAllow: GET, HEAD\r\n") != std::string::npos);
}

TEST_CASE("the HTTP port ignores a query") {
  ProbedPort probed;
  for (const std::string path : {"/metrics", "/healthz", "/readyz"}) {
    CHECK(probed.ask("GET " + path + "?verbose=1&x").ends_with("\r\n\r\n" + path + "\n"));
  }
  CHECK(probed.ask("GET /v1/status?/healthz").starts_with("HTTP/1.1 404 "));
}

TEST_CASE("the HTTP port keeps no answer for a path that is not a probe") {
  ProbedPort probed;
  probed.is_waiting = true;
  for (const char* request : {"GET /a", "GET /b", "PUT /healthz"}) {
    CHECK(probed.ask(request).starts_with("HTTP/1.1 503 "));
  }
  CHECK(probed.waiting.use_count() == 1);
}

TEST_CASE("the header limit covers the request line and the fields together") {
  ProbedPort probed;
  const std::string line = "GET /healthz?" + std::string(300, 'q');
  CHECK(probed.ask(line, "X: " + std::string(7700, 'x') + "\r\n").starts_with("HTTP/1.1 200 "));
  CHECK(probed.ask(line, "X: " + std::string(8000, 'x') + "\r\n").starts_with("HTTP/1.1 400 "));
}

}  // namespace
}  // namespace quorumor
