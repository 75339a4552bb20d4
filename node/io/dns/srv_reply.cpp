#include "node/io/dns/srv_reply.h"

#include <ares.h>

#include <algorithm>

namespace quorumor {

std::vector<HostPort> hosts_in_srv_reply(Bytes reply) {
  ares_srv_reply* list = nullptr;
  const auto* const data = reinterpret_cast<const unsigned char*>(reply.data());
  if (ares_parse_srv_reply(data, static_cast<int>(reply.size()), &list) != ARES_SUCCESS) return {};
  std::vector<std::pair<unsigned, HostPort>> found;
  for (const ares_srv_reply* at = list; at != nullptr; at = at->next) {
    if (at->port != 0) found.push_back({at->priority, {at->host, at->port}});
  }
  ares_free_data(list);
  std::stable_sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<HostPort> out;
  for (auto& [priority, host] : found) {
    if (out.size() < kServiceHostsMax) out.push_back(std::move(host));
  }
  return out;
}

}  // namespace quorumor
