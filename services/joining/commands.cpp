#include "services/joining/commands.h"

#include "services/joining/joiner.h"
#include "services/keys/foreign_chains.h"

namespace quorumor {

void AddSeeds::apply(const Services& services) const {
  services.get<Joiner>().add_seeds(endpoints, /*remembered=*/false);
  services.get<Joiner>().on_timer();
}

void SetNamedSeeds::apply(const Services& services) const {
  services.get<Joiner>().set_named_seeds(endpoints, news);
  services.get<Joiner>().on_timer();
}

std::optional<NoSync> BeginSync::apply(const Services& services) const {
  const Joiner::Needs& state = services.get<Joiner>().state();
  const Member* const peer = state.table.find(member);
  if (state.leaving || state.silent) return NoSync::ending;
  if (!state.joined) return NoSync::not_joined;
  if (peer == nullptr) return NoSync::unknown;
  if (peer == state.self) return NoSync::itself;
  if (is_revoked(*peer)) return NoSync::evicted;
  const auto endpoint = dial_address_of(state, *peer);
  if (!endpoint) return NoSync::no_address;
  const auto begun = services.get<Sessions>().begin(*endpoint, SyncCause::command);
  if (!begun) return NoSync::busy;
  stream = *begun;
  return std::nullopt;
}

std::optional<KeysError> AdoptChain::apply(const Services& services) const {
  const Joiner::Needs& state = services.get<Joiner>().state();
  const Keyring::Entry* own = state.ring.newest_with_key();
  if (state.leaving || state.silent) return KeysError::ending;
  if (!state.joined) return KeysError::not_joined;
  if (own == nullptr) return KeysError::no_ring;
  // A chain's name is derived from the digest of an announcement. `adopt` records the operator's choice, and fails if
  // no member has shown that chain.
  if (ForeignChains::name_of(own->announcement.digest()) == name) return KeysError::own_chain;
  if (state.foreign.adopt(name, state.now) == nullptr) return KeysError::unknown_chain;
  services.get<Joiner>().seek_chain();
  return std::nullopt;
}

const std::deque<SyncReport>& ReadSyncs::read(const Services& services) { return services.get<Sessions>().log().all(); }

std::vector<std::pair<Endpoint, std::string_view>> ReadReachedSeeds::read(const Services& services) {
  const Joiner& joiner = services.get<Joiner>();
  std::vector<std::pair<Endpoint, std::string_view>> out;
  joiner.for_each_reached_seed([&](const Endpoint& at, const NodeId& by) {
    const Member* const member = joiner.state().table.find(by);
    if (member != nullptr && member->is_live()) out.emplace_back(at, member->credential->credential.name);
  });
  return out;
}

const char* to_string(NoSync why) noexcept {
  switch (why) {
    case NoSync::ending: return "this node is leaving, or its credential no longer holds";
    case NoSync::not_joined: return "this node has not joined a cluster yet";
    case NoSync::itself: return "a node does not sync with itself; name another member";
    case NoSync::unknown: return "this node no longer knows that member";
    case NoSync::evicted: return "that member is evicted: nobody syncs with it";
    case NoSync::no_address: return "this node has no address of that member yet; try again in some seconds";
    case NoSync::busy: return "a connection to that member is under way, or this node has too many; try again";
  }
  return "?";
}

Failure to_failure(NoSync error) {
  const std::string text = to_string(error);
  switch (error) {
    case NoSync::ending: return fail(ErrorCode::closed, text);
    case NoSync::not_joined: return fail(ErrorCode::not_joined, text);
    case NoSync::unknown: return fail(ErrorCode::not_found, text);
    case NoSync::evicted:
    case NoSync::no_address: return fail(ErrorCode::unavailable, text);
    case NoSync::busy: return fail(ErrorCode::busy, text);
    case NoSync::itself: break;
  }
  return fail(text);
}

}  // namespace quorumor
