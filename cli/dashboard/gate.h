// Decides what an HTTP request to the dashboard gets. The admin socket can do anything to a node, and any web page in
// the operator's browser can send requests to a loopback port. So:
//  * The Host header must name this server. A page that points its own DNS name here (DNS rebinding) reads nothing.
//  * Only GET and HEAD without a body are served, and only a fixed list of routes reaches the agent. The only part of a
//    request that is passed on is a member's name, which is validated first.
//  * All routes with data require the token, because other users of the machine can reach the port too. It travels in a
//    header, which other sites cannot set. The page's own files are public, so that the page can ask for the token.
#pragma once

#include "cli/dashboard/page/assets.h"
#include "crypto/primitives/hash.h"
#include "node/api/http_server.h"

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumor::dashboard {

struct Gate {
  bool is_loopback = true;           // if not, Host may be any numeric address
  std::vector<std::string> hosts{};  // lower-case names that Host may have, in addition to localhost
  Digest token{};                    // token_digest of the token
};

struct Refused {
  unsigned status = 0;
  std::string_view message{};
};
struct AskAgent {
  std::string target{};  // on the admin socket
};
struct AskAgentForState {
  std::string target{};  // on the admin socket
};
struct ListEvents {};
struct RunCheck {};

using Decision = std::variant<Refused, Asset, AskAgent, AskAgentForState, ListEvents, RunCheck>;

// Tokens are compared by their digests, so the time of a comparison reveals nothing about the token.
Digest token_digest(std::string_view token) noexcept;

// The limits and response headers of the dashboard's server.
HttpOptions http_options();

Decision decide(const Gate& gate, const ServedRequest& request);

}  // namespace quorumor::dashboard
