#include "sim/world/streams.h"

#include "membership/parts/limits/frame_streams.h"
#include "node/io/tls/delay_pacing.h"
#include "sim/world/process.h"
#include "sim/world/world_parts.h"

#include <algorithm>
#include <set>

namespace quorumor::sim {
namespace {

// About the size of the server's part of a TLS handshake, and the driver's deadline for it.
constexpr std::size_t kHandshakeBytes = 700, kHybridHandshakeBytes = 1800;
constexpr Duration kHandshakeDeadline = 5s;
constexpr std::size_t kUdpHeaderBytes = 28;

Duration backoff(unsigned tries) { return kRetransmission * (1 << tries); }

}  // namespace

void World::Streams::tell(const Key& key, Kind kind, Bytes data, Duration after, bool is_refusal) {
  const Slot slot = w.new_slot(key.first);
  Happening& h = *w.slots_[slot];
  h.is_stream = true;
  h.is_refusal = is_refusal;
  h.stream = key.second;
  h.kind = kind;
  h.data.assign(data.begin(), data.end());
  w.schedule(slot, w.now_ + after);
}

void World::Streams::carry_out(Index node, const StreamRequest& r) {
  const Key key{node, r.id};
  switch (r.action) {
    case StreamRequest::Action::dial: {
      const Index to = w.destination(node, r.to);
      return dial(key, w.stream_source(node, to), to, w.is_dial_dropped(node, r.to));
    }
    case StreamRequest::Action::send:
      if (const auto held = places.find(node); r.authenticated && held != places.end()) held->second.proven(r.id);
      if (const auto found = ends.find(key); found != ends.end() && r.lasting) {
        if (!std::exchange(found->second.is_lasting, true) && !r.idle) keep_alive(key, found->second, false);
      }
      return send(key, r.bytes);
    case StreamRequest::Action::close: return close(key);
  }
}

// --- connecting ----------------------------------------------------------------------------------------------------

void World::Streams::dial(const Key& key, const Endpoint& from, Index to, bool is_dropped) {
  const bool is_reachable = w.network_.is_reachable(key.first, to) && w.network_.is_reachable(to, key.first);
  if (!is_dropped && (to == kNobody || !is_reachable))
    return tell(key, Kind::closed, {}, 2 * w.network_.latency_most());
  dials[key] = {from, to, ++next_inbound, 0, false, is_dropped};
  try_dial(key);
}

void World::Streams::try_dial(const Key& key) {
  Dial& dial = dials.at(key);
  if (dial.is_dropped) return retry_dial(key, dial);
  if (w.network_.is_rejected(key.first, dial.to)) {
    dials.erase(key);
    return tell(key, Kind::closed, {}, w.network_.latency_least(), true);
  }
  const Node& target = *w.nodes_[dial.to];
  dial.waits = target.blocked;
  if (dial.waits) return;
  const int legs = target.core ? 4 : 2;  // TCP and TLS: two round trips; one until a reset
  std::optional<Duration> total = Duration{};
  if (target.paused || target.is_lost() || !w.network_.is_listening(dial.to)) total.reset();
  for (int leg = 0; total && leg < legs; ++leg) {
    const Index from = leg % 2 == 0 ? key.first : dial.to, to = leg % 2 == 0 ? dial.to : key.first;
    const auto took = w.network_.stream_piece(w.now_ + *total, from, to, w.rng_);
    total = took ? std::optional{*total + *took} : std::nullopt;
  }
  if (total) {
    const bool is_hybrid = target.spec.has_hybrid_tls && (key.first == kNobody || w.spec(key.first).has_hybrid_tls);
    if (target.core && exceeds_mtu(key.first, dial.to, is_hybrid ? kHybridHandshakeBytes : kHandshakeBytes) &&
        !dials_small_segments(key.first, dial.to))
      return stall_dial(key, dial);
    const Dial done = dial;
    dials.erase(key);
    return target.core ? connect(key, done, *total) : tell(key, Kind::closed, {}, *total, target.refuses());
  }
  retry_dial(key, dial);
}

bool World::Streams::exceeds_mtu(Index a, Index b, std::size_t bytes) const {
  return a != kNobody && b != kNobody && bytes > std::min(w.ports(a).segment_max, w.ports(b).segment_max);
}

bool World::Streams::dials_small_segments(Index from, Index to) const {
  const auto found = small_segments.find(from);
  return found != small_segments.end() && found->second.are_needed(w.now_, w.endpoint_for(from, to));
}

void World::Streams::note_stall(Index from, Index to, std::optional<Instant> since, bool is_lasting) {
  if (since && w.now_ >= *since + SmallSegments::kStallTime)
    small_segments[from].on_stall(w.now_, w.endpoint_for(from, to), is_lasting);
}

void World::Streams::stall_dial(const Key& key, Dial& dial) {
  dial.stalled_at = w.now_;
  w.call_at(w.now_ + kHandshakeDeadline, [this, key, order = dial.order] {
    const auto found = dials.find(key);
    if (found == dials.end() || found->second.order != order) return;
    close(key);
    tell(key, Kind::closed, {}, Duration{});
  });
}

void World::Streams::retry_dial(const Key& key, Dial& dial) {
  dial.waits = false;
  if (dial.tries == kRetransmissionsMax) {
    dials.erase(key);
    return tell(key, Kind::closed, {}, Duration{});
  }
  w.call_at(w.now_ + backoff(dial.tries++), [this, key, order = dial.order] {
    const auto found = dials.find(key);
    if (found != dials.end() && found->second.order == order) try_dial(key);
  });
}

void World::Streams::accept(Index node) {
  std::vector<std::pair<std::uint64_t, Key>> waiting;
  for (const auto& [key, dial] : dials) {
    if (dial.waits && dial.to == node) waiting.emplace_back(dial.order, key);
  }
  std::sort(waiting.begin(), waiting.end());
  for (const auto& [order, key] : waiting) try_dial(key);
}

bool World::Streams::admit(const Key& inbound, const Endpoint& from) {
  const NodeCore& core = *w.nodes_[inbound.first]->core;
  // Without the defense only the core's own limit holds: first come, first served.
  if (sim::state_of(w, inbound.first).quotas.is_lifted()) return true;
  const std::size_t most = w.nodes_[inbound.first]->spec.config.streams_max;
  const StreamCaps caps = StreamCaps::from(most, false).with_further(further_streams_max(most));
  const auto is_known = [&core](const Endpoint& peer) {
    bool out = false;
    core.for_each_member([&](const MemberView& m) {
      if (m.self || m.endpoints == nullptr) return;
      for (const Endpoint& e : *m.endpoints) out = out || (e.family == peer.family && e.address == peer.address);
    });
    return out;
  };
  const auto answer =
      places.try_emplace(inbound.first, caps).first->second.admit_inbound(w.now_, inbound.second, from, is_known);
  if (answer.displaced) {
    const Key displaced{inbound.first, *answer.displaced};
    const End& end = ends.at(displaced);
    const Key other = end.other;
    tell(displaced, Kind::closed, {}, std::max<Duration>(end.in_order - w.now_, Duration{}));  // not before `connected`
    tell(other, Kind::closed, {}, w.network_.latency_most());
    erase_both(displaced);
  }
  return answer.admitted;
}

void World::Streams::forget(const Key& key) {
  const auto gone = ends.extract(key);
  if (!gone) return;
  note_stall(key.first, gone.mapped().other.first, gone.mapped().stalled_at, gone.mapped().is_lasting);
  const auto held = places.find(key.first);
  if (held != places.end() && (key.second & kInboundStream) != 0) held->second.release(key.second);
}

void World::Streams::connect(const Key& key, const Dial& dial, Duration after) {
  const Key inbound{dial.to, dial.order};
  if (!admit(inbound, dial.from)) return tell(key, Kind::closed, {}, after / 2);
  ends[key] = {inbound, dial.order, w.now_ + after, {}, 0, 0, false};
  ends[inbound] = {key, dial.order, w.now_ + after, {}, 0, 0, false};
  ends[key].has_small_segments = ends[inbound].has_small_segments = dials_small_segments(key.first, dial.to);
  ByteArray<32> exporter{};
  w.rng_.fill(exporter);
  const bool is_hybrid = w.spec(dial.to).has_hybrid_tls && (key.first == kNobody || w.spec(key.first).has_hybrid_tls);
  for (const bool client : {true, false}) {
    const Slot slot = w.new_slot(client ? key.first : dial.to);
    Happening& h = *w.slots_[slot];
    h.is_stream = true;
    h.stream = client ? key.second : inbound.second;
    h.kind = Kind::connected;
    h.from = client ? w.endpoint_for(key.first, dial.to) : dial.from;
    h.exporter = exporter;
    h.is_hybrid = is_hybrid;
    h.data.clear();
    w.schedule(slot, w.now_ + after);
  }
}

// --- sending -------------------------------------------------------------------------------------------------------

void World::Streams::send(const Key& key, Bytes data) {
  const auto found = ends.find(key);
  if (found == ends.end()) return;
  End& end = found->second;
  const Index other = end.other.first;
  // Nothing gets through any more; each end finds out by its own deadline.
  if (!w.network_.is_reachable(key.first, other) || !w.network_.is_reachable(other, key.first)) return erase_both(key);
  w.mix(data.size());
  if (w.stream_sent_tap_) w.stream_sent_tap_(key.first, other, data);
  push(key, end, {Kind::data, to_vector(data)});
  if (end.held_bytes > kSendBuffer) {
    end.owes_drained = true;
  } else {
    tell_drained(key);
  }
}

World::Index World::stream_peer(Index node, StreamId stream) const {
  const auto found = streams_->ends.find({node, stream});
  return found == streams_->ends.end() ? kNobody : found->second.other.first;
}

Duration World::Streams::time_on_uplink(std::size_t bytes) const {
  return std::chrono::nanoseconds{static_cast<std::int64_t>(bytes * 8 * std::nano::den / *uplink_bits_per_second)};
}

// In a short queue, TCP's losses keep the streams at about half of it.
std::optional<Duration> World::Streams::queue_datagram(Index node, std::size_t bytes) {
  if (!uplink_bits_per_second || !uplink_queue) return Duration{};
  const Duration paced = std::max(DelayPacing::kQueueTime, time_on_uplink(DelayPacing::kQueueBytesMin));
  Instant& busy_until = uplink_busy_until[node];
  Instant& queued_until = datagrams_queued_until[node];
  const Instant start =
      std::max(queued_until, std::clamp(busy_until, w.now_, w.now_ + std::min(paced, *uplink_queue / 2)));
  if (start > w.now_ + *uplink_queue) return std::nullopt;
  const Duration takes = time_on_uplink(bytes + kUdpHeaderBytes);
  busy_until = std::max(busy_until, w.now_) + takes;
  queued_until = start + takes;
  return queued_until - w.now_;
}

Duration World::Streams::use_uplink(Index node, std::size_t bytes) {
  if (!uplink_bits_per_second || node == kNobody) return {};
  Instant& busy_until = uplink_busy_until[node];
  busy_until = std::max(busy_until, w.now_) + time_on_uplink(bytes);
  if (busy_until - w.now_ > w.spec(node).config.probe_timeout) uplink_congested_until[node] = busy_until;
  return busy_until - w.now_;
}

std::optional<Instant> World::congested_until(Index node) const {
  const auto found = streams_->uplink_congested_until.find(node);
  return found != streams_->uplink_congested_until.end() ? std::optional(found->second) : std::nullopt;
}

void World::Streams::tell_drained(const Key& key) {
  tell(key, Kind::drained, {}, std::max(w.network_.latency_least(), use_uplink(key.first, 0)));
}

void World::set_uplink(std::optional<std::uint64_t> bits_per_second, std::optional<Duration> queue) {
  QUORUMOR_ASSERT(bits_per_second != std::uint64_t{0});
  streams_->uplink_bits_per_second = bits_per_second;
  streams_->uplink_queue = queue;
}

void World::Streams::close(const Key& key) {
  if (const auto gone = dials.extract(key)) note_stall(key.first, gone.mapped().to, gone.mapped().stalled_at, false);
  const auto found = ends.find(key);
  if (found == ends.end()) return;
  const Index other = found->second.other.first;
  note_stall(key.first, other, std::exchange(found->second.stalled_at, std::nullopt), found->second.is_lasting);
  if (!w.network_.is_reachable(key.first, other) || !w.network_.is_reachable(other, key.first)) return erase_both(key);
  push(key, found->second, {Kind::closed, {}});
}

void World::Streams::push(const Key& key, End& end, Piece piece) {
  if (end.held.empty() && deliver(key, end, piece)) return;
  end.held_bytes += piece.data.size();
  end.held.push_back(std::move(piece));
  if (end.held.size() > 1) return;
  end.held_since = w.now_;
  retry(key, end);
}

// False: the link is shut. True: it is on its way; if it was the last one, `end` is gone.
bool World::Streams::deliver(const Key& key, End& end, const Piece& piece) {
  if (end.is_severed || (end.other.first != kNobody && w.nodes_[end.other.first]->is_lost())) return false;
  if (!end.has_small_segments && exceeds_mtu(key.first, end.other.first, piece.data.size())) {
    const auto dialler = ends.find((key.second & kInboundStream) == 0 ? key : end.other);
    if (dialler != ends.end() && !dialler->second.stalled_at) dialler->second.stalled_at = w.now_;
    return false;
  }
  const auto after = w.network_.stream_piece(w.now_, key.first, end.other.first, w.rng_);
  if (!after) return false;
  // Later losses are drawn when their time comes: the link may heal first, or the kernel give the stream up.
  constexpr unsigned kLossesAheadMax = 5;
  if (end.is_lasting && *after > kUnacknowledgedMost) {
    end.tries = std::max(end.tries, kLossesAheadMax);
    return false;
  }
  if (end.other.second == kGivenUp && piece.kind == Kind::data) {
    if (!w.network_.is_open(w.now_, end.other.first, key.first)) return false;
    tell(key, Kind::closed, {}, 2 * *after);
    w.call_at(w.now_, [this, key, order = end.order] {
      if (const auto found = ends.find(key); found != ends.end() && found->second.order == order) forget(key);
    });
    return true;
  }
  end.in_order = std::max(end.in_order, w.now_ + use_uplink(key.first, piece.data.size()) + *after);
  tell(end.other, piece.kind, piece.data, end.in_order - w.now_);
  if (piece.kind == Kind::closed) erase_both(key);
  return true;
}

void World::Streams::retry(const Key& key, const End& end) {
  const Instant last = end.is_lasting ? end.held_since + kUnacknowledgedMost : Instant::max();
  w.call_at(std::min(w.now_ + backoff(end.tries), std::max(last, w.now_)), [this, key, order = end.order] {
    const auto found = ends.find(key);
    if (found == ends.end() || found->second.order != order) return;
    const End& held = found->second;
    return held.is_lasting && w.now_ >= held.held_since + kUnacknowledgedMost ? give_up(key) : flush(key);
  });
}

void World::Streams::keep_alive(const Key& key, const End& end, bool was_silent) {
  w.call_at(w.now_ + kUnacknowledgedMost / 2, [this, key, was_silent, order = end.order] {
    const auto found = ends.find(key);
    if (found == ends.end() || found->second.order != order) return;
    const Index own = key.first, peer = found->second.other.first;
    const bool is_silent = found->second.is_severed || !ends.contains(found->second.other) ||
                           !w.network_.is_open(w.now_, own, peer) || !w.network_.is_open(w.now_, peer, own);
    return is_silent && was_silent ? give_up(key) : keep_alive(key, found->second, is_silent);
  });
}

void World::Streams::flush(const Key& key) {
  End& end = ends.at(key);
  while (!end.held.empty()) {
    const Piece piece = std::move(end.held.front());
    end.held.pop_front();
    end.held_bytes -= piece.data.size();
    const bool is_last = piece.kind == Kind::closed;
    if (deliver(key, end, piece)) {
      if (is_last) return;
      end.tries = 0;
      end.held_since = w.now_;
      continue;
    }
    end.held_bytes += piece.data.size();
    end.held.push_front(piece);
    return end.tries++ < kRetransmissionsMax ? retry(key, end) : give_up(key);
  }
  if (std::exchange(end.owes_drained, false)) tell_drained(key);
}

void World::Streams::give_up(const Key& key) {
  if (const auto other = ends.find(ends.at(key).other); other != ends.end()) other->second.other.second = kGivenUp;
  tell(key, Kind::closed, {}, Duration{});
  forget(key);
}

void World::Streams::erase_both(const Key& key) {
  const auto found = ends.find(key);
  const Key other = found->second.other;
  forget(key);
  forget(other);
}

void World::Streams::sever(Index node, bool keeps_local) {
  const auto is_lost = [&](Index a, Index b) {
    return (a == node || b == node) && !(keeps_local && w.is_neighbor(a, b));
  };
  for (auto& [key, end] : ends) end.is_severed = end.is_severed || is_lost(key.first, end.other.first);
  for (auto& [key, dial] : dials) dial.is_dropped = dial.is_dropped || is_lost(key.first, dial.to);
}

// --- the end of a process ------------------------------------------------------------------------------------------

void World::close_streams(Index node) {
  std::vector<StreamId> open;
  const auto& ends = streams_->ends;
  for (auto at = ends.lower_bound({node, 0}); at != ends.end() && at->first.first == node; ++at) {
    open.push_back(at->first.second);
  }
  for (const StreamId stream : open) streams_->close({node, stream});
}

void World::Streams::reset(Index node) {
  std::vector<std::pair<std::uint64_t, Key>> others;
  std::set<Key> unaware;
  for (auto at = ends.lower_bound({node, 0}); at != ends.end() && at->first.first == node; at = ends.erase(at)) {
    others.emplace_back(at->second.order, at->second.other);
    if (at->second.is_severed) unaware.insert(at->second.other);
  }
  places.erase(node);
  uplink_busy_until.erase(node);
  small_segments.erase(node);
  dials.erase(dials.lower_bound({node, 0}), dials.lower_bound({node + 1, 0}));
  std::sort(others.begin(), others.end());
  for (const auto& [order, other] : others) {
    if (w.nodes_[node]->is_lost()) {
      if (const auto left = ends.find(other); left != ends.end()) left->second.other.second = kGivenUp;
      continue;
    }
    forget(other);
    if (unaware.contains(other)) continue;
    const Duration after = w.network_.latency(node, other.first, w.rng_);
    if (w.network_.is_open(w.now_, node, other.first)) tell(other, Kind::closed, {}, after);
  }
}

void World::reset_streams(Index node) {
  auto& ends = streams_->ends;
  for (auto at = ends.lower_bound({node, 0}); at != ends.end() && at->first.first == node;
       at = ends.lower_bound({node, 0})) {
    const Streams::Key own = at->first, other = at->second.other;
    const auto far = ends.find(other);
    const Instant last = std::max({now_, at->second.in_order, far != ends.end() ? far->second.in_order : now_});
    streams_->tell(own, StreamEvent::Kind::closed, {}, last - now_);
    if (far != ends.end()) streams_->tell(other, StreamEvent::Kind::closed, {}, last - now_);
    streams_->erase_both(own);
  }
}

// --- outsiders -----------------------------------------------------------------------------------------------------

StreamId World::open_stream(Index to, const Endpoint& from, std::function<void(const StreamEvent&)> heard) {
  const StreamId id = streams_->next_outsider++;
  streams_->outsiders[id] = std::move(heard);
  streams_->dial({kNobody, id}, from, to, to != kNobody && !accepts_dial(kNobody, to));
  return id;
}

void World::feed_stream(StreamId stream, Bytes data) { streams_->send({kNobody, stream}, data); }

void World::close_stream(StreamId stream) {
  streams_->outsiders.erase(stream);
  streams_->close({kNobody, stream});
}

void World::Streams::tell_outsider(Slot slot) {
  const Happening& h = *w.slots_[slot];
  const auto found = outsiders.find(h.stream);
  if (found != outsiders.end()) {
    const Heard heard = found->second;  // it may close its stream
    StreamEvent event;
    event.kind = h.kind;
    event.peer = h.from;
    event.exporter = h.exporter;
    event.data = h.data;
    if (h.kind == Kind::closed) outsiders.erase(found);
    heard(event);
  }
  w.free_.push_back(slot);
}

}  // namespace quorumor::sim
