#include "node/api/http_port.h"

#include "node/api/address.h"
#include "node/api/admin_session.h"
#include "node/io/asio_endpoint.h"
#include "node/io/close_on_exec.h"
#include "node/io/store/host_port.h"
#include "node/io/tcp_listener.h"

#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

using HttpTcp = boost::asio::ip::tcp;

constexpr AdminLimits kHttpLimits{.body = 1024,
                                  .raw_body = 1024,
                                  .idle = std::chrono::seconds{5},
                                  .keeps_alive = false};
constexpr std::chrono::milliseconds kHttpAcceptRetry{100};
constexpr std::chrono::milliseconds kAnswerReuse{100};
constexpr std::string_view kAnyHost = "0.0.0.0";

Fallible<void> listen_for_http(HttpTcp::acceptor& acceptor, const std::string& address) {
  const bool is_any = address.starts_with(':');
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(is_any ? std::string(kAnyHost) + address : address, "--http"));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  if (is_any && !listen_on_tcp(acceptor, {HttpTcp::v6(), name.port})) return success();  // IPv4 too
  // A name with both kinds of address, such as localhost, means IPv4 to most clients.
  const auto v4 = std::find_if(found.begin(), found.end(), [](auto& e) { return e.family == Endpoint::Family::v4; });
  const auto error = listen_on_tcp(acceptor, to_asio<HttpTcp>(v4 == found.end() ? found.front() : *v4));
  if (!error) return success();
  return fail("--http '" + address + "': cannot listen: " + error.message() +
              "; give a free port at an address of this machine");
}

// Only 200 and 503 are kept. They come from the table's probes alone, so clients cannot make the map grow.
AdminHandler reusing_answers(AdminHandler handler) {
  using Steady = std::chrono::steady_clock;
  std::map<std::string, std::pair<Steady::time_point, AdminAnswer>> empty;
  return [ask = std::move(handler), kept = std::move(empty)](const AdminRequest& request) mutable {
    const std::string key = std::string(request.method) + " " + std::string(request.target);
    const auto found = kept.find(key);
    if (found != kept.end() && Steady::now() < found->second.first) return found->second.second;
    AdminAnswer out = ask({request.method, request.target, request.body, {}, Entrance::http_port});
    if (out.status == 200 || out.status == 503) kept[key] = {Steady::now() + kAnswerReuse, out};
    return out;
  };
}

}  // namespace

Fallible<std::string> complete_http_address(const std::string& text, const std::string& what) {
  const bool is_any = text.size() > 1 && text[0] == ':' && text.find_first_not_of("0123456789", 1) == std::string::npos;
  const std::string full = is_any ? std::string(kAnyHost) + text : text;
  BOOST_OUTCOME_TRY(const std::string out, complete_address(full, what, PortZero::allowed, kHttpPortDefault));
  return is_any ? out.substr(kAnyHost.size()) : out;
}

struct HttpPort::Impl : std::enable_shared_from_this<HttpPort::Impl> {
  struct Client {
    boost::asio::ip::address from;
    std::shared_ptr<AdminSession> session;
  };

  Impl(boost::asio::io_context& loop, AdminHandler handler)
      : acceptor(loop),
        timer(loop),
        shared(std::make_shared<AdminShared>(AdminShared{std::move(handler), kHttpLimits, {}, 0, {}})) {}

  void accept() {
    acceptor.async_accept(peer, [self = shared_from_this()](boost::system::error_code error, HttpTcp::socket socket) {
      if (!self->acceptor.is_open()) return;
      if (!error) {
        self->begin_session(std::move(socket));
        return self->accept();
      }
      self->timer.expires_after(kHttpAcceptRetry);  // out of descriptors, most likely
      self->timer.async_wait([self](boost::system::error_code stopped) {
        if (!stopped && self->acceptor.is_open()) self->accept();
      });
    });
  }

  void begin_session(HttpTcp::socket socket) {
    close_on_exec(socket);
    std::erase_if(clients, [](const Client& client) { return client.session->is_closed(); });
    if (clients.size() >= kHttpConnectionsMax) make_room();
    clients.push_back({peer.address(), std::make_shared<AdminSession>(std::move(socket), shared, false)});
    clients.back().session->begin();
  }

  void make_room() {
    std::map<boost::asio::ip::address, std::size_t> held;
    for (const Client& client : clients) ++held[client.from];
    const auto holds_fewer = [&held](const Client& a, const Client& b) { return held[a.from] < held[b.from]; };
    const auto oldest = std::max_element(clients.begin(), clients.end(), holds_fewer);
    oldest->session->close();
    clients.erase(oldest);
  }

  HttpTcp::acceptor acceptor;
  HttpTcp::endpoint peer;  // of the connection being accepted
  boost::asio::steady_timer timer;
  std::shared_ptr<AdminShared> shared;
  std::vector<Client> clients;  // oldest first
};

HttpPort::HttpPort(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

HttpPort::~HttpPort() {
  boost::system::error_code ignored;
  impl_->acceptor.close(ignored);
  try {
    for (const Impl::Client& client : impl_->clients) client.session->close();
  } catch (...) {  // a timer that cannot be cancelled ends with its loop
  }
}

Fallible<std::unique_ptr<HttpPort>> HttpPort::open(boost::asio::io_context& loop, const std::string& address,
                                                   AdminHandler handler) {
  auto impl = std::make_shared<Impl>(loop, reusing_answers(std::move(handler)));
  BOOST_OUTCOME_TRYV(listen_for_http(impl->acceptor, address));
  impl->accept();
  return std::unique_ptr<HttpPort>(new HttpPort(std::move(impl)));
}

std::string HttpPort::address() const {
  boost::system::error_code ignored;
  return from_asio(impl_->acceptor.local_endpoint(ignored)).to_string();
}

}  // namespace quorumor
