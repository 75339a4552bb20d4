#include "cli/dashboard/server.h"

#include "base/names.h"
#include "cli/dashboard/agent_link.h"
#include "cli/dashboard/gate.h"
#include "node/api/address.h"
#include "node/api/admin_socket.h"
#include "node/io/asio_endpoint.h"
#include "node/io/blocked_signals.h"
#include "node/io/close_on_exec.h"
#include "node/io/store/host_port.h"
#include "node/io/tcp_listener.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/status.hpp>

#include <algorithm>
#include <array>
#include <thread>

namespace quorumor::dashboard {
namespace {

using Tcp = boost::asio::ip::tcp;
using SocketError = boost::system::error_code;

constexpr std::size_t kConnectionsMax = 64;
constexpr std::size_t kDrainMax = 64 * 1024;  // bytes
constexpr std::chrono::seconds kRequestTime{5}, kAnswerTime{30}, kDrainTime{1};
constexpr std::chrono::milliseconds kAcceptRetry{100};

// Trusted Types make the browser refuse innerHTML and similar sinks, so members' text cannot become markup.
constexpr std::string_view kCommonHeaders =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Referrer-Policy: no-referrer\r\n"
    "Cache-Control: no-store\r\n"
    "Connection: close\r\n";

std::string response_head(unsigned status, std::string_view type, std::size_t length) {
  namespace http = boost::beast::http;
  std::string out = "HTTP/1.1 " + std::to_string(status) + " ";
  out.append(std::string_view(http::obsolete_reason(http::int_to_status(status))));
  out.append("\r\nContent-Type: ").append(type).append("\r\nContent-Length: " + std::to_string(length) + "\r\n");
  if (status == 401) out += "WWW-Authenticate: Bearer\r\n";
  if (status == 405) out += "Allow: GET, HEAD\r\n";
  return out.append(kCommonHeaders).append("\r\n");
}

struct Binding {
  Endpoint address{};
  Gate gate{};
};

Fallible<Binding> binding_of(const ServerSettings& settings) {
  std::string given = settings.listen.empty() ? "127.0.0.1" : settings.listen;
  if (given.starts_with(':') && !given.starts_with("::")) given.insert(0, "0.0.0.0");
  BOOST_OUTCOME_TRY(const std::string complete, complete_address(given, "--listen", PortZero::allowed, kPortDefault));
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(complete, "--listen"));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  // A name with both kinds of address, such as localhost, means IPv4 to most clients.
  const auto v4 = std::find_if(found.begin(), found.end(), [](auto& e) { return e.family == Endpoint::Family::v4; });
  Binding out{.address = v4 == found.end() ? found.front() : *v4};
  out.gate.is_loopback = out.address.is_loopback();
  out.gate.hosts.push_back(member_name_from(name.host));
  for (const std::string& host : settings.hosts) {
    out.gate.hosts.push_back(member_name_from(host));
    if (!is_valid_member_name(out.gate.hosts.back())) {
      return misuse("--allow-host: not a host name; give it without scheme and port, such as ops.example.com");
    }
  }
  if (!settings.token.empty()) out.gate.token = token_digest(settings.token);
  if (out.gate.token || (out.gate.is_loopback && settings.hosts.empty())) return out;
  return misuse((out.gate.is_loopback ? "--allow-host" : "--listen " + complete) +
                " opens the dashboard to other machines, so it needs a token; run `(umask 077; openssl rand -hex 16 > "
                "token)` and add --token-file token");
}

}  // namespace

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Tcp::socket socket, const Gate& gate, AgentLink& agent)
      : socket_(std::move(socket)), deadline_(socket_.get_executor()), gate_(gate), agent_(agent) {}

  void begin() {
    close_after(kRequestTime);
    boost::asio::async_read_until(socket_, boost::asio::dynamic_buffer(received_, kRequestMax), "\r\n\r\n",
                                  [self = shared_from_this()](SocketError error, std::size_t size) {
                                    self->on_request(error, size);
                                  });
  }
  void close() {
    SocketError ignored;
    socket_.close(ignored);
    deadline_.cancel();
  }
  bool is_closed() const { return !socket_.is_open(); }

 private:
  void close_after(std::chrono::seconds time) {
    deadline_.expires_after(time);
    deadline_.async_wait([self = shared_from_this()](SocketError error) {
      if (!error) self->close();
    });
  }

  void on_request(SocketError error, std::size_t size) {
    close_after(kAnswerTime);
    if (error == boost::asio::error::not_found) {
      return send_json(error_answer(431, "the request is larger than 16 KiB; clear this host's cookies"));
    }
    if (error) return close();
    const Decision decision = decide(gate_, std::string_view(received_).substr(0, size));
    has_body_ = decision.has_body;
    std::visit([this](const auto& action) { serve(action); }, decision.action);
  }

  void serve(const Refused& refused) { send_json(error_answer(refused.status, refused.message)); }
  void serve(const Asset& asset) { send(200, asset.type, asset.content); }
  void serve(const ListEvents& /*request*/) { send_json(agent_.events()); }
  void serve(const AskAgent& request) {
    agent_.get(request.target, [self = shared_from_this()](const JsonAnswer& answer) { self->send_json(answer); });
  }

  void send_json(const JsonAnswer& answer) {
    json_ = answer.body;
    send(answer.status, "application/json", *json_);
  }

  // Requires: `body` lives as long as this connection.
  void send(unsigned status, std::string_view type, std::string_view body) {
    head_ = response_head(status, type, body.size());
    const std::array<boost::asio::const_buffer, 2> parts{boost::asio::buffer(head_),
                                                         boost::asio::const_buffer(body.data(),
                                                                                   has_body_ ? body.size() : 0)};
    boost::asio::async_write(socket_, parts, [self = shared_from_this()](SocketError error, std::size_t) {
      error ? self->close() : self->drain();
    });
  }

  // Closing with unread input would reset the connection, and the client might lose the answer.
  void drain() {
    SocketError ignored;
    socket_.shutdown(Tcp::socket::shutdown_send, ignored);
    json_.reset();
    close_after(kDrainTime);
    boost::asio::async_read(socket_, boost::asio::dynamic_buffer(received_, kDrainMax),
                            [self = shared_from_this()](SocketError, std::size_t) { self->close(); });
  }

  Tcp::socket socket_;
  boost::asio::steady_timer deadline_;
  const Gate& gate_;
  AgentLink& agent_;
  std::string received_, head_;
  std::shared_ptr<const std::string> json_;
  bool has_body_ = true;
};

struct Server::Impl {
  struct Client {
    boost::asio::ip::address from;
    std::shared_ptr<Connection> connection;
  };

  void accept() {
    acceptor.async_accept(peer, [this](SocketError error, Tcp::socket socket) {
      if (!error) {
        admit(std::move(socket));
        return accept();
      }
      retry.expires_after(kAcceptRetry);  // out of descriptors, most likely
      retry.async_wait([this](SocketError) { accept(); });
    });
  }

  void admit(Tcp::socket socket) {
    close_on_exec(socket);
    std::erase_if(clients, [](const Client& client) { return client.connection->is_closed(); });
    if (clients.size() >= kConnectionsMax) make_room();
    clients.push_back({peer.address(), std::make_shared<Connection>(std::move(socket), gate, agent)});
    clients.back().connection->begin();
  }

  void make_room() {
    std::map<boost::asio::ip::address, std::size_t> held;
    for (const Client& client : clients) ++held[client.from];
    const auto holds_fewer = [&held](const Client& a, const Client& b) { return held[a.from] < held[b.from]; };
    const auto oldest = std::max_element(clients.begin(), clients.end(), holds_fewer);
    oldest->connection->close();
    clients.erase(oldest);
  }

  boost::asio::io_context loop{1};
  Gate gate;
  AgentLink agent{loop};
  Tcp::acceptor acceptor{loop};
  Tcp::endpoint peer;  // of the connection being accepted
  boost::asio::steady_timer retry{loop};
  std::vector<Client> clients;  // oldest first
  std::string url;
  std::thread thread;
};

Server::Server() : impl_(std::make_unique<Impl>()) {}

Server::~Server() {
  impl_->loop.stop();
  if (impl_->thread.joinable()) impl_->thread.join();
}

Fallible<std::unique_ptr<Server>> Server::start(const ServerSettings& settings,
                                                const std::filesystem::path& node_directory) {
  BOOST_OUTCOME_TRY(Binding binding, binding_of(settings));
  std::unique_ptr<Server> server(new Server);
  Impl& impl = *server->impl_;
  SocketError error = listen_on_tcp(impl.acceptor, to_asio<Tcp>(binding.address));
  if (error && settings.listen.empty()) {
    binding.address.port = 0;
    error = listen_on_tcp(impl.acceptor, to_asio<Tcp>(binding.address));
  }
  if (error) {
    return fail("cannot listen on " + binding.address.to_string() + ": " + error.message() +
                "; give --listen a free port at an address of this machine");
  }
  impl.gate = std::move(binding.gate);
  impl.url = "http://" + from_asio(impl.acceptor.local_endpoint(error)).to_string() + "/";
  BOOST_OUTCOME_TRYV(server->show(node_directory));
  impl.accept();
  const BlockedSignals blocked;
  impl.thread = std::thread([&impl] { impl.loop.run(); });
  return server;
}

const std::string& Server::url() const noexcept { return impl_->url; }

Fallible<void> Server::show(const std::filesystem::path& node_directory) {
  BOOST_OUTCOME_TRY(const auto socket, admin_socket_path(node_directory));
  boost::asio::post(impl_->loop, [&agent = impl_->agent, path = socket.string()] { agent.use_socket(path); });
  return success();
}

}  // namespace quorumor::dashboard
