// Lasting, full-duplex connections to members, with one channel for each service (docs/protocol/wire.md).
//
//     switch (s_.services.channels().send(member, kChannel, bytes)) { ... }
//
// The first message to a member opens the connection. Messages of one channel arrive once and in order, until the
// connection closes. Then on_channel_closed tells each service, and undelivered messages are lost. No hook is called
// from within `send` or `resume`.
//
//  * Two members share one connection. If both dial at once, the dial of the lower id wins, and no message is lost.
//  * A connection closes after kIdle without traffic, and when its peer is gone, restarts or loses its credential.
//  * Either side can have the connection reopened, for new TLS keys. The client sends `end`, the server answers `end`,
//    the client dials again, and the channels continue on the new connection. Services notice it only if that fails.
//  * Dialled connections use a quarter of `streams_max` at most, and so do accepted ones. So joins, syncs and probes
//    always have room, and peers cannot use up the connections that this node chooses. When a share is full, its
//    longest idle connection closes after kIdleCrowded. A busy one gives way by base/fair_share.h, unless it carries
//    calls or frames.
//  * Connections that carry frames for members without UDP have a third share, in addition to `streams_max`.
//    Dialled and accepted connections that carry calls have two more.
//  * A frame is refused once the queue of frames has not been empty for kFrameWaitPeriodsMax, and no hook follows. A
//    slow link would otherwise delay all frames by many seconds, and repeats would keep the queue full.
//
// An attacker can still: take its turns with one connection for each identity that it has, and send on it as fast as
// services take the messages. A service must limit the work that its messages cause.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"
#include "membership/streams/connections.h"
#include "membership/streams/multiplexer.h"

#include <bitset>
#include <map>

namespace quorumor {

enum class SendResult : std::uint8_t {
  queued,
  full,           // the queue is full; on_channel_room or on_channel_closed follows, except for frames
  too_large,      // more than kChannelMessageMax
  unreachable,    // the member is gone, is this node, or has no usable address
  no_connection,  // too many connections or recent dials; try again in a few seconds
};

enum class CallRoute : std::uint8_t {
  ready,       // the connection is open
  pending,     // on_channel_room or on_channel_closed follows a dial; without room for a dial, ask again later
  unreachable  // as SendResult::unreachable
};

class Channels final : private ConnectionUser {
 public:
  static constexpr ChannelId kFrameChannel = 250;
  static constexpr int kFrameWaitPeriodsMax = 2;
  static constexpr Duration kIdle = 60s;
  static constexpr Duration kIdleCrowded = 2s;
  static constexpr Duration kTurn = 5s;          // longer than that of a sync, because a displacement loses messages
  static constexpr Duration kDialledTurn = 20s;  // this node has asked for these transfers itself
  // A call does not use a connection that has been idle for longer, because the peer may be closing it.
  static constexpr Duration kIdleForCallsMax = kIdle * 3 / 4;
  static constexpr Duration kCheckInterval = 1s;  // between checks that each peer is still entitled
  static constexpr Rate kDials{1, 2s, 4};         // to one member

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsFloors, ReadsVerdicts, ReadsSilent, ReadsQuotas, UsesCounters, UsesServices>;

  Channels(const Needs& needs, Connections& connections);

  // Copies the message. Requires: `channel` belongs to the calling service.
  SendResult send(const Member& to, ChannelId channel, Bytes message);
  // Delivers again after the service has returned Reading::paused. Until then the member can send one window at most.
  void resume(const NodeId& from, ChannelId channel);
  // Lets the member's window grow if it has asked for that. All windows together grow by `memory` at most, and those of
  // one member by a quarter of what the others leave. Requires: called from on_channel_message.
  void allow_growth(const NodeId& from, ChannelId channel, std::size_t memory);

  // For a service that also serves petitions.
  Connections& connections() const noexcept { return connections_; }
  // nullptr if there is none, open or being dialled.
  const Connection* connection_to(const NodeId& peer) const;
  bool is_reopening(const NodeId& peer) const;  // then the connection is silent for a bounded time
  // The connection to this member carries frames. It moves to their share if that has room.
  void on_frames(const NodeId& peer);
  // Dials within the share of calls, if there is no connection. `channel` is one of the calling service.
  CallRoute connect_for_calls(const Member& to, ChannelId channel);
  // Dials by TCP because the member has asked for it, unless there is a connection. It counts as an accepted one.
  void dial_back(const Member& requester, bool for_calls);
  // True while such a dial is young, and not open yet.
  bool is_dialling_back(const NodeId& peer, Duration age_max) const;
  // A call is open on the connection to this member. The connection moves to the share of calls if that has room, and
  // does not count as idle for kIdleCrowded.
  void keep_for_calls(const NodeId& peer);
  bool is_kept_for_calls(const NodeId& peer) const;
  // Closes the connection to this member. Requires: not called from a channel's hook.
  void close(const NodeId& peer);
  // Closes the connection to this member at the next timer.
  void close_soon(const NodeId& peer);
  // Reopens all present connections, a few at each check.
  void reopen_all();

  void on_timer();
  std::optional<Instant> next_deadline() const { return peers_.empty() ? std::nullopt : std::optional(wake_at_); }
  std::size_t size() const noexcept { return peers_.size(); }

 private:
  // The separate limits on the number of connections.
  enum class Share : std::uint8_t { accepted, dialled, frames, accepted_calls, dialled_calls };
  // The steps of reopening, in order.
  enum class Reopening : std::uint8_t {
    none,
    wanted,    // it waits for its turn
    ending,    // the next batch is `end`, or a server's `reopen` if the client has not ended yet
    ended,     // this side sends no messages; it waits for the peer's `end`, or for the client's new connection
    redialled  // the client has dialled its new connection, which is not open yet
  };
  // The channels to one peer. Their queues outlive a connection that is reopened.
  struct PeerChannels {
    Connection* connection = nullptr;
    Share share = Share::accepted;  // it stays when the peer's connection replaces this one
    Generation generation{};        // of the peer when the connection opened
    Instant opened_at{};
    WallTime opened_at_wall{};
    Multiplexer multiplexer{};
    std::bitset<256> paused{};  // by channel
    Reopening reopening = Reopening::none;
    bool has_peer_ended = false;
    bool is_resumed = false;         // the next timer serves this peer
    Instant reopen_by{};             // from `ending` on: the connection is closed then
    bool has_opened = false;         // the first connection has opened
    Instant kept_until{};            // see keep_for_calls
    Connection* previous = nullptr;  // while `redialled`: the ended connection, until it closes
    bool is_displaced = false;       // the next timer closes the connection
    Instant frames_wait_since{};     // when a frame last found the queue empty

    bool leads_to_process_of(const Member& peer) const;
  };
  using PeerMap = std::map<NodeId, PeerChannels>;

  bool serves(const Hello& hello) const override { return hello.channels; }
  bool admits(const Credential& peer, const Hello& hello) override;
  void on_connected(Connection& connection) override;
  void on_open(Connection& connection, const Hello& hello) override;
  void on_frame(Connection& connection, Bytes bytes) override;
  void on_drained(Connection& connection) override;
  void on_closed(Connection& connection) override;

  SendResult connect(const Member& to, Share share);
  static void set_share(PeerChannels& channels, Share share) noexcept;
  std::size_t size_of(Share share) const noexcept;
  bool make_room(Share share, const Member* peer = nullptr);
  std::optional<NodeId> displace(Share share, const NodeId& asker);
  void charge_use(const NodeId& peer, const Connection& connection);
  std::optional<Share> share_for_client(const Member& client, const Hello& hello, bool is_tcp);
  bool is_own_dial_preferred(const NodeId& peer, const PeerChannels& channels) const;
  void accept(Connection& connection, const Member& member, const Hello& hello);
  void begin_ending(PeerChannels& channels) const;
  void on_reopening_frame(PeerChannels& channels, ChannelFrame::Type type) const;
  void redial(const Member& peer, PeerChannels& channels);
  void open(PeerChannels& channels, const Member& peer);
  PeerMap::iterator find_by_connection(const Connection& connection);
  const Member* entitled_peer(const NodeId& id, PeerChannels& channels) const;
  void serve(const NodeId& id, PeerChannels& channels);
  void flush(PeerChannels& channels);
  void report_closed(const NodeId& peer);

  Needs s_;
  Connections& connections_;
  PeerMap peers_;
  FairShare<NodeId> use_;
  PerMember<Gcra> dials_{s_.table};
  PerMember<Instant> waits_until_{s_.table};  // for the connection that its refused dial frees
  Instant wake_at_;                           // `check_at_`, or earlier after `resume`
  Instant check_at_;                          // of all peers
};

}  // namespace quorumor
