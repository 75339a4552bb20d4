#include "agent/serf/rpc_port.h"

#include "agent/serf/commands.h"
#include "node/io/asio_endpoint.h"
#include "node/io/listener.h"
#include "node/io/store/host_port.h"
#include "node/io/tcp_listener.h"

#include <algorithm>

namespace quorumor::serf {
namespace {

using Tcp = boost::asio::ip::tcp;
using ErrorCode = boost::system::error_code;

}  // namespace

struct RpcPort::Impl : std::enable_shared_from_this<RpcPort::Impl> {
  Impl(boost::asio::io_context& loop, const AuthKey& auth_key) : acceptor(loop), timer(loop), key(auth_key) {}

  void admit(Tcp::socket socket) {
    arm();
    forget_closed();
    if (clients.size() == kConnectionsMax) {
      const auto stranger = std::find_if(clients.begin(), clients.end(), [](auto& c) { return !c->is_admitted(); });
      if (stranger == clients.end()) {
        return warn("a Serf RPC client is refused, because " + std::to_string(kConnectionsMax) + " are connected");
      }
      (*stranger)->close();
      clients.erase(stranger);
    }
    const auto run = [this](Connection& from, const Request& request) {
      commands->run(from.shared_from_this(), request);
    };
    clients.push_back(std::make_shared<Connection>(std::move(socket), key, Connection::Hooks{run, warn}));
    clients.back()->begin();
  }

  void accept_if_ready() {
    if (!commands || !acceptor.is_open()) return;
    listener = Listener<Tcp>::start(std::move(acceptor), [this](Tcp::socket socket) { admit(std::move(socket)); });
  }

  void forget_closed() {
    std::erase_if(clients, [](const Client& client) { return client->is_closed(); });
  }

  void arm() {
    if (std::exchange(is_armed, true)) return;
    timer.expires_after(ClientStreams::kTick);
    timer.async_wait([self = shared_from_this()](ErrorCode /*error*/) {
      if (!self->listener) return;
      self->is_armed = false;
      self->forget_closed();
      self->commands->on_tick();
      if (!self->clients.empty()) self->arm();
    });
  }

  void close_sockets() {
    ErrorCode ignored;
    acceptor.close(ignored);
    listener.reset();
    for (const Client& client : clients) client->close();
    clients.clear();
    commands.reset();
  }

  Tcp::acceptor acceptor;  // until the listener takes it
  std::shared_ptr<Listener<Tcp>> listener{};
  std::string address{};
  boost::asio::steady_timer timer;
  AuthKey key;
  std::function<void(const std::string&)> warn{};
  std::optional<Commands> commands{};
  std::vector<Client> clients{};  // oldest first
  bool is_armed = false;
};

RpcPort::RpcPort(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
RpcPort::~RpcPort() { impl_->close_sockets(); }

Fallible<std::unique_ptr<RpcPort>> RpcPort::make(boost::asio::io_context& loop, const std::string& key_file) {
  AuthKey key;
  if (!key_file.empty()) {
    BOOST_OUTCOME_TRY(key, AuthKey::read(key_file));
  }
  return std::unique_ptr<RpcPort>(new RpcPort(std::make_shared<Impl>(loop, key)));
}

Fallible<void> RpcPort::listen(const std::string& host_port) {
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(host_port, "--serf-rpc"));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  // A name with both kinds of address, such as localhost, means IPv4 to most clients.
  const auto v4 = std::find_if(found.begin(), found.end(), [](auto& e) { return e.family == Endpoint::Family::v4; });
  const Endpoint at = v4 == found.end() ? found.front() : *v4;
  if (!at.is_loopback() && !impl_->key.is_required()) return misuse(missing_key_problem(host_port));
  Tcp::acceptor acceptor(impl_->acceptor.get_executor());
  if (const ErrorCode error = listen_on_tcp(acceptor, to_asio<Tcp>(at))) {
    return fail("--serf-rpc '" + host_port + "': cannot listen: " + error.message() +
                "; stop Serf if it has this port, or give a free port at an address of this machine");
  }
  ErrorCode ignored;
  impl_->address = from_asio(acceptor.local_endpoint(ignored)).to_string();
  impl_->acceptor = std::move(acceptor);
  impl_->accept_if_ready();
  return success();
}

bool RpcPort::is_serving() const noexcept { return impl_->listener != nullptr; }

std::string RpcPort::address() const { return impl_->address; }

void RpcPort::serve(const ServedNode& node) {
  impl_->warn = node.warn;
  impl_->commands.emplace(node);
  impl_->accept_if_ready();
}

bool RpcPort::wants(const Delivery& event) const { return impl_->commands && impl_->commands->streams().wants(event); }

void RpcPort::on_event(const Report& event) { impl_->commands->streams().on_event(event); }

void RpcPort::on_handler_answer(const Delivery& query, AnswerStatus status, Bytes payload) {
  impl_->commands->streams().on_handler_answer(query, status, payload);
}

void RpcPort::close() {
  impl_->commands->finish();
  impl_->close_sockets();
}

}  // namespace quorumor::serf
