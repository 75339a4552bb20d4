#include "membership/paths/reliable_stream.h"

#include <algorithm>

namespace quorumor {

using SegmentType = path::Segment::Type;

ReliableStream::ReliableStream(Duration timeout) : timeout_(timeout) { flight_.emplace_back(); }

// True if a new segment may go. Numbers do not wrap: a stream stalls after 4 TiB.
bool ReliableStream::has_room() const noexcept {
  const bool has_more = !is_drained() || (is_finished_ && !has_sent_end_);
  return has_more && flight_.size() < window_ && first_ < ~std::uint32_t{0} - 2 * kWindow;
}

path::Segment ReliableStream::acknowledgement() const noexcept {
  path::Segment segment;
  segment.next = next_;
  for (const auto& [number, piece] : arrived_) segment.later |= 1U << (number - next_);
  return segment;
}

void ReliableStream::transmit(Instant now, FunctionRef<void(path::Segment&)> send) {
  while (has_room()) {
    const Bytes bytes = Bytes(unsent_).subspan(taken_, std::min(path::kSegmentMax, unsent_.size() - taken_));
    taken_ += bytes.size();
    has_sent_end_ = bytes.empty();
    flight_.push_back({{to_vector(bytes), has_sent_end_}});
  }
  if (is_drained()) {
    wipe(unsent_);
    unsent_.clear();
    taken_ = 0;
  }
  bool has_lost = false;
  path::Segment segment = acknowledgement();
  segment.number = first_;
  for (auto sent = flight_.begin(); sent != flight_.end(); ++sent, ++segment.number) {
    if (sent->is_acknowledged || now < sent->due) continue;
    has_lost = has_lost || sent->transmissions > 0;
    sent->sent_at = now;
    sent->due = now + std::min<Duration>(timeout_ * (1 + sent->transmissions++), kTimeoutMax);
    segment.type = sent->piece.is_end ? SegmentType::end : SegmentType::data;
    segment.bytes = sent->piece.bytes;
    if (!stalled_since_) stalled_since_ = now;
    owes_acknowledgement_ = false;
    send(segment);
  }
  if (has_lost) window_ = std::max(2U, window_ / 2);
  if (!std::exchange(owes_acknowledgement_, false)) return;
  segment = acknowledgement();
  send(segment);
}

std::optional<Instant> ReliableStream::next_deadline() const noexcept {
  if (owes_acknowledgement_ || has_room()) return Instant{};
  std::optional<Instant> next;
  for (const Sent& sent : flight_) {
    if (!sent.is_acknowledged && (!next || sent.due < *next)) next = sent.due;
  }
  return next;
}

void ReliableStream::take_acknowledgements(Instant now, const path::Segment& segment) {
  std::uint32_t number = first_;
  for (auto sent = flight_.begin(); sent != flight_.end(); ++sent, ++number) {
    const bool has_it = number < segment.next ||
                        (number - segment.next < kWindow && (segment.later >> (number - segment.next) & 1U) != 0);
    if (!has_it || sent->is_acknowledged || sent->transmissions == 0) continue;
    sent->is_acknowledged = true;
    stalled_since_ = now;
    window_ = std::min(kWindow, window_ + 1);
    if (sent->transmissions > 1) continue;  // it is not known which copy has arrived
    const Duration took = now - sent->sent_at;
    round_trip_ = round_trip_ ? (7 * *round_trip_ + took) / 8 : took;
    timeout_ = std::clamp<Duration>(2 * *round_trip_, kTimeoutMin, kTimeoutMax);
  }
  for (; !flight_.empty() && flight_.front().is_acknowledged; ++first_) {
    wipe(flight_.front().piece.bytes);  // a sync carries epoch keys
    flight_.pop_front();
  }
  if (flight_.empty()) stalled_since_.reset();
}

void ReliableStream::receive(Instant now, const path::Segment& segment) {
  take_acknowledgements(now, segment);
  if (segment.type != SegmentType::data && segment.type != SegmentType::end) return;
  owes_acknowledgement_ = true;
  if (has_ended_ || segment.number < next_ || segment.number - next_ >= kWindow) return;
  arrived_.try_emplace(segment.number, Piece{to_vector(segment.bytes), segment.type == SegmentType::end});
}

std::optional<ByteVector> ReliableStream::read() {
  if (has_ended_ || arrived_.empty() || arrived_.begin()->first != next_) return std::nullopt;
  Piece piece = std::move(arrived_.extract(arrived_.begin()).mapped());
  ++next_;
  has_ended_ = piece.is_end;
  return std::move(piece.bytes);
}

}  // namespace quorumor
