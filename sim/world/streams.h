// The world's streams: TLS over TCP as a core sees it. Two round trips to connect, then bytes in order, and each end is
// told when the other closes. A part of World, private to this room.
//
// * A piece that the network loses arrives late; later pieces wait for it.
// * A piece for a cut link is tried again after kRetransmission, twice that ..., until the link heals. After
//   kRetransmissionsMax tries, or kUnacknowledgedMost on a lasting stream, the sender's end is closed. The other end
//   is reset when a piece of its own gets through. Until then the core learns of the cut only by its own deadlines.
// * An idle lasting stream is closed when two keepalives in a row find its link shut.
// * A dial over a cut link, to a stopped process, or to a node behind a firewall (NetworkModel::set_listening) is
//   silent in the same way. So is a dial to a lost machine. A dial to any other node that has ended (sim/net/ending.h)
//   fails within a round trip, and so does one to an address without a machine. A blocked machine (World::set_block)
//   connects when the block ends.
// * With World::set_uplink, the pieces of all streams of a machine leave one after another at that rate. The core gets
//   `drained` when its piece has left. Receiving has no limit, and headers of TCP and TLS are not counted.
// * If the uplink has a queue, datagrams wait in it behind each other, and behind the bytes that the driver's pacing
//   keeps there (node/io/tls/delay_pacing.h). The kernel's congestion control is not simulated.
// * A handshake or a piece that exceeds Ports::segment_max never arrives. The dialling process then falls back to small
//   segments by the driver's rule. Only such stalls teach it that.
// * Each direction has its own faults: over a one-way cut one end still hears the other.
// * Whether an inbound stream gets a place is decided as in the real driver (defense/quota/stream_admission.h); its
//   limits per second are not simulated.
// * Links that a caller's `reachable` shuts (World::set_reachable) are stricter: dials are refused, streams in use are
//   gone.
#pragma once

#include "defense/quota/stream_admission.h"
#include "node/io/tls/small_segments.h"
#include "sim/world/world.h"

#include <deque>

namespace quorumor::sim {

struct World::Streams {
  using Kind = StreamEvent::Kind;
  using Key = std::pair<Index, StreamId>;  // of an end; an outsider's is with kNobody
  using Heard = std::function<void(const StreamEvent&)>;
  // Bytes of one end that may wait for a link to heal; with more, its core gets no `drained`.
  static constexpr std::size_t kSendBuffer = 256 * 1024;

  static constexpr StreamId kGivenUp = 0;  // in End::other: that end is gone

  struct Piece {
    Kind kind;  // data or closed
    ByteVector data;
  };
  struct End {
    Key other;
    std::uint64_t order;     // by age; no two connections have the same
    Instant in_order;        // nothing that this end sends arrives before this time
    std::deque<Piece> held;  // the link was shut
    std::size_t held_bytes = 0;
    unsigned tries = 0;
    bool owes_drained = false;
    bool is_severed = false;  // an address of the connection is lost
    bool is_lasting = false;
    Instant held_since{};  // of the first held piece
    bool has_small_segments = false;
    std::optional<Instant> stalled_at{};  // of the dialling end: when a piece of either end was too large
  };
  struct Dial {
    Endpoint from;
    Index to;
    std::uint64_t order;
    unsigned tries = 0;
    bool waits = false;                   // for the end of a block
    bool is_dropped = false;              // by a router or a closed port; `to` may be kNobody
    std::optional<Instant> stalled_at{};  // when its handshake was too large
  };

  explicit Streams(World& world) : w(world) {}
  void carry_out(Index node, const StreamRequest& r);
  void reset(Index node);   // its process is gone: connected peers are told at once, unless the machine is lost
  void accept(Index node);  // its block has ended: pending dials to it connect
  // The machine has lost its address: its streams and dials fall silent, except those within its own network if
  // `keeps_local`.
  void sever(Index node, bool keeps_local);
  void tell_outsider(Slot slot);

  void dial(const Key& key, const Endpoint& from, Index to, bool is_dropped);
  void try_dial(const Key& key);
  void retry_dial(const Key& key, Dial& dial);
  void connect(const Key& key, const Dial& dial, Duration after);
  bool admit(const Key& inbound, const Endpoint& from);
  void forget(const Key& key);  // an end is gone
  void send(const Key& key, Bytes data);
  void close(const Key& key);
  void push(const Key& key, End& end, Piece piece);
  bool deliver(const Key& key, End& end, const Piece& piece);
  Duration use_uplink(Index node, std::size_t bytes);  // returns the time until these bytes have left
  Duration time_on_uplink(std::size_t bytes) const;
  std::optional<Duration> queue_datagram(Index node, std::size_t bytes);  // its delay; empty if the queue is full
  bool exceeds_mtu(Index a, Index b, std::size_t bytes) const;
  bool dials_small_segments(Index from, Index to) const;
  void note_stall(Index from, Index to, std::optional<Instant> since, bool is_lasting);
  void stall_dial(const Key& key, Dial& dial);
  void tell_drained(const Key& key);
  void retry(const Key& key, const End& end);
  void keep_alive(const Key& key, const End& end, bool was_silent);
  void give_up(const Key& key);
  void flush(const Key& key);
  void erase_both(const Key& key);
  void tell(const Key& key, Kind kind, Bytes data, Duration after, bool is_refusal = false);

  World& w;
  std::map<Key, End> ends;    // of connections, both of each
  std::map<Key, Dial> dials;  // that are not connected yet
  std::map<StreamId, Heard> outsiders;
  std::map<Index, StreamAdmission> places;
  std::optional<std::uint64_t> uplink_bits_per_second;
  std::optional<Duration> uplink_queue;
  std::map<Index, Instant> uplink_busy_until, uplink_congested_until, datagrams_queued_until;
  std::map<Index, SmallSegments> small_segments;
  StreamId next_inbound = kInboundStream, next_outsider = 1;
};

}  // namespace quorumor::sim
