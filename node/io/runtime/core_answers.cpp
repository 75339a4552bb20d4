#include "node/io/runtime/core_answers.h"

namespace quorumor {

Failure explain(BroadcastError error, std::size_t payload) {
  std::string text = to_string(error);
  if (error == BroadcastError::too_large) text += "; this one has " + std::to_string(payload);
  const bool usage =
      error == BroadcastError::bad_name || error == BroadcastError::too_large || error == BroadcastError::bad_ttl;
  return {std::move(text), usage};
}

Failure not_our_bundle(const std::filesystem::path& directory) {
  return fail("the credential in " + directory.string() + " is gone or of another cluster; install the right one");
}

std::vector<Endpoint> member_addresses(const NodeCore& core) {
  std::vector<Endpoint> out;
  core.for_each_member([&out](const MemberView& member) {
    if (member.self || member.endpoints == nullptr) return;
    if (member.state == MemberState::evicted || member.state == MemberState::left) return;
    out.insert(out.end(), member.endpoints->begin(), member.endpoints->end());
  });
  return out;
}

}  // namespace quorumor
