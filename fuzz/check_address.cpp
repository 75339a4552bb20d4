// The address of a TCP health check, and the URL of an HTTP check. An accepted URL cannot add a line or a word to the
// request.
#include "agent/health/check_address.h"
#include "target.h"

using namespace quorumor;

FUZZ_TARGET(check_address) {
  const std::string given(as_text(input));
  const auto tcp = parse_tcp_check(given);
  const auto http = parse_http_check(given);
  for (const auto* const parsed : {&tcp, &http}) {
    QUORUMOR_ASSERT(*parsed ? parsed->value().server.port != 0
                            : parsed->error().message.find('\n') == std::string::npos);
  }
  if (!http) return;
  const CheckAddress& address = http.value();
  QUORUMOR_ASSERT(address.path.starts_with('/'));
  QUORUMOR_ASSERT(std::ranges::all_of(address.host_header + address.path, [](char c) { return c > ' ' && c <= '~'; }));
  const auto again = parse_http_check("http://" + address.host_header + address.path);
  QUORUMOR_ASSERT(again && again.value().host_header == address.host_header && again.value().path == address.path);
}
