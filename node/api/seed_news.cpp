#include "node/api/seed_news.h"
#include "services/joining/commands.h"

#include <algorithm>

namespace quorumor {
namespace {

// For a numeric address, the view of a name that resolves to it.
SeedResolver::View view_of(const std::string& address, const std::vector<SeedResolver::View>& names) {
  const auto named = std::find_if(names.begin(), names.end(), [&](const auto& n) { return n.name == address; });
  if (named != names.end()) return *named;
  SeedResolver::View out;
  if (const auto numeric = Endpoint::parse(address)) out.endpoints.push_back(*numeric);
  return out;
}

}  // namespace

MembersAt living_members(const NodeCore& core) {
  MembersAt out;
  const bool is_joined = core.stats().joined;  // else whoever has answered is in no cluster either
  core.for_each_member([&](const MemberView& m) {
    if (m.state != MemberState::alive || m.endpoints == nullptr || !(is_joined || m.self)) return;
    for (const Endpoint& endpoint : *m.endpoints) {
      if (m.self || endpoint == m.proven) out.emplace(endpoint, MemberAt{std::string(m.name), m.self});
    }
  });
  if (!is_joined) return out;
  for (const auto& [at, name] : core.read(ReadReachedSeeds{})) out.emplace(at, MemberAt{std::string(name)});
  return out;
}

bool SeedNews::is_news(const Event& event, WallTime at, const std::string& text) {
  Last now{event.kind, event.refusal, at, text};
  if (const auto found = last_.find(event.endpoint); found != last_.end()) {
    const Last before = std::exchange(found->second, std::move(now));
    return before.kind != event.kind || before.refusal != event.refusal;
  }
  if (last_.size() == kEndpointsMax) last_.erase(last_.begin());
  last_.emplace(event.endpoint, std::move(now));
  return true;
}

void SeedNews::forget(const std::string& address, const std::vector<SeedResolver::View>& names) {
  const SeedResolver::View view = view_of(address, names);
  for (const Endpoint& endpoint : view.endpoints) last_.erase(endpoint);
}

std::vector<SeedStatus> SeedNews::status(const std::vector<std::string>& given,
                                         const std::vector<SeedResolver::View>& names, const MembersAt& members) const {
  std::vector<SeedStatus> out;
  for (const std::string& address : given) {
    SeedStatus seed;
    seed.address = address;
    const SeedResolver::View view = view_of(address, names);
    seed.failure = view.failure;
    seed.failed_at = view.failed_at;
    for (const Endpoint& endpoint : view.endpoints) {
      const auto member = members.find(endpoint);
      if (member != members.end() && (seed.member.empty() || seed.is_self)) {
        seed.member = member->second.name;
        seed.is_self = member->second.is_self;
      }
      const auto last = last_.find(endpoint);
      if (last == last_.end() && member == members.end()) ++seed.pending;
      if (last == last_.end() || (!seed.failure.empty() && last->second.at < seed.failed_at)) continue;
      seed.failure = last->second.text;
      seed.failed_at = last->second.at;
    }
    if (seed.is_self && view.endpoints.size() > 1 && (seed.pending > 0 || !seed.failure.empty())) {
      seed.member.clear();
      seed.is_self = false;
    }
    out.push_back(std::move(seed));
  }
  return out;
}

}  // namespace quorumor
