#include "membership/paths/path_finder.h"

#include "membership/load/waits.h"
#include "membership/parts/routing/detour.h"
#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {

bool PathFinder::has_path(const Member& member) const {
  const auto path = path_to(s_, member);
  return path && is_validated(s_, member, *path);
}

// True if the path in use follows from a claimed reach, such as a relay that the member names. That needs no search:
// the member tests and replaces its relays itself, and probes try each of them.
bool PathFinder::is_served_by_named_relay(const Member& member) const {
  if (is_plainly_reached(s_, member)) return false;
  const auto path = path_to(s_, member);
  const bool is_detour = has_detour(s_, member) && path == s_.contacts[member].proven;
  return path && is_validated(s_, member, *path) && !is_detour;
}

// A node without UDP sends everything through its own relays, which search for it.
void PathFinder::on_doubt(const Member& member, const std::optional<NodeId>& relay) {
  if (s_.reach.lacks_udp || &member == s_.self || !member.is_live()) return;
  if (const auto found = searches_.find(member.id()); found != searches_.end()) {
    if (!found->second.hint) found->second.hint = relay;
    return;
  }
  if (searches_.size() == kSearchesMax || is_served_by_named_relay(member)) return;
  if (rate_limits_.own(member).searches.take(s_.now, kSearchRate))
    searches_.emplace(member.id(), Search{s_.now, relay});
}

// A relayed frame between two members with a direct path suggests that the sender has found that path broken. It
// suggests nothing if this node names relays, because then its frames normally come that way.
void PathFinder::on_carried(const Member& member, const NodeId& relay) {
  const bool is_needless = s_.reach.relays.empty() && is_plainly_reached(s_, member) && has_direct_path(s_, member);
  if (is_needless || !has_path(member)) on_doubt(member, relay);
}

void PathFinder::on_traffic(const Member& member) {
  if (has_direct_path(s_, member)) return;
  if (!has_path(member)) return on_doubt(member);
  if (has_detour(s_, member) && rate_limits_.own(member).reviews.take(s_.now, kReviewRate)) on_doubt(member);
}

void PathFinder::challenge(const Member& member, const Endpoint& path) {
  sender_.send(member, path::Challenge{tokens_.next(member.id(), path)}, path);
}

// Round 0 tries only the direct path in use, if there is one. Each round tries one of the other claimed addresses, and
// from round 1 also the address that was dialled as a seed.
void PathFinder::try_addresses(const Member& member, Search& search) {
  if (!is_plainly_reached(s_, member)) return;
  const auto proven = s_.contacts[member].proven;
  if (proven && proven->is_ip()) challenge(member, *proven);
  const auto dialled = routes_.dialled_address_of(member);
  const bool tries_dialled = dialled && dialled != proven && search.round > 0;

  Endpoints others = endpoints_of(s_, member);
  const auto is_skipped = [&](const Endpoint& at) { return at == proven || std::ranges::count(s_.advertise, at) != 0; };
  others.erase(std::remove_if(others.begin(), others.end(), is_skipped), others.end());
  if ((others.empty() && !tries_dialled) || search.round >= kDirectRounds) return;
  if (search.round == 0 && has_direct_path(s_, member)) return;
  if (!search.may_try_unvalidated)
    search.may_try_unvalidated = rate_limits_.own(member).unvalidated.take(s_.now, kUnvalidatedRate);
  if (!*search.may_try_unvalidated) return;
  if (!others.empty()) challenge(member, others[search.round % others.size()]);
  if (tries_dialled) challenge(member, *dialled);
}

void PathFinder::try_relay(const Member& member, Search& search, const NodeId& relay) {
  if (std::ranges::count(search.asked, relay) == 0) search.asked.push_back(relay);
  challenge(member, by_relay(relay));
}

// A direct path has a head start of one round, and the hinted relay has another. Random relays follow, at first only
// those that share an IP version with the member. A relay may have an IP version that it does not claim, so the last
// rounds drop that condition.
void PathFinder::try_relays(const Member& member, Search& search) {
  const unsigned first_round = has_direct_path(s_, member) ? 1 : 0;
  if (search.is_found_both_ways || search.round < first_round) return;
  if (search.hint) try_relay(member, search, *search.hint);
  if (search.round == first_round) return;
  if (search.round == kDirectRounds && has_detour(s_, member))
    try_relay(member, search, member_of(*s_.contacts[member].proven));
  const auto fits = [&](const Member& m) {
    if (&m == s_.self || &m == &member || m.state != MemberState::alive || m.is_failed() || !m.body) return false;
    if (!is_plainly_reached(s_, m) || !has_direct_path(s_, m)) return false;
    return search.round >= kDirectRounds ||
           (shares_ip_version(m.body->endpoints, member) && std::ranges::count(search.asked, m.id()) == 0);
  };
  for (const Member* const relay : s_.sampler.draw_spread(s_.table.all(), kRelaysPerRound, fits)) {
    try_relay(member, search, relay->id());
  }
}

// If the response came back another way, the relay probably has a detour of its own to the member. That uses up both
// hops, which others may need, so such a relay is the last resort.
void PathFinder::adopt_detour(const Member& member, const Search& search) {
  if (!search.found || is_served_by_named_relay(member)) return;
  // This node's own relays carry its answers, so they must be reached directly. OwnRelays replaces one that is not.
  if (std::ranges::count(s_.reach.relays, member.id()) != 0) return;
  const bool is_best = search.is_found_both_ways || has_relays(member);
  if (search.round <= kDirectRounds && (has_direct_path(s_, member) || !is_best)) return;
  routes_.use_detour(member, *search.found);
  rate_limits_.own(member).reviews.take(s_.now, kReviewRate);
}

void PathFinder::on_response(const Member& member, const Endpoint& from, Sequence token) {
  const auto entry = searches_.find(member.id());
  if (entry == searches_.end()) return;
  if (from.is_ip() && tokens_.proves(member.id(), from, token)) {
    searches_.erase(entry);
    return routes_.on_proven(member, from);
  }
  Search& search = entry->second;
  const auto asked = std::ranges::find_if(search.asked, [&](const NodeId& relay) {
    return tokens_.proves(member.id(), by_relay(relay), token);
  });
  if (asked == search.asked.end() || search.is_found_both_ways) return;
  search.is_found_both_ways = from == by_relay(*asked);
  if (search.is_found_both_ways || !search.found) search.found = *asked;
  if (is_relayed(from)) search.hint = member_of(from);
  // A member that was paused answers on all paths at once, so the response on its direct path may be about to arrive.
  if (!has_direct_path(s_, member)) adopt_detour(member, search);
}

// Returns false when the search is over.
bool PathFinder::run_round(const Member& member, Search& search) {
  if (!member.is_live() || s_.reach.lacks_udp || is_served_by_named_relay(member)) return false;
  adopt_detour(member, search);
  if (search.round == kRoundsMax) return false;
  try_addresses(member, search);
  try_relays(member, search);
  // The last responses get more time.
  const Duration usual = s_.config.probe_timeout / (++search.round == kRoundsMax ? 1 : 2);
  search.due = s_.now + (search.round > kDirectRounds ? s_.services.get<Waits>().for_peer(usual) : usual);
  return true;
}

void PathFinder::on_timer() {
  for (auto it = searches_.begin(); it != searches_.end();) {
    const bool goes_on = s_.now < it->second.due || run_round(*s_.table.find(it->first), it->second);
    it = goes_on ? std::next(it) : searches_.erase(it);
  }
}

std::optional<Instant> PathFinder::next_deadline() const noexcept {
  std::optional<Instant> next;
  for (const auto& [id, search] : searches_) keep_earlier(next, search.due);
  return next;
}

}  // namespace quorumor
