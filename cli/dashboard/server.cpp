#include "cli/dashboard/server.h"

#include "base/names.h"
#include "cli/dashboard/agent_link.h"
#include "cli/dashboard/gate.h"
#include "node/api/address.h"
#include "node/api/admin_socket.h"
#include "node/api/http_server.h"
#include "node/io/asio_endpoint.h"
#include "node/io/start_thread.h"
#include "node/io/store/host_port.h"
#include "node/io/tcp_listener.h"
#include "pki/files/system_rng.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <thread>

namespace quorumor::dashboard {
namespace {

using Tcp = boost::asio::ip::tcp;
using SocketError = boost::system::error_code;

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
  return out;
}

std::string random_token() {
  ByteArray<16> bytes{};
  SystemRng().fill(bytes);
  return to_hex(bytes);
}

AdminAnswer to_http(const JsonAnswer& json) {
  return {.status = json.status, .allow = json.status == 405 ? "GET, HEAD" : "", .raw = json.body};
}

}  // namespace

struct Server::Impl {
  AdminAnswer answer(const ServedRequest& request) {
    const Decision decision = decide(gate, request);
    if (const auto* const refused = std::get_if<Refused>(&decision)) {
      return to_http(error_answer(refused->status, refused->message));
    }
    if (const auto* const asset = std::get_if<Asset>(&decision)) {
      return {.content_type = asset->type, .raw = make_payload(std::string(asset->content))};
    }
    if (std::holds_alternative<ListEvents>(decision)) return to_http(agent.events());
    // The link may answer at once, and `later` must not be called before this function returns.
    const auto reply = [this, later = request.later](const JsonAnswer& json) {
      boost::asio::post(loop, [later, json] { later(to_http(json)); });
    };
    if (const auto* const state = std::get_if<AskAgentForState>(&decision)) {
      agent.get(state->target, [reply](const JsonAnswer& lines) { reply(summarize_state(lines)); });
    } else if (std::holds_alternative<RunCheck>(decision)) {
      agent.check(reply);
    } else {
      agent.get(std::get<AskAgent>(decision).target, reply);
    }
    return {.is_deferred = true};
  }

  boost::asio::io_context loop{1};
  Gate gate;
  AgentLink agent{loop};
  HttpServer http{loop, http_options(), [this](const ServedRequest& request) { return answer(request); }};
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
  Tcp::acceptor acceptor(impl.loop);
  SocketError error = listen_on_tcp(acceptor, to_asio<Tcp>(binding.address));
  if (error && settings.listen.empty()) {
    binding.address.port = 0;
    error = listen_on_tcp(acceptor, to_asio<Tcp>(binding.address));
  }
  if (error) {
    return fail("cannot listen on " + binding.address.to_string() + ": " + error.message() +
                "; give --listen a free port at an address of this machine");
  }
  impl.gate = std::move(binding.gate);
  const std::string token = settings.token.empty() ? random_token() : settings.token;
  impl.gate.token = token_digest(token);
  impl.url =
      "http://" + impl.http.accept_from(std::move(acceptor)) + (settings.token.empty() ? "/?token=" + token : "/");
  BOOST_OUTCOME_TRYV(server->show(node_directory));
  BOOST_OUTCOME_TRY(impl.thread, start_thread([&impl] { impl.loop.run(); }));
  return server;
}

const std::string& Server::url() const noexcept { return impl_->url; }

Fallible<void> Server::show(const std::filesystem::path& node_directory) {
  BOOST_OUTCOME_TRY(const auto socket, admin_socket_path(node_directory));
  boost::asio::post(impl_->loop, [&agent = impl_->agent, path = socket.string()] { agent.use_socket(path); });
  return success();
}

}  // namespace quorumor::dashboard
