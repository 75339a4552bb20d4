#include "membership/spread/gossiper.h"

#include "membership/spread/rumor_queue.h"
#include "membership/spread/zones.h"

#include <algorithm>

namespace quorumor {

bool Gossiper::is_backlog(std::size_t bytes) const noexcept {
  return bytes > std::min<std::size_t>(s_.config.gossip_fanout, s_.live - 1) * limits::kPlain;
}

Duration Gossiper::interval() const noexcept {
  const Duration slow = std::max(s_.config.probe_interval, s_.config.gossip_interval);
  if (vain_at_ == s_.queue.pushes()) return slow;
  const bool is_flooded = s_.quotas.is_flooded(s_.now);
  if (is_backlog(s_.queue.hurried_bytes() / (is_flooded ? kFloodBacklog : 1))) return s_.config.gossip_interval_min;
  if (s_.queue.has_event_below(kSoon)) return std::max(s_.config.gossip_interval / 4, s_.config.gossip_interval_min);
  if (is_flooded) return slow;
  const bool is_hurried = s_.queue.hurried_bytes() > 0 || is_backlog(s_.queue.bytes());
  return is_hurried ? s_.config.gossip_interval : slow;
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
  last_tick_ = s_.now;
  if (was_quiet && s_.queue.hurried_bytes() == 0) return;
  const std::uint64_t before = s_.counters.gossip_bytes_out;
  const auto fits = [this](const Member& m) { return is_peer(s_, m); };
  const auto peers = s_.services.get<Zones>().draw_gossip_partners(s_.config.gossip_fanout, fits);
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
