#include "agent/wrong_pool.h"

#include <algorithm>

namespace quorumor {
namespace {

bool has_member_at(const Runtime& runtime, const Endpoint& address) {
  const auto has = [&address](const std::vector<Endpoint>& all) {
    return std::find(all.begin(), all.end(), address) != all.end();
  };
  bool found = has(runtime.listening());
  runtime.core().for_each_member([&](const MemberView& m) { found = found || (m.endpoints && has(*m.endpoints)); });
  return found;
}

}  // namespace

std::string wrong_pool_line(const Event& event, const PoolNode& joining,
                            const std::vector<std::unique_ptr<PoolNode>>& all) {
  const bool is_refusal = event.kind == Event::Kind::join_refused || event.kind == Event::Kind::seed_refused;
  if (!is_refusal || event.refusal != Refusal::could_not_open) return {};
  const std::string opening = "wrong pool: " + event.endpoint.to_string();
  for (const auto& other : all) {
    if (other.get() == &joining || !other->has_started() || !has_member_at(other->runtime(), event.endpoint)) continue;
    return opening + " belongs to the pool '" + other->name() + "', not to '" + joining.name() +
           "'; join through it with --pool " + other->name() + ", or move it to that pool's `join`";
  }
  return opening + " is not a member of the cluster '" + joining.runtime().label() +
         "': it is in another pool, or not a quorumor node; each pool has its own port, so check the port";
}

}  // namespace quorumor
