// One side of an ordered byte stream over segments that may be lost, repeated or reordered. It uses selective
// acknowledgements, a timeout from measured round trips, and a congestion window that halves at each loss.
//
// Bound: kWindow segments in each direction, and the bytes of one `write`. Pure; not thread-safe.
#pragma once

#include "base/function_ref.h"
#include "base/time.h"
#include "wire/path_message.h"

#include <deque>
#include <map>

namespace quorumor {

class ReliableStream {
 public:
  static constexpr std::uint32_t kWindow = 32;  // the bits of Segment::later
  static constexpr Duration kTimeoutMin = 100ms;
  static constexpr Duration kTimeoutMax = 2s;

  // `timeout` applies until a round trip has been measured. Segment 0 has no bytes, and opens the stream.
  explicit ReliableStream(Duration timeout);

  void write(Bytes bytes) { unsent_.insert(unsent_.end(), bytes.begin(), bytes.end()); }
  // The end follows the written bytes.
  void finish() noexcept { is_finished_ = true; }
  // Calls `send` for each segment that is due. The caller fills in the tunnel and the side.
  void transmit(Instant now, FunctionRef<void(path::Segment&)> send);
  std::optional<Instant> next_deadline() const noexcept;

  // Takes the peer's acknowledgements and data.
  void receive(Instant now, const path::Segment& segment);
  // The next bytes in order, if they have arrived.
  std::optional<ByteVector> read();

  bool is_drained() const noexcept { return taken_ == unsent_.size(); }
  bool is_acknowledged() const noexcept { return first_ > 0; }  // the peer has answered
  bool is_delivered() const noexcept { return has_sent_end_ && flight_.empty(); }
  bool has_ended() const noexcept { return has_ended_; }  // `read` has reached the peer's end
  // Since when segments have waited without any acknowledgement; empty if none waits.
  std::optional<Instant> stalled_since() const noexcept { return flight_.empty() ? std::nullopt : stalled_since_; }

 private:
  struct Piece {
    ByteVector bytes;
    bool is_end = false;
  };
  struct Sent {
    Piece piece;
    Instant sent_at{}, due{};
    unsigned transmissions = 0;
    bool is_acknowledged = false;
  };
  bool has_room() const noexcept;
  void take_acknowledgements(Instant now, const path::Segment& segment);
  path::Segment acknowledgement() const noexcept;

  ByteVector unsent_;
  std::size_t taken_ = 0;  // of unsent_
  std::deque<Sent> flight_;
  std::uint32_t first_ = 0;  // the number of flight_.front()
  std::uint32_t window_ = 4;
  Duration timeout_;
  std::optional<Duration> round_trip_;
  std::optional<Instant> stalled_since_;
  bool is_finished_ = false, has_sent_end_ = false;

  std::map<std::uint32_t, Piece> arrived_;
  std::uint32_t next_ = 0;  // to be read
  bool owes_acknowledgement_ = false, has_ended_ = false;
};

}  // namespace quorumor
