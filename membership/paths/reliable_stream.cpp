#include "membership/paths/reliable_stream.h"

#include <algorithm>

namespace quorumor {

using SegmentType = path::Segment::Type;

ReliableStream::ReliableStream(Duration timeout) : retransmit_timeout_(timeout) { in_flight_.emplace_back(); }

// True if a new segment may go. Numbers do not wrap: a stream stalls after 4 TiB.
bool ReliableStream::can_add_segment() const noexcept {
  const bool has_more = !is_drained() || (is_finished_ && !has_sent_end_);
  return has_more && in_flight_.size() < congestion_window_ && first_in_flight_ < ~std::uint32_t{0} - 2 * kWindowMax;
}

path::Segment ReliableStream::acknowledgement() const noexcept {
  path::Segment segment;
  segment.next = next_to_read_;
  for (const auto& [number, piece] : arrived_) segment.later |= 1U << (number - next_to_read_);
  return segment;
}

void ReliableStream::fill_window() {
  while (can_add_segment()) {
    const Bytes bytes = Bytes(unsent_).subspan(segmented_, std::min(path::kSegmentMax, unsent_.size() - segmented_));
    segmented_ += bytes.size();
    has_sent_end_ = bytes.empty();
    in_flight_.push_back({{to_vector(bytes), has_sent_end_}});
  }
  if (is_drained()) {
    wipe(unsent_);
    unsent_.clear();
    segmented_ = 0;
  }
}

void ReliableStream::transmit(Instant now, FunctionRef<void(path::Segment&)> send) {
  fill_window();
  bool has_lost = false;
  path::Segment segment = acknowledgement();
  segment.number = first_in_flight_;
  for (auto sent = in_flight_.begin(); sent != in_flight_.end(); ++sent, ++segment.number) {
    if (sent->is_acknowledged || now < sent->due) continue;
    has_lost = has_lost || sent->transmissions > 0;
    sent->sent_at = now;
    sent->due = now + std::min<Duration>(retransmit_timeout_ * (1 + sent->transmissions++), kTimeoutMax);
    segment.type = sent->piece.is_end ? SegmentType::end : SegmentType::data;
    segment.bytes = sent->piece.bytes;
    if (!stalled_since_) stalled_since_ = now;
    owes_acknowledgement_ = false;
    send(segment);
  }
  if (has_lost) congestion_window_ = std::max(2U, congestion_window_ / 2);
  if (!std::exchange(owes_acknowledgement_, false)) return;
  segment = acknowledgement();
  send(segment);
}

std::optional<Instant> ReliableStream::next_deadline() const noexcept {
  if (owes_acknowledgement_ || can_add_segment()) return Instant{};  // at once
  std::optional<Instant> next;
  for (const Sent& sent : in_flight_) {
    if (!sent.is_acknowledged && (!next || sent.due < *next)) next = sent.due;
  }
  return next;
}

void ReliableStream::take_acknowledgements(Instant now, const path::Segment& segment) {
  std::uint32_t number = first_in_flight_;
  for (auto sent = in_flight_.begin(); sent != in_flight_.end(); ++sent, ++number) {
    const bool peer_has_it = number < segment.next || (number - segment.next < kWindowMax &&
                                                       (segment.later >> (number - segment.next) & 1U) != 0);
    if (!peer_has_it || sent->is_acknowledged || sent->transmissions == 0) continue;
    sent->is_acknowledged = true;
    stalled_since_ = now;
    congestion_window_ = std::min(kWindowMax, congestion_window_ + 1);
    if (sent->transmissions > 1) continue;  // Karn's rule: it is not known which copy has arrived
    const Duration took = now - sent->sent_at;
    // A moving average with a gain of 1/8, as in TCP.
    smoothed_round_trip_ = smoothed_round_trip_ ? (7 * *smoothed_round_trip_ + took) / 8 : took;
    retransmit_timeout_ = std::clamp<Duration>(2 * *smoothed_round_trip_, kTimeoutMin, kTimeoutMax);
  }
  for (; !in_flight_.empty() && in_flight_.front().is_acknowledged; ++first_in_flight_) {
    wipe(in_flight_.front().piece.bytes);  // a sync carries epoch keys
    in_flight_.pop_front();
  }
  if (in_flight_.empty()) stalled_since_.reset();
}

void ReliableStream::receive(Instant now, const path::Segment& segment) {
  take_acknowledgements(now, segment);
  if (segment.type != SegmentType::data && segment.type != SegmentType::end) return;
  owes_acknowledgement_ = true;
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
