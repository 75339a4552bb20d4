#include "membership/paths/reliable_stream.h"

#include <algorithm>
#include <utility>

namespace quorumor {

using SegmentType = path::Segment::Type;

namespace {
constexpr std::uint32_t kTunnelWindowMin = 2, kTunnelWindowStart = 4;
constexpr unsigned kTunnelBurstMax = 32;  // segments in one call, which leaves the core's outputs room for probes
constexpr unsigned kTunnelBackoffMax = 5;
constexpr Duration kTunnelTimeoutLimit = 5s;

bool acknowledges(const path::Segment& segment, std::uint32_t number) noexcept {
  if (number < segment.next) return true;
  const std::uint32_t bit = number - segment.next;
  if (bit < ReliableStream::kFirstWindow) return (segment.later >> bit & 1U) != 0;
  const std::size_t byte = (bit - ReliableStream::kFirstWindow) / 8;
  return segment.type == SegmentType::ack && byte < segment.bytes.size() &&
         (std::to_integer<unsigned>(segment.bytes[byte]) >> bit % 8 & 1U) != 0;
}
}  // namespace

ReliableStream::ReliableStream(Duration timeout)
    : congestion_window_(kTunnelWindowStart), retransmit_timeout_(timeout) {
  add_segment({});
}

void ReliableStream::add_segment(Piece piece) {
  in_flight_.push_back({std::move(piece)});
  ++due_;
}

// True if a new segment may go. Numbers do not wrap: a stream stalls after 4 TiB.
bool ReliableStream::can_add_segment() const noexcept {
  const bool has_more = !is_drained() || (is_finished_ && !has_sent_end_);
  return has_more && due_ + under_way_ < congestion_window_ && in_flight_.size() < peer_window_ &&
         first_in_flight_ < ~std::uint32_t{0} - 2 * kWindowMax;
}

// The oldest segment may always go, so a timeout sends something even if the window is full of lost segments.
bool ReliableStream::may_transmit(const Sent& sent) const noexcept {
  return sent.is_due && (&sent == &in_flight_.front() || under_way_ < congestion_window_);
}

path::Segment ReliableStream::acknowledgement() const noexcept {
  path::Segment segment;
  segment.next = next_to_read_;
  for (const auto& [number, piece] : arrived_) {
    if (number - next_to_read_ >= kFirstWindow) break;
    segment.later |= 1U << (number - next_to_read_);
  }
  return segment;
}

bool ReliableStream::needs_further_ack() const noexcept {
  return !arrived_.empty() && arrived_.rbegin()->first - next_to_read_ >= kFirstWindow;
}

void ReliableStream::send_acknowledgement(FunctionRef<void(path::Segment&)> send) const {
  ByteArray<path::kFurtherAckSize> further{};
  for (const auto& [number, piece] : arrived_) {
    const std::uint32_t bit = number - next_to_read_;
    if (bit >= kFirstWindow) further[(bit - kFirstWindow) / 8] |= std::byte{1} << bit % 8;
  }
  path::Segment segment = acknowledgement();
  segment.number = kWindowMax;
  if (needs_further_ack()) segment.bytes = further;
  send(segment);
}

void ReliableStream::fill_window() {
  while (can_add_segment()) {
    const Bytes bytes = Bytes(unsent_).subspan(segmented_, std::min(path::kSegmentMax, unsent_.size() - segmented_));
    segmented_ += bytes.size();
    has_sent_end_ = bytes.empty();
    add_segment({to_vector(bytes), has_sent_end_});
  }
  if (is_drained()) {
    wipe(unsent_);
    unsent_.clear();
    segmented_ = 0;
  }
}

void ReliableStream::keep_alive() {
  if (in_flight_.empty() && !is_finished_) add_segment({});
}

// The opening segment has no backoff: it is small, has few tries, and a member that dials back ignores the first ones.
Duration ReliableStream::timeout() const noexcept {
  const unsigned backoff = is_acknowledged() ? backoff_ : 0;
  return std::min(retransmit_timeout_ * (1 << backoff), std::max(kTimeoutMax, retransmit_timeout_));
}

void ReliableStream::on_loss(Sent& sent) {
  if (!std::exchange(sent.is_due, true)) {
    --under_way_;
    ++due_;
  }
  if (sent.order <= reduced_at_) return;
  reduced_at_ = transmitted_;
  congestion_window_ = slow_start_end_ = std::max(kTunnelWindowMin, congestion_window_ * 7 / 10);
}

void ReliableStream::transmit(Instant now, FunctionRef<void(path::Segment&)> send) {
  if (timer_at_ && now >= *timer_at_) {
    timer_at_.reset();
    backoff_ = std::min(backoff_ + 1, kTunnelBackoffMax);
    on_loss(in_flight_.front());
    newest_arrived_ = newest_acknowledged_;
    find_losses(now);
  }
  if (in_flight_.empty() && now > window_used_at_ + retransmit_timeout_) {
    congestion_window_ = std::min(congestion_window_, kTunnelWindowStart);
    slow_start_end_ = kWindowMax;
  }
  fill_window();
  path::Segment segment = acknowledgement();
  segment.number = first_in_flight_;
  const std::uint64_t burst_end = transmitted_ + kTunnelBurstMax;
  for (auto sent = in_flight_.begin(); due_ > 0 && sent != in_flight_.end(); ++sent, ++segment.number) {
    if (transmitted_ == burst_end) break;
    if (!may_transmit(*sent)) continue;
    sent->is_due = false;
    --due_;
    sent->under_way = ++under_way_;
    if (2 * under_way_ > congestion_window_) window_used_at_ = now;
    sent->sent_at = now;
    sent->order = ++transmitted_;
    ++sent->transmissions;
    segment.type = sent->piece.is_end ? SegmentType::end : SegmentType::data;
    segment.bytes = sent->piece.bytes;
    if (!stalled_since_) stalled_since_ = now;
    if (!timer_at_) timer_at_ = now + timeout();
    owes_acknowledgement_ = owes_acknowledgement_ && needs_further_ack();
    send(segment);
  }
  if (std::exchange(owes_acknowledgement_, false)) send_acknowledgement(send);
}

std::optional<Instant> ReliableStream::next_deadline() const noexcept {
  const bool has_segment = due_ > 0 && (in_flight_.front().is_due || under_way_ < congestion_window_);
  if (owes_acknowledgement_ || can_add_segment() || has_segment) return Instant{};  // at once
  return timer_at_;
}

// RFC 6298, section 2.
void ReliableStream::on_round_trip(Duration took) {
  const Duration smoothed = smoothed_round_trip_.value_or(took);
  round_trip_variation_ =
      smoothed_round_trip_ ? (3 * round_trip_variation_ + std::chrono::abs(smoothed - took)) / 4 : took / 2;
  round_trip_min_ = smoothed_round_trip_ ? std::min(round_trip_min_, took) : took;
  smoothed_round_trip_ = (7 * smoothed + took) / 8;
  retransmit_timeout_ =
      std::min(*smoothed_round_trip_ + std::max(kTimeoutMin, 4 * round_trip_variation_), kTunnelTimeoutLimit);
  backoff_ = 0;
}

void ReliableStream::adapt_window(const Sent& sent, Duration took) {
  if (took <= round_trip_min_ + kQueueTime) {
    if (window_used_at_ < sent.sent_at) return;
    const bool grows = congestion_window_ < slow_start_end_ || ++acknowledged_at_this_size_ >= congestion_window_;
    if (!grows) return;
    acknowledged_at_this_size_ = 0;
    congestion_window_ = std::min(peer_window_, congestion_window_ + 1);
  } else if (congestion_window_ > kTunnelWindowMin) {
    // Late acknowledgements go on for a round trip. They must not take the window below what the path holds.
    const auto fitting = sent.under_way * (round_trip_min_ + kQueueTime * 3 / 4) / took;
    if (std::cmp_greater(congestion_window_, fitting)) --congestion_window_;
    slow_start_end_ = congestion_window_;
  } else {
    round_trip_min_ += (took - round_trip_min_) / 8;  // this stream causes no queue, so its path has become longer
  }
}

// Three later segments, or a quarter of a round trip, leave room for reordering.
void ReliableStream::find_losses(Instant now) {
  const Duration overdue = smoothed_round_trip_.value_or(retransmit_timeout_) * 5 / 4;
  for (Sent& sent : in_flight_) {
    if (sent.is_acknowledged || sent.is_due || sent.order >= newest_arrived_) continue;
    if (sent.order + 3 <= newest_arrived_ || now > sent.sent_at + overdue) on_loss(sent);
  }
}

void ReliableStream::take_acknowledgements(Instant now, const path::Segment& segment) {
  bool has_news = false;
  std::uint32_t number = first_in_flight_;
  for (auto sent = in_flight_.begin(); sent != in_flight_.end(); ++sent, ++number) {
    if (!acknowledges(segment, number) || sent->is_acknowledged || sent->transmissions == 0) continue;
    has_news = sent->is_acknowledged = true;
    --(std::exchange(sent->is_due, false) ? due_ : under_way_);
    const Duration took = now - sent->sent_at;
    // Karn's rule: of several copies, it is not known which has arrived. It was not the last one if that is too young.
    if (sent->transmissions == 1) {
      on_round_trip(took);
      adapt_window(*sent, took);
    }
    if (took >= round_trip_min_) newest_arrived_ = std::max(newest_arrived_, sent->order);
    newest_acknowledged_ = std::max(newest_acknowledged_, sent->order);
  }
  if (!has_news) return;
  for (; !in_flight_.empty() && in_flight_.front().is_acknowledged; ++first_in_flight_) {
    wipe(in_flight_.front().piece.bytes);  // a sync carries epoch keys
    in_flight_.pop_front();
  }
  find_losses(now);
  const bool awaits_more = !in_flight_.empty() && in_flight_.front().transmissions > 0;
  stalled_since_ = awaits_more ? std::optional(now) : std::nullopt;
  timer_at_ = awaits_more ? std::optional(now + timeout()) : std::nullopt;
}

void ReliableStream::receive(Instant now, const path::Segment& segment) {
  if (segment.type == SegmentType::ack) peer_window_ = std::clamp(segment.number, peer_window_, kWindowMax);
  take_acknowledgements(now, segment);
  if (segment.type != SegmentType::data && segment.type != SegmentType::end) return;
  owes_acknowledgement_ = true;
  // A repeated segment suggests that acknowledgements are lost. Only a segment in flight shows that as a stall.
  if (segment.number < next_to_read_ && !segment.bytes.empty()) keep_alive();
  if (has_ended_ || segment.number < next_to_read_ || segment.number - next_to_read_ >= kWindowMax) return;
  arrived_.try_emplace(segment.number, Piece{to_vector(segment.bytes), segment.type == SegmentType::end});
}

std::optional<ByteVector> ReliableStream::read() {
  if (has_ended_ || arrived_.empty() || arrived_.begin()->first != next_to_read_) return std::nullopt;
  Piece piece = std::move(arrived_.extract(arrived_.begin()).mapped());
  ++next_to_read_;
  has_ended_ = piece.is_end;
  return std::move(piece.bytes);
}

}  // namespace quorumor
