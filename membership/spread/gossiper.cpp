#include "membership/spread/gossiper.h"

#include "membership/load/triage.h"
#include "membership/load/waits.h"
#include "membership/spread/rumor_queue.h"
#include "membership/spread/zones.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

// Members. In a smaller cluster, a node that misses an accusation probes the subject within the longest window.
constexpr std::size_t kRingAccusationsFrom = 32;

// The peer of this node's zone with the next higher id, if a member has joined, returned, left or been accused after
// `since`. A member that keeps refuting is no news.
//
// Random partners miss one member in some hundred, which then waits seconds for a sync. Successors form a ring, so
// without loss they miss nobody. The datagram counts as one of the rumors' transmissions, and costs no further bytes.
Member* successor_to_tell(const Gossiper::Needs& state, Instant since) {
  const Zones& zones = state.services.get<Zones>();
  const std::uint64_t own = id_prefix(state.id());
  Member* next = nullptr;
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  const auto has_news = [&](const Member* m) {
    const auto is_new = [since](const Witness& w) { return w.heard_at > since; };
    const bool has_changed = m->state_since > since;
    if (m->state == MemberState::left) return has_changed;
    if (m->state == MemberState::suspect && state.live < kRingAccusationsFrom) return false;
    const bool is_news = m->state == MemberState::suspect ? std::ranges::any_of(m->evidence().witnesses(), is_new)
                                                          : m->state == MemberState::alive && has_changed;
    return is_news && !state.muting[*m].keeps_refuting(state.now);
  };
  if (std::ranges::none_of(state.table.all(), has_news)) return nullptr;
  for (Member* const m : state.table.all()) {
    const std::uint64_t distance = id_prefix(m->id()) - own;  // wraps around
    if (distance >= least || !is_peer(state, *m) || m->is_failed() || !zones.is_near(*m)) continue;
    next = m;
    least = distance;
  }
  return next;
}

}  // namespace

bool Gossiper::is_backlog(std::size_t bytes) const noexcept {
  return bytes > std::min<std::size_t>(s_.config.gossip_fanout, s_.live - 1) * limits::kPlain;
}

Duration Gossiper::interval() const noexcept {
  const Duration slow = std::max(s_.config.probe_interval, s_.config.gossip_interval);
  if (vain_at_ == s_.queue.pushes()) return slow;
  const bool is_flooded = s_.quotas.is_flooded(s_.now);
  const bool is_behind = is_backlog(s_.queue.hurried_bytes() / (is_flooded ? kFloodBacklog : 1));
  const Waits& waits = s_.services.get<Waits>();
  if (is_behind && waits.may_hurry_gossip()) return s_.config.gossip_interval_min;
  if (s_.queue.has(RumorQueue::Class::orders)) return s_.config.gossip_interval;
  const bool is_hurried =
      is_flooded ? s_.queue.news_bytes() > 0 : s_.queue.hurried_bytes() > 0 || is_backlog(s_.queue.bytes());
  return waits.between_gossip(is_hurried && !is_behind ? s_.config.gossip_interval : slow);
}

std::optional<Instant> Gossiper::next_deadline() const {
  if (s_.queue.empty() || s_.live < 2) return std::nullopt;
  return std::max(last_tick_ + interval(), budget_.ready_at());
}

void Gossiper::trim() {
  s_.queue.forget_ended(s_.now);
  if (s_.queue.empty() || (s_.live >= 2 && !vain_at_)) return nobody_since_.reset();
  if (!nobody_since_) nobody_since_ = s_.now;
  if (s_.now - *nobody_since_ >= kPatience) s_.queue.keep_at_most(kKeptAlone);
}

void Gossiper::on_timer() {
  trim();
  const auto due = next_deadline();
  if (!due || s_.now < *due) return;
  const bool was_quiet = s_.now - *due > s_.config.gossip_interval;
  const Instant tick_before = std::exchange(last_tick_, s_.now);
  if (was_quiet && s_.queue.hurried_bytes() == 0) return;
  const std::uint64_t before = s_.counters.gossip_bytes_out;
  const Triage& triage = s_.services.get<Triage>();
  const auto fits = [&](const Member& m) { return is_peer(s_, m) && !triage.avoids(m); };
  auto peers = s_.services.get<Zones>().draw_gossip_partners(s_.config.gossip_fanout, fits);
  const bool is_calm = s_.queue.hurried_bytes() > 0 && !is_backlog(s_.queue.bytes());
  if (is_calm && s_.config.view_max == 0 && peers.size() < peers.capacity()) {
    Member* const next = successor_to_tell(s_, tick_before);
    if (next != nullptr && std::ranges::find(peers, next) == peers.end()) peers.push_back(next);
  }
  for (Member* const peer : peers) {
    if (!budget_.is_ready(s_.now)) break;
    const std::uint64_t sent = s_.counters.bytes_out;
    if (!sender_.gossip(*peer)) continue;
    const std::uint64_t bytes = s_.counters.bytes_out - sent;
    budget_.spend(s_.now, static_cast<std::size_t>(bytes));
    s_.counters.gossip_bytes_out += bytes;
  }
  vain_at_.reset();
  if (s_.counters.gossip_bytes_out == before) vain_at_ = s_.queue.pushes();
}

}  // namespace quorumor
