// The head of an HTTP request to the dashboard, with and without a token. Whatever it holds, only the listed routes
// reach the agent, and none does without the token.
#include "base/names.h"
#include "cli/dashboard/gate.h"
#include "target.h"

#include <set>

using namespace quorumor;

namespace {

bool is_listed(std::string_view target) {
  constexpr std::string_view kWhy = "/v1/why?name=";
  const std::set<std::string_view> plain{"/v1/status", "/v1/members", "/v1/keys", "/v1/peers"};
  return plain.contains(target) || (target.starts_with(kWhy) && is_valid_member_name(target.substr(kWhy.size())));
}

}  // namespace

FUZZ_TARGET(dashboard) {
  constexpr std::string_view kToken = "0123456789abcdef";
  const std::string_view head = as_text(input);
  const dashboard::Gate guarded{false, {"ops.example.com"}, dashboard::token_digest(kToken)};
  for (const dashboard::Gate& gate : {dashboard::Gate{}, guarded}) {
    const auto action = dashboard::decide(gate, head).action;
    if (std::holds_alternative<dashboard::Refused>(action)) continue;
    QUORUMOR_ASSERT(head.starts_with("GET ") || head.starts_with("HEAD "));
    if (std::holds_alternative<dashboard::Asset>(action)) continue;
    QUORUMOR_ASSERT(!gate.token || head.find(kToken) != std::string_view::npos);
    if (const auto* const ask = std::get_if<dashboard::AskAgent>(&action)) QUORUMOR_ASSERT(is_listed(ask->target));
  }
}
