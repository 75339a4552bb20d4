#include "membership/paths/network.h"

#include "membership/detect/probe_cycle.h"

#include <algorithm>

namespace quorumor {

Network::Network(const Needs& needs, Reach& reach, SelfClaim& self, Sender& sender, Connections& connections,
                 Channels& channels)
    : s_(needs), reach_(reach), self_(self), sender_(sender), channels_(channels), tunnels(s_, sender, connections) {
  s_.services.add(kDeclaration, *this);
  sender.set_keeper(*this);
}

std::optional<Network::Inner> Network::on_path_message(const Member& sender, const Endpoint& from,
                                                       const path::Message& message) {
  carrier_.on_source(sender, from);
  if (const auto* const carry = std::get_if<path::Carry>(&message)) {
    if (is_relayed(from)) return std::nullopt;  // relays pass a frame on, and never nest it
    if (carry->to == s_.id()) return Inner{by_relay(sender.id()), carry->datagram};
    forward_for(sender, from, *carry);
  } else if (const auto* const part = std::get_if<path::Part>(&message)) {
    if (const auto whole = from.is_ip() ? assembler_.add(sender.id(), from, *part) : std::nullopt)
      return Inner{from, *whole};
  } else if (const auto* const segment = std::get_if<path::Segment>(&message);
             segment != nullptr && !Tunnels::opens(*segment)) {
    tunnels.on_segment(sender, from, *segment);
  } else if (const auto* const response = std::get_if<path::Response>(&message)) {
    if (response->token == Sequence{}) carrier_.on_keepalive(sender, from);
    // Each machine has its own key for tokens, and ignores the responses to the others' challenges.
    carrier_.on_response(sender, from, response->token);
    exposure_.on_response(sender, from, *response);
    relays_.on_response(sender, from, response->token);
    puncher_.on_response(sender, from, response->token);
    finder_.on_response(sender, from, response->token);
  } else if (const auto* const held = std::get_if<path::Held>(&message)) {
    relays_.on_held(sender, *held);
  } else {
    on_request(sender, from, message);
  }
  return std::nullopt;
}

void Network::forward_for(const Member& sender, const Endpoint& from, const path::Carry& carry) {
  carrier_.on_carry(sender, from, carry);
  // This node searches for a path to the target only on behalf of senders that depend on relays. Otherwise the relayed
  // challenges of one search would start further searches.
  const bool depends_on_relays = carry.hops == 0 && (has_relays(sender) || reach_of(sender).lacks_udp);
  const Member* const target = depends_on_relays ? s_.table.find(carry.to) : nullptr;
  if (target != nullptr && s_.config.relay_bandwidth != 0) finder_.on_traffic(*target);
}

void Network::on_request(const Member& sender, const Endpoint& from, const path::Message& message) {
  if (!budgets_.own(sender).requests.take(s_.now, kRequestRate)) {
    ++s_.counters.dropped[static_cast<std::size_t>(DropReason::over_limit)];
  } else if (const auto* const challenge = std::get_if<path::Challenge>(&message)) {
    respond(sender, from, *challenge);
    if (is_relayed(from) && challenge->route == path::Challenge::Route::source)
      finder_.on_carried(sender, member_of(from));
  } else if (const auto* const segment = std::get_if<path::Segment>(&message)) {
    if (is_relayed(from)) finder_.on_carried(sender, member_of(from));
    // TCP gets a head start. The sender repeats the segment, which leaves time for the tunnel.
    const Duration head_start = std::min(Tunnels::kTcpHeadStart, 2 * s_.config.probe_timeout);
    if (!channels_.is_dialling_back(sender.id(), head_start)) tunnels.on_segment(sender, from, *segment);
  } else if (const auto* const request = std::get_if<path::DialBack>(&message)) {
    dial_back(sender, *request);
  } else if (const auto* const offer = std::get_if<path::Offer>(&message)) {
    puncher_.on_offer(sender, from, *offer);
  } else {  // a hold
    exposure_.on_asked_to_relay(sender, from);
    carrier_.on_hold(sender, from);
  }
}

// The address must be the requester's claimed one, and proven. So a liar cannot direct a dial at another host.
// Channels closes the connection if another identity answers.
void Network::dial_back(const Member& requester, const path::DialBack& request) {
  const auto address = dial_address_of(s_, requester);
  if (reach_.relays.empty() || !is_active() || channels_.connection_to(requester.id()) != nullptr) return;
  if (!address || !address->is_ip() || !claims(requester, *address) || s_.contacts[requester].proven != address) return;
  if (!dial_backs_.allows(s_.now, kDialBackRate)) return;
  channels_.dial_back(requester, request.is_for_calls);
  // A request that Channels has refused costs nothing, so one member cannot use up the rate.
  if (channels_.connection_to(requester.id()) != nullptr) dial_backs_.take(s_.now, kDialBackRate);
}

// A response is padded to the size of its challenge, so that it tests the MTU in both directions.
void Network::respond(const Member& asker, const Endpoint& from, const path::Challenge& challenge) {
  using Route = path::Challenge::Route;
  path::Response response{challenge.token, /*observed=*/std::nullopt, challenge.size};
  if (challenge.route == Route::relay)
    return static_cast<void>(sender_.send(asker, response, by_relay(challenge.relay)));
  if (from.is_ip()) response.observed = from;
  const Connection* const connection = is_stream(from) ? channels_.connection_to(asker.id()) : nullptr;
  if (connection != nullptr && connection->is_inbound()) response.observed = connection->endpoint;
  sender_.send(asker, response, from);
  if (challenge.route == Route::source) return puncher_.on_challenge(asker, from);
  // The asker also wants a response at its claimed address. A leased address must not stand in for that one, or a
  // hidden asker would conclude that it is reachable.
  auto claimed = endpoint_of(s_, asker);
  if (claimed && routes.lease_of(asker) != nullptr && !claims(asker, *claimed)) {
    const Endpoints all = endpoints_of(s_, asker);
    claimed = all.empty() ? std::nullopt : std::optional(all.front());
  }
  response.size = 0;
  if (claimed && budgets_.own(asker).claimed_address_responses.take(s_.now, kClaimedAddressRate))
    sender_.send(asker, response, *claimed);
}

// Drops the frame if its connection is a tunnel or would have to be one: a tunnel runs in frames, so it cannot carry
// them. A hidden member dials a TCP connection itself, and a tunnel in that connection's place is closed.
void Network::send_in_stream(const Member& to, Bytes datagram) {
  const Connection* const connection = channels_.connection_to(to.id());
  if (connection != nullptr && tunnels.is_tunnelled(connection->id)) {
    if (path_to(s_, to) == by_stream(to.id())) channels_.close_soon(to.id());
    return;
  }
  if (connection == nullptr && dial_address_of(s_, to) == by_stream(to.id())) return;
  channels_.send(to, kFrameChannel, datagram);
  channels_.on_frames(to.id());  // connections that carry frames count against a limit of their own
}

Reading Network::on_channel_message(const Member& peer, Bytes datagram) {
  const Connection* const connection = channels_.connection_to(peer.id());
  if (connection == nullptr || tunnels.is_tunnelled(connection->id)) return Reading::taken;
  channels_.on_frames(peer.id());
  receive_(by_stream(peer.id()), datagram);
  return Reading::taken;
}

void Network::on_sent_to_hidden(const Member& to) {
  finder_.on_traffic(to);
  if (has_relays(to) && kind_of_path(s_, to) != PathKind::none) puncher_.on_sent(to);
}

// Looks for signs that a path is broken. A frame without `from` is part of an indirect probe: it was inside the
// `relayed` message that this function saw just before.
void Network::on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) {
  if (message.kind == MessageKind::relayed) probe_relay_ = sender.id();
  if (from) carrier_.on_source(sender, *from);
  if (from && is_relayed(*from)) finder_.on_carried(sender, member_of(*from));
  if (!from) {
    const bool is_only_answer = message.kind == MessageKind::ack && !s_.contacts[sender].answered_last_ping;
    if (is_only_answer || kind_of_path(s_, sender) == PathKind::none) finder_.on_doubt(sender, probe_relay_);
  }
  if (message.kind != MessageKind::ping) return;
  if (from && is_relayed(*from) && member_of(*from) != sender.id()) relays_.on_probed_through(member_of(*from));
  if (!from && is_active() && reach_.relays.empty()) exposure_.on_probed_indirectly();
}

// The address of a seed may be the only one at which this node can reach that member.
void Network::on_stream_ended(const StreamEnded& ended) {
  const Member* const peer = ended.succeeded && !ended.inbound ? s_.table.find(ended.peer) : nullptr;
  if (peer == nullptr || !peer->body || !ended.endpoint.is_ip() || claims(*peer, ended.endpoint)) return;
  if (ended.purpose != StreamPurpose::join || !may_send_to(s_, ended.endpoint)) return;
  routes.on_dialled(*peer, ended.endpoint);
  finder_.on_doubt(*peer);
}

void Network::on_effect(const Effect& effect) {
  if (const auto* const ended = std::get_if<StreamEnded>(&effect)) on_stream_ended(*ended);
  if (const auto* const changed = std::get_if<BodyChanged>(&effect)) {
    if (const Member* const member = s_.table.find(changed->member)) routes.route(*member);
    relays_.on_changed(changed->member);
  } else if (!is_active()) {
    return;
  } else if (std::holds_alternative<SelfAccused>(effect)) {
    exposure_.on_accused();
    relays_.on_accused();
  } else if (const auto* const probe = std::get_if<ProbeResult>(&effect); probe != nullptr && probe->by_stream) {
    if (probe->answered) exposure_.on_doubt();
  } else if (const auto* const ended = std::get_if<StreamEnded>(&effect); ended != nullptr && !ended->succeeded) {
    if (is_stream(ended->endpoint) && !ended->refusal) exposure_.on_doubt();  // the MTU may have shrunk
  }
}

bool Network::on_stream(StreamId id, const StreamEvent& event) {
  if (event.kind == StreamEvent::Kind::connected && (id & kInboundStream) != 0) exposure_.on_dialled();
  // A tunnel is about to replace a dial that has failed, and needs a path that works.
  const bool has_failed = event.kind == StreamEvent::Kind::closed;
  if (const Member* const peer = has_failed ? tunnels.standby_peer_of(id) : nullptr) finder_.on_doubt(*peer);
  return tunnels.intercepts(id, event);
}

void Network::on_moved() {
  exposure_.on_moved();
  relays_.on_moved();
}

void Network::on_erase(const Member& member) {
  routes.on_erase(member);
  puncher_.on_erase(member);
  finder_.on_erase(member);
}

bool Network::is_claim_outdated() const {
  const Exposure::Findings& found = exposure_.found();
  const auto relays = relays_.granted();
  return found.is_hidden() != reach_.is_hidden || found.is_narrow != reach_.is_narrow ||
         found.lacks_udp != reach_.lacks_udp ||
         !std::equal(relays.begin(), relays.end(), reach_.relays.begin(), reach_.relays.end());
}

void Network::publish_reach() {
  const Exposure::Findings& found = exposure_.found();
  const auto relays = relays_.granted();
  const bool regains_udp = reach_.lacks_udp && !found.lacks_udp;
  reach_ = {found.is_hidden(), found.is_narrow, found.lacks_udp, {relays.begin(), relays.end()}};
  // This also ends the leases of clients that do not name this node. If it is hidden now, they never will.
  routes.route_all();
  // Hidden members are out of reach until their relays' addresses are proven, so unproven paths get a ping soon.
  if (regains_udp) s_.services.get<ProbeCycle>().prove_all();
  claimed_at_ = s_.now;
  self_.advance();
  relays_.refresh();  // this node's earlier claim may have ended their leases
}

void Network::on_timer() {
  routes.on_timer();
  tunnels.on_timer();
  puncher_.on_timer();
  finder_.on_timer();
  if (!is_active()) return;
  exposure_.on_timer();
  relays_.on_timer();
  if (!is_claim_outdated()) return claim_at_.reset();
  // The short wait lets the relays of one draw share one claim.
  if (!claim_at_) claim_at_ = std::max(s_.now + s_.config.probe_timeout / 2, claimed_at_ + kClaimInterval);
  if (s_.now < *claim_at_) return;
  claim_at_.reset();
  publish_reach();
}

std::optional<Instant> Network::next_deadline() const {
  std::optional<Instant> next = routes.next_deadline();
  keep_earlier(next, tunnels.next_deadline());
  keep_earlier(next, puncher_.next_deadline());
  keep_earlier(next, finder_.next_deadline());
  if (!is_active()) return next;
  keep_earlier(next, exposure_.next_deadline());
  keep_earlier(next, relays_.next_deadline());
  if (is_claim_outdated()) keep_earlier(next, claim_at_.value_or(s_.now));
  return next;
}

NetworkView Network::view() const {
  // The fields are: hidden, has UDP, public address, the names of its relays, and the number of its clients.
  NetworkView out{reach_.is_hidden, !reach_.lacks_udp, exposure_.found().observed, /*relays=*/{}, routes.clients()};
  if (out.observed && relays_.observed()) out.observed = relays_.observed();
  for (const NodeId& id : reach_.relays) {
    if (const Member* const relay = s_.table.find(id)) out.relays.emplace_back(relay->credential->credential.name);
  }
  return out;
}

}  // namespace quorumor
