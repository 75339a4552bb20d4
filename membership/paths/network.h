// NAT traversal: finds and keeps a path to every member (docs/protocol/paths.md). Start reading this folder here.
// `Network` passes each path message to the state machine that it concerns, responds to challenges, and states this
// node's reach in its claim.
//
// Terms:
//  * A *path* is an IP address, a relay or a stream by which frames reach a member (membership/parts/routing/paths.h).
//  * A *challenge* carries an unguessable token. A *response* that repeats the token *validates*, or proves, the path.
//  * A *hidden* member is behind NAT or a firewall. A *narrow* one has a small MTU.
//  * A member's *reach* states whether it is hidden, narrow or without UDP, and names its relays.
//  * A *hold* asks a member to be the sender's relay. The answer is a *held* message.
//  * A *detour* is a relay that only one pair of members uses.
//  * A *mapping* is the entry in a NAT router or firewall that lets answers in after a datagram has gone out.
//  * A *carry* message wraps a sealed datagram for the member `to`. Its `hops` counts the relays that have passed it
//  on.
//  * A challenge's *route* says where to respond: at its `source`, through a `relay`, or also at the asker's `claimed`
//    address.
//  * Each machine has a token generator, `tokens_`, with its own secret key. `next(member, path)` makes a token, and
//    `proves` tests whether a token was made for that member and path. The path may be left open with std::nullopt.
//
// Files:
//  * routes.h records the path in use for each member.
//  * exposure.h finds out this node's reach.
//  * own_relays.h is the client side of a relay, and carrier.h is the server side.
//  * puncher.h does UDP hole punching, and path_finder.h searches for other addresses and detours.
//  * tunnels.h runs connections in frames, with reliable_stream.h as their transport.
//  * assembler.h reassembles datagrams that were split for a narrow network link.
#pragma once

#include "membership/paths/assembler.h"
#include "membership/paths/carrier.h"
#include "membership/paths/path_finder.h"
#include "membership/paths/puncher.h"
#include "membership/paths/tunnels.h"
#include "membership/state/self_claim.h"
#include "membership/streams/channels.h"

#include <functional>

namespace quorumor {

class Network final : public Service, private PathKeeper {
 public:
  static constexpr ChannelId kFrameChannel = Channels::kFrameChannel;
  static constexpr ServiceDeclaration kDeclaration{.name = "paths", .stream_channel = kFrameChannel};
  // Limits one member's challenges, holds, offers, dial backs and new tunnels.
  // An honest check (exposure.h) sends four a second.
  static constexpr Rate kRequestRate{10, 1s, 40};
  // Limits responses to an address that a member claims and has not proved, because it may be a stranger's.
  static constexpr Rate kClaimedAddressRate{1, 5s, 2 * Exposure::kConclusiveResponses};
  // Limits the dials that all members together can ask for. Channels::kDials limits those of one.
  static constexpr Rate kDialBackRate{4, 1s, 32};
  static constexpr Duration kClaimInterval = 1s;  // members accept one claim a second

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, UsesContacts,
                                ReadsJoined, ReadsLeaving, ReadsAblation, UsesSampler, UsesPublicRng, UsesPolicy,
                                UsesCounters, UsesLinks, UsesOutputs, UsesServices>;

  // A datagram that came inside path messages. It is valid until the next one is opened.
  struct Inner {
    Endpoint from;
    Bytes datagram;
  };

  // `reach` is this node's own, which this class updates. It must be the same object that `needs` reads.
  Network(const Needs& needs, Reach& reach, SelfClaim& self, Sender& sender, Connections& connections,
          Channels& channels);
  // Where frames from streams go. Must be called before the first connection.
  void set_receiver(std::function<void(const Endpoint&, Bytes)> receive) { receive_ = std::move(receive); }

  // Handles an authenticated path message. Returns the datagram in it, if that is complete and for this node.
  std::optional<Inner> on_path_message(const Member& sender, const Endpoint& from, const path::Message& message);
  // Sees each event of the driver's streams first. Returns true if Connections must not get it.
  bool on_stream(StreamId id, const StreamEvent& event);
  // This node's addresses have changed.
  void on_moved();
  NetworkView view() const;

  // The core calls on_erase, on_timer and next_deadline as it does for all services.
  void on_start() override { routes.route_all(); }
  void on_erase(const Member& member) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  Reading on_channel_message(const Member& peer, Bytes datagram) override;
  void on_effect(const Effect& effect) override;
  void on_gap() override { relays_.refresh(); }
  void on_backlog() { carrier_.on_backlog(); }
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;

 private:
  struct Budgets {
    Gcra requests, claimed_address_responses;
  };
  void send_in_stream(const Member& to, Bytes datagram) override;
  void on_sent_to_hidden(const Member& to) override;
  void on_stream_ended(const StreamEnded& ended);
  // Handles the messages that count against kRequestRate.
  void on_request(const Member& sender, const Endpoint& from, const path::Message& message);
  void respond(const Member& asker, const Endpoint& from, const path::Challenge& challenge);
  void dial_back(const Member& requester, const path::DialBack& request);
  void forward_for(const Member& sender, const Endpoint& from, const path::Carry& carry);
  bool is_active() const noexcept { return s_.joined && !s_.leaving; }
  bool is_claim_outdated() const;
  // Adopts the present findings and relays as this node's reach, and signs a new claim with it.
  void publish_reach();

  Needs s_;
  Reach& reach_;
  SelfClaim& self_;
  Sender& sender_;
  Channels& channels_;

 public:
  Routes routes{s_};
  Tunnels tunnels;

 private:
  Carrier carrier_{s_, sender_, routes};
  Exposure exposure_{s_, sender_, routes};
  OwnRelays relays_{s_, sender_, exposure_.found()};
  Puncher puncher_{s_, sender_, routes, relays_};
  PathFinder finder_{s_, sender_, routes};
  Assembler assembler_;
  PerMember<Budgets> budgets_{s_.table};
  Gcra dial_backs_;
  std::function<void(const Endpoint&, Bytes)> receive_;
  NodeId probe_relay_{};             // the sender of the last `relayed` message
  std::optional<Instant> claim_at_;  // when the outdated claim will be replaced
  Instant claimed_at_ = Instant::min();
};

}  // namespace quorumor
