// An HTTP request to the dashboard, on loopback and on another address. Whatever it holds, only the listed routes
// reach the agent, and none does without the token.
#include "base/names.h"
#include "cli/dashboard/gate.h"
#include "node/api/http_server.h"
#include "target.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/local/stream_protocol.hpp>

#include <set>
#include <utility>

using namespace quorumor;

namespace {

bool names_member(std::string_view target, std::string_view route) {
  return target.starts_with(route) && is_valid_member_name(target.substr(route.size()));
}

bool is_listed(std::string_view target) {
  const std::set<std::string_view> plain{"/v1/status", "/v1/members", "/v1/keys",
                                         "/v1/peers",  "/v1/sites",   "/v1/lease"};
  return plain.contains(target) || names_member(target, "/v1/why?name=");
}

void check_decisions(std::string_view head, const ServedRequest& request) {
  constexpr std::string_view kToken = "0123456789abcdef";
  const Digest token = dashboard::token_digest(kToken);
  for (const dashboard::Gate& gate :
       {dashboard::Gate{true, {}, token}, dashboard::Gate{false, {"ops.example.com"}, token}}) {
    const auto action = dashboard::decide(gate, request);
    if (std::holds_alternative<dashboard::Refused>(action)) continue;
    QUORUMOR_ASSERT(head.starts_with("GET ") || head.starts_with("HEAD "));
    if (std::holds_alternative<dashboard::Asset>(action)) continue;
    QUORUMOR_ASSERT(head.find(kToken) != std::string_view::npos);
    if (const auto* const ask = std::get_if<dashboard::AskAgent>(&action)) QUORUMOR_ASSERT(is_listed(ask->target));
    if (const auto* const ask = std::get_if<dashboard::AskAgentForState>(&action)) {
      QUORUMOR_ASSERT(names_member(ask->target, "/v1/state?member="));
    }
  }
}

}  // namespace

FUZZ_TARGET(dashboard) {
  boost::asio::io_context loop;
  HttpServer server(loop, dashboard::http_options(), [input](const ServedRequest& request) {
    check_decisions(as_text(input), request);
    return AdminAnswer{};
  });
  boost::asio::local::stream_protocol::socket client(loop), accepted(loop);
  boost::asio::local::connect_pair(client, accepted);
  server.serve(std::move(accepted));
  boost::system::error_code ignored;
  client.non_blocking(true);
  client.write_some(boost::asio::buffer(input.data(), input.size()), ignored);
  client.shutdown(boost::asio::socket_base::shutdown_send, ignored);
  loop.poll();
}
