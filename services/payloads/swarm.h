// Moves large payloads between members in verified chunks (docs/protocol/events.md). Receivers pull, so each chunk
// arrives about once, and a silent member delays one chunk and not a subtree.
//
// Terms, in addition to those of payloads.h:
//   holding     what this node keeps for one payload: its chunks so far, and its partners
//   peer        a member that is connected on the payload channel
//   partner     a member with which this node exchanges one payload
//   neighbours  the members that this node has chosen for the broadcast tree (Broadcast::chosen)
//   forwarder   the member that has brought the latest event of a payload's owner
//   have        the message that lists, and so offers, its sender's chunks. It subscribes the sender to updates.
//   invite      to start the exchange of one payload with a member, which is dialled if necessary
//   allowance   the number of chunks of one payload that a member may still get from this node
//   resident    granted memory by payload_memory.h. Only resident payloads are downloaded.
//   near, far   in this node's zone, or in another. A chunk from a far peer *crosses*.
//
// Public payloads:
//  * A node sends `have` to its chosen neighbours when it publishes or starts to fetch. It exchanges the payload with
//    them and with every member that sends `have`. A `have` may arrive before its event, so the last kEarlyHavesMax of
//    each peer are kept for unknown payloads.
//  * For a payload up to kSmallMax, a node dials only the forwarder until its first retry. It also invites the
//    neighbours that are connected already. Dialling all neighbours would cost more in TLS handshakes than the transfer
//    of such a payload does.
//  * A new chunk is offered at once, at most every kHavePause, to the peers that lack it.
//  * The rarest chunk is requested first, with random ties, and of one peer at a time (pacing.h has the numbers).
//  * All peers share one window for each owner, which follows this node's link. Its room goes to a random peer.
//  * A peer that declines or times out is late until it delivers. A late peer has one open request at most, and that
//    request reserves no chunk. So an offer that is never served costs one timeout.
//  * A wrong chunk bans its sender for that payload.
//  * A wanted payload gets memory and a slot only once a peer offers a chunk (payload_memory.h).
//  * A download without progress invites the neighbours again, one random member, and sometimes the owner. It always
//    invites the owner, and the peer that completed the owner's last payload, if they are connected. The pause between
//    such retries is a quarter of the time without progress. Each owner's downloads dial others at the rate
//    kStrangers at most. The chunks stay when a connection breaks.
//  * A leaving node asks its peers until one of them has all of each payload that it holds (handover.cpp).
//  * Neighbours are in this node's zone. A node requests from other zones only the chunks that fetchers.h gives it, and
//    invites one member of the owner's zone for them. Timeouts are at least four round trips to that zone.
//
// Private payloads are never offered. The receiver requests them from their sender. Any other member gets the same
// `decline` as for an unknown payload. Both ends dial. A node has separate limits for the connections that it accepts
// and that it dials, so liars must exhaust both to block its messages.
//
// TCP takes ten seconds to notice a lost address. So a connection is replaced when either end has a new address, or
// when it stays silent with requests open (reconnect.cpp).
//
// A peer gets each payload kCopiesMax times at most for each lease and each kRenewAfter. Its offers are read at the
// rate kOffers. payload_memory.h bounds the memory.
//
// An attacker can still: delay a download by one timeout for each identity that is a neighbour, and by one for each of
// its turns on a link whose window is a single chunk; as a forwarder, delay a small payload by one retry pause while no
// neighbour is connected; download every public payload twice a minute with each identity; cause one pass over the
// downloads for each of its offers; and, as an origin, keep its own share of memory and the links busy.
#pragma once

#include "membership/parts/services/leave_confirmations.h"
#include "membership/spread/zones.h"
#include "membership/streams/channels.h"
#include "services/broadcast/broadcast.h"
#include "services/payloads/pacing.h"
#include "services/payloads/payload_memory.h"
#include "services/payloads/payload_message.h"
#include "services/payloads/payloads.h"

#include <algorithm>
#include <set>

namespace quorumor {

class PayloadSwarm final : public Payloads {
 public:
  static constexpr Duration kHavePause = 20ms;  // between rounds of `have` messages
  static constexpr Duration kSweepPause = 1s;   // between checks for ended leases and stalled downloads
  static constexpr Duration kRetryPauseMin = 1s, kRetryPauseMax = 4s;
  static constexpr Duration kRetrySpacing = 15ms;  // with many stalled downloads, this extends kRetryPauseMax
  static constexpr Duration kRetryBatch = 50ms;    // between passes over the downloads
  static constexpr Duration kRouteCheckPause = 250ms;
  static constexpr Duration kSilenceMin = 2s, kSilenceMax = 60s;
  static constexpr Duration kRedialAfter = 100ms;  // the retry pause when a source disconnects
  static constexpr std::size_t kSmallMax = 4 * limits::kChunk;
  static constexpr std::size_t kEarlyHavesMax = 64;
  static constexpr std::size_t kPartnersKept = 64;  // of one payload; only connected peers exceed it
  static constexpr std::size_t kCopiesMax = 2;
  static constexpr Duration kRenewAfter = 60s;     // between refills of the allowances
  static constexpr Rate kStrangers{1, 15s, 8};     // retries of one owner that may dial random members
  static constexpr Rate kOffers{2500, 1s, 2500};   // one peer's messages other than `request` and `chunk`
  static constexpr std::size_t kOwnerCallers = 4;  // members that dial the owner in one round, if all are stalled
  static constexpr int kCrossingRoundTrips = 8;    // part of crossing_timeout()

  static constexpr ServiceCounter kCounters[] = {
      {"payloads_fetched", "Large payloads that this node has downloaded completely."},
      {"payloads_evicted", "Large payloads that were dropped or postponed to stay within the limits."},
      {"chunks_sent", "Chunks of large payloads sent to other members."},
      {"chunks_received", "Chunks of large payloads received, including duplicates and wrong ones."},
      {"chunks_wrong", "Received chunks that failed their proof or were not requested."},
      {"chunks_late", "Requests for chunks that timed out."},
      {"payload_reconnects", "Connections for payloads that were replaced after an address change or a silence."},
      {"payloads_not_handed_over", "Large payloads that no other member had confirmed when this node left."},
  };
  // 64 GiB, or 1 GiB on a 32-bit system.
  static constexpr std::int64_t kMemoryMax = std::int64_t{1} << (sizeof(std::size_t) > 4 ? 36 : 30);
  static constexpr ConfigKey kSettings[] = {
      {"payload_memory", std::int64_t{128} << 20, std::int64_t{2} * limits::kLargePayload, kMemoryMax,
       "Bytes of memory for payloads of more than 512 bytes, in events, messages and answers. This node's own payloads "
       "may use half. When it is full, the oldest payload of the member that uses the most is evicted. "
       "Calls have two separate budgets of this size: one for those that this node makes, and one for those it "
       "serves."}};

  explicit PayloadSwarm(const ServiceHost& host);

  void listen(Listener listener) override { listeners_.push_back(std::move(listener)); }
  bool has_room(std::size_t size) const noexcept override { return memory_.can_pin(size); }
  std::optional<Manifest> publish(const Payload& payload, const Lease& lease) override;
  Payload fetch(const Manifest& manifest, const Lease& lease) override;
  void note_forwarder(const Member& owner, const NodeId& forwarder) override { forwarders_.own(owner) = forwarder; }
  void knock(const Manifest& manifest, const Member& peer) override;
  void release(const Digest& root, const NodeId& peer) override;
  Payload find(const Digest& root) const override;
  std::size_t fetched(const Manifest& manifest, const NodeId& peer) const override;
  std::optional<PayloadView> view(const Digest& root) const override;
  std::vector<PayloadView> views() const override;
  const PayloadMemory& memory() const noexcept { return memory_; }

  Reading on_channel_message(const Member& from, Bytes bytes) override;
  void on_channel_room(const Member& member) override;
  void on_channel_closed(const NodeId& id) override;
  void on_member(const Member& member) override;
  void on_round_trip(const Member& member, Duration took) override;
  // An event outlives its origin's entry in the table, so newcomers still need its payload.
  void on_erase(const Member& member) override { memory_.end_leases(member.id(), /*keeps_complete=*/true); }
  bool delays_leave(LeaveStep step) const noexcept override;
  void hand_over(Heirs heirs) override;
  void on_leave_step(LeaveStep step) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;

  // Replaces the function that checks a chunk against its payload's root.
  using ChunkCheck = bool (*)(const PayloadContent& content, const PayloadMessage& chunk);
  void set_chunk_check(ChunkCheck check) noexcept { is_genuine_ = check; }

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, ReadsContacts, ReadsLive, UsesSampler,
                                UsesPublicRng, ReadsAblation, ReadsAddresses, ReadsLeaving, UsesOutputs, UsesServices>;

  // One member's part in one payload.
  struct Partner {
    ChunkSet offered;
    std::size_t chunks_left = 0;  // its allowance
    bool is_subscribed = false;   // it gets a `have` when this node has new chunks
    bool has_sent_have = false;   // on this connection, and has not declined since
    bool is_banned = false;       // it has sent a wrong chunk
  };
  struct RecipientKey {
    NodeId peer{}, owner{};  // as in Lease
    friend auto operator<=>(const RecipientKey&, const RecipientKey&) = default;
  };
  // A member that may download a private payload of this node.
  struct Recipient {
    Instant until;
    std::size_t chunks_left = 0;
  };
  struct Holding {
    PayloadContent content;
    std::map<NodeId, Partner> partners{};
    std::map<RecipientKey, Recipient> recipients{};
    ChunkSet reserved{};    // requested of a peer that is not late
    ChunkSet uploaded{};    // known to have reached another member
    Instant progress_at{};  // the last new chunk, or the start of the download
    Instant retry_at{};     // when more members are invited, unless a chunk arrives first
    Instant refill_at{};    // when the allowances are next refilled
    bool is_own = false;    // this node has published it
    bool has_retried = false;
    LeaveConfirmations confirmations{};  // see handover.cpp
    ChunkSet may_cross{};                // may be requested from other zones
    std::size_t crossing_timeouts = 0;   // the longest time without progress, in crossing timeouts

    bool is_offered() const noexcept {
      return std::ranges::any_of(partners, [](const auto& entry) { return !entry.second.offered.empty(); });
    }
    ChunkSet missing_offered_by(const NodeId& id) const {
      const auto partner = partners.find(id);
      return partner != partners.end() ? partner->second.offered - content.chunks() : ChunkSet{};
    }
  };
  using HoldingIndex = std::map<PayloadKey, Holding*>;
  struct Request {
    PayloadKey key;
    std::uint16_t index = 0;
    Instant at;               // when it was sent
    bool reserves = false;    // its chunk is in Holding::reserved, so no other peer is asked for it
    bool is_awaited = false;  // it counts in the owner's window until it times out, even if its payload is forgotten
    NodeId owner{};
    std::uint64_t open_bytes = 0;  // the owner's awaited bytes when it was sent, and its own
  };
  // One connection.
  struct Peer {
    std::vector<Request> requests;            // of this node, oldest first
    std::vector<PayloadMessage> unserved;     // its requests that wait for room in the channel
    std::vector<PayloadMessage> early_haves;  // its `have` for unknown payloads, oldest first
    std::set<PayloadKey> queued_haves;        // the payloads for which it is owed a `have`
    RequestWindow window;
    Gcra offer_limit;                              // enforces kOffers
    std::optional<Instant> resume_at;              // its channel is paused
    PayloadKey asked_last;                         // downloads take turns
    Duration round_trip{};                         // zero for a near peer
    std::optional<Endpoint> own_address, address;  // of the two ends, when the connection was last checked
    bool is_far = false;
    bool is_full = false;  // the channel's queue has no room until on_channel_room
  };

  // The extra window covers the requests that a peer repeats after its connection broke.
  static std::size_t allowance(const Holding& holding) noexcept {
    return kCopiesMax * chunk_count(holding.content.manifest().size) + RequestWindow::kSizeMax;
  }

  // swarm.cpp: leases and timers
  Holding* holding_of(const PayloadKey& key);
  static Partner& partner_of(Holding& holding, const NodeId& id);
  PayloadView view_of(const PayloadKey& key, const Holding& holding) const;
  void refill_allowances(Holding& holding);
  void apply_memory_changes();
  void update_holding(const PayloadKey& key);
  void update_has_source(const PayloadKey& key, const Holding& holding);
  const Member* forwarder_of(const PayloadKey& key) const;
  void invite_first_partners(const PayloadKey& key, Holding& holding, const Member* forwarder = nullptr);
  void forget(const PayloadKey& key);
  void retry(const PayloadKey& key, Holding& holding);
  void widen_search(const PayloadKey& key, Holding& holding);
  const Member& owner_or_self(const PayloadKey& key) const;
  void plan_retry(Holding& holding, Duration pause);
  void check_peer_timers(const NodeId& id, Peer& peer);
  void retry_stalled_downloads();
  void notify_listeners();
  SendResult send(const Member& to, const PayloadMessage& message);

  // handover.cpp
  bool needs_handover(const PayloadKey& key, const Holding& holding) const noexcept;

  // reconnect.cpp
  bool note_addresses(const Member& member, Peer& peer) const;
  bool is_silent(const Member& member, const Peer& peer) const;
  void check_routes();
  void reconnect(const Member& member);

  // across_zones.cpp
  Duration crossing_timeout() const;
  void plan_crossing(const PayloadKey& key, Holding& holding);
  const Member* source_in(Zones::Id zone);

  // uploads.cpp
  void invite(const PayloadKey& key, Holding& holding, const Member& member);
  void send_have(const PayloadKey& key, Holding& holding, const Member& member);
  void queue_haves(const PayloadKey& key, const Holding& holding);
  void send_queued_haves(const Member& member, Peer& peer);
  void on_have(const Member& from, const PayloadMessage& message);
  std::pair<Holding*, std::size_t*> find_upload(const NodeId& peer, const PayloadMessage& request);
  void serve(const Member& member, Peer& peer);

  // downloads.cpp
  void note_offer(const NodeId& id, const PayloadKey& key);
  void request_from(const Member& member);
  void request_from_all();
  void request_after(const Member& responder);
  std::uint64_t awaited_bytes(const NodeId& owner) const;
  bool request_one(const Member& member, Peer& peer, const PayloadKey& key, Holding& holding);
  std::size_t rarest(const Holding& holding, const ChunkSet& wanted);
  void unreserve(Request& request);
  void on_response(const Member& from, const PayloadMessage& message);
  void on_chunk(const PayloadKey& key, Holding& holding, const PayloadMessage& chunk);
  std::optional<Instant> timeout_at(const Peer& peer) const;

  Needs s_;
  ChunkCheck is_genuine_ = [](const PayloadContent& content, const PayloadMessage& chunk) {
    return content.verify(chunk.index, chunk.bytes, chunk.proof);
  };
  OwnCounters<kCounters> counters_;
  const Zones& zones_;
  Broadcast& broadcast_;
  PayloadMemory memory_;
  std::map<PayloadKey, Holding> holdings_;          // the resident payloads, and the public ones that wait
  HoldingIndex wanted_;                             // the incomplete holdings
  HoldingIndex downloads_;                          // the incomplete holdings that are resident
  std::map<NodeId, Peer> peers_;                    // at most one for each channel connection
  PerMember<bool> is_late_{s_.table};               // outlives the connection
  PerMember<Gcra> search_limits_{s_.table};         // enforces kStrangers for each owner
  PerMember<NodeId> forwarders_{s_.table};          // of owners
  PerMember<NodeId> suppliers_{s_.table};           // of owners: the peer that completed the last payload
  PerMember<Duration> silence_timeouts_{s_.table};  // how long a slow peer's connection may be silent
  RequestTimeout near_timeout_, far_timeout_;
  PerMember<DownlinkWindow> downlinks_{s_.table};  // of owners
  std::optional<Instant> downlink_opens_at_;       // a request waits for a window, until a response or this time
  Duration idle_round_trip_{};                     // the mean of the probes between downloads
  std::map<Zones::Id, NodeId> zone_sources_;       // the member that this node asks in each other zone
  std::vector<Listener> listeners_;
  std::vector<std::pair<PayloadKey, Payload>> completed_;  // the listeners have not been told yet
  Instant sweep_at_, haves_sent_at_, check_routes_at_;
  // For each partner, the downloads that it has offered. Liars can keep hundreds of others stalled, so a response must
  // not visit them all. request_from removes those without a missing chunk, and forget those whose holding it frees.
  std::map<NodeId, HoldingIndex> offers_;
  bool has_new_sources_ = false;  // waiting downloads may be able to start
  std::optional<Instant> haves_due_at_, retry_at_;
  bool has_requestable_chunks_ = false;  // chunks may be requested that could not be before
};

}  // namespace quorumor
