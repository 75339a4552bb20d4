// One side of an ordered byte stream over segments that may be lost, repeated or reordered. It uses selective
// acknowledgements, and follows TCP:
//
//  * One retransmission timer, as in RFC 6298. It repeats only the oldest segment, and doubles up to kTimeoutMax.
//  * A segment is also lost if later transmissions have overtaken it (RFC 8985). An acknowledgement that may be for
//    an earlier copy shows that only at the next timeout.
//  * The congestion window shrinks by 30 % once for each window with a loss. It also shrinks while the round trip
//    exceeds the shortest one by kQueueTime, so that probes do not wait behind the stream. It grows only while it is in
//    use, and starts again after a pause (RFC 7661).
//
// Bound: kWindowMax segments in each direction, and the bytes of one `write`. Pure; not thread-safe.
//
// Each segment also acknowledges: its sender has all segments before `next`, and segment `next` + i if bit i of `later`
// is set.
#pragma once

#include "base/function_ref.h"
#include "base/time.h"
#include "wire/path_message.h"

#include <deque>
#include <map>

namespace quorumor {

class ReliableStream {
 public:
  // In segments. The first applies until the peer states a larger one.
  static constexpr std::uint32_t kFirstWindow = 32, kWindowMax = kFirstWindow + 8 * path::kFurtherAckSize;
  static constexpr Duration kTimeoutMin = 100ms;
  static constexpr Duration kTimeoutMax = 2s;  // unless the round trip needs more
  static constexpr Duration kQueueTime = 100ms;

  // `timeout` applies until a round trip has been measured. Segment 0 has no bytes, and opens the stream.
  explicit ReliableStream(Duration timeout);

  void write(Bytes bytes) { unsent_.insert(unsent_.end(), bytes.begin(), bytes.end()); }
  // Closes the sending direction, like TCP's FIN: an end segment follows the bytes that were written.
  void finish() noexcept { is_finished_ = true; }
  // Adds an empty segment if none is in flight, so that a peer that has gone shows as a stall.
  void keep_alive();
  // Calls `send` for each segment that is due. The caller fills in the tunnel and the side.
  void transmit(Instant now, FunctionRef<void(path::Segment&)> send);
  std::optional<Instant> next_deadline() const noexcept;

  // Takes the peer's acknowledgements and data.
  void receive(Instant now, const path::Segment& segment);
  // The next bytes in order, if they have arrived.
  std::optional<ByteVector> read();

  // True if all written bytes have been put into segments.
  bool is_drained() const noexcept { return segmented_ == unsent_.size(); }
  bool is_acknowledged() const noexcept { return first_in_flight_ > 0; }  // the peer has answered
  // True if the peer has acknowledged everything, including the end.
  bool is_delivered() const noexcept { return has_sent_end_ && in_flight_.empty(); }
  bool has_ended() const noexcept { return has_ended_; }  // `read` has reached the peer's end
  // Since when segments have waited without any acknowledgement; empty if none waits.
  std::optional<Instant> stalled_since() const noexcept { return in_flight_.empty() ? std::nullopt : stalled_since_; }

 private:
  struct Piece {
    ByteVector bytes;
    bool is_end = false;
  };
  struct Sent {
    Piece piece;
    Instant sent_at{};            // of the last transmission
    std::uint64_t order = 0;      // of that transmission among all
    std::uint32_t under_way = 0;  // segments at that time, with this one
    unsigned transmissions = 0;
    bool is_due = true, is_acknowledged = false;
  };
  void add_segment(Piece piece);
  bool can_add_segment() const noexcept;
  bool may_transmit(const Sent& sent) const noexcept;
  // Cuts the written bytes into segments, as far as the congestion window allows.
  void fill_window();
  void take_acknowledgements(Instant now, const path::Segment& segment);
  void on_round_trip(Duration took);
  void adapt_window(const Sent& sent, Duration took);
  void find_losses(Instant now);
  void on_loss(Sent& sent);
  Duration timeout() const noexcept;
  path::Segment acknowledgement() const noexcept;
  bool needs_further_ack() const noexcept;
  void send_acknowledgement(FunctionRef<void(path::Segment&)> send) const;

  ByteVector unsent_;
  std::size_t segmented_ = 0;          // bytes at the start of unsent_ that are already in segments
  std::deque<Sent> in_flight_;         // from the oldest unacknowledged segment on
  std::uint32_t first_in_flight_ = 0;  // the number of in_flight_.front()
  std::uint32_t congestion_window_;    // in segments
  std::uint32_t peer_window_ = kFirstWindow;
  std::uint32_t due_ = 0, under_way_ = 0;  // the unacknowledged segments that wait for a transmission, and the others
  Instant window_used_at_{};               // when half of the congestion window was last under way
  std::uint32_t slow_start_end_ = kWindowMax, acknowledged_at_this_size_ = 0;
  // Counts of transmissions: all, up to the newest that has arrived, and up to the last reduction of the window.
  std::uint64_t transmitted_ = 0, newest_arrived_ = 0, reduced_at_ = 0;
  std::uint64_t newest_acknowledged_ = 0;  // as newest_arrived_, but an earlier copy may have caused that
  Duration retransmit_timeout_;            // without the backoff
  unsigned backoff_ = 0;                   // timeouts since the last measured round trip
  std::optional<Instant> timer_at_;
  std::optional<Duration> smoothed_round_trip_;
  Duration round_trip_variation_{}, round_trip_min_{};
  std::optional<Instant> stalled_since_;  // the first transmission, or the last new acknowledgement
  // Whether `finish` was called, and whether the end segment is in flight or acknowledged.
  bool is_finished_ = false, has_sent_end_ = false;

  std::map<std::uint32_t, Piece> arrived_;  // the reorder buffer, by segment number
  std::uint32_t next_to_read_ = 0;
  bool owes_acknowledgement_ = false, has_ended_ = false;
};

}  // namespace quorumor
