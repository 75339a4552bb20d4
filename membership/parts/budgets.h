// Every budget of what one member may make this node do, one for each channel (quotas.h). Buckets are separate, so a
// flood on one channel uses up no other channel's budget, nor that of another member.
//
//  * frames: above it a frame is dropped after authentication, before it is decoded (`over_limit`). The busiest honest
//    peer sends 70 a second: gossip every 20 ms under backlog, probes, acks, relays, answers.
//  * pings: above it a ping gets no ack; the rest of its frame counts. An honest peer probes all members in turn, and
//    pings a member that it doubts several times a period. A node that left a whole probe unanswered would be declared
//    dead: so the burst is enough for three last probes in a row, and in a small cluster, where each peer pings more,
//    for a minute of doubt. A larger burst would cost much where many flood: each ping of it is answered.
//  * hints: above it they are dropped. They make this node probe. An honest prober hints once for each failed probe.
//  * relays, by asker: above it requests are dropped, without a nack, and so are those of a flooder unless their target
//    is accused (membership/detect/relayer.h). A failed probe asks three members of all, an
//    observer verifies eight subjects a period at most.
//  * wants: above it a question for records gets no answer, and the asker tries another member.
//  * keys: above it no epoch key is given. A member that was away needs up to eight.
//  * news: signature checks that a peer's datagrams cause. It matters only while this node has many to make
//    (quotas.h).
//  * forgeries: above it the peer's rumors are skipped unverified; its probes, acks and requests are not. An honest
//    member passes on only what it has verified itself.
//  * syncs: above it a stream is refused as `busy`; probes by streams are not counted.
//  * claims, refutations, by origin: above them a claim is not verified, and its origin is asked for its newest one
//    later (membership/intake/late_claims.h). Every claim counts as a refutation does; a claim that ends no doubt and
//    that its origin has not brought itself counts as a claim too. An honest member refutes once a second at most, and
//    has other news of itself once in minutes.
//  * accusations, by accuser, in subjects that it accuses again: above it they are dropped unverified. After
//    two refutations an accuser does not count for ten minutes, so little is lost. An honest observer accuses a member
//    again and again only if that member's datagrams do not arrive, and that member refutes: its own node allows less.
//  * events, by origin: above it they are dropped unverified, and fetched later (services/events/events.h). All members
//    share 50 a second in the long run, so that it does not matter how many of them flood; a member of a small cluster
//    has 10. Its own node allows less, because jitter on the way makes bursts.
//  * answers, by the peer that answers a query, or confirms an answer: above it they are dropped, and sent again. An
//    honest peer answers a query twice, and its own node has 16 queries under way at most.
//  * knocks, by the member that asks: short answers to an address that it claims and has not proven. A thousand members
//    that answer a liar's queries send 16 KB a second to an address that is not its own.
//
// Honest members spread their requests over all others. So the long-run rate of relays and wants shrinks in a large
// cluster (`Crowd`); bursts do not.
//
// Other limits have another shape: bytes of gossip (membership/spread/byte_budget.h, set by the operator), epochs
// (services/keys/epoch_pace.h, by the cluster's minimum interval), relayed pings to one target
// (membership/detect/relay_budget.h), what addresses may do that have not authenticated (node/io/).
#pragma once

#include "base/gcra.h"
#include "membership/parts/channel.h"

namespace quorumor {

// What budgets depend on: the detector's period (Config::probe_interval), and how many members share the work.
struct Crowd {
  Duration period = 1s;
  std::size_t live = 1;

  constexpr std::int64_t over(std::size_t each, std::int64_t most) const noexcept {
    return std::clamp<std::int64_t>(static_cast<std::int64_t>(live / each), 1, most);
  }
};

namespace budgets {

inline constexpr Rate kFrames{200, 1s, 400};
inline constexpr Rate kRelayedPings{2, 1s, 4};  // per asker and target
inline constexpr Rate kKeys{1, 1s, 8};
inline constexpr Rate kNews{100, 1s, 400};
inline constexpr Rate kForgeries{1, 10s, 5};
inline constexpr Rate kSyncs{1, 2s, 8};
inline constexpr Rate kClaims{1, 10s, 24};
inline constexpr Rate kRefutations{1, 1s, 5};
inline constexpr Rate kAccusations{1, 10s, 24};
inline constexpr Rate kOwnAccusations{1, 12s, 18};  // of members that have refuted this node
inline constexpr Rate kAnswers{16, 1s, 64};
inline constexpr Rate kKnocks{1, 10s, 4};
inline constexpr Rate kRefusals{1, 60s, 5};  // refused strangers that operators are told of, per reason

constexpr Rate pings(const Crowd& c) {
  // In the smallest clusters a peer's probes alone take one a period; each second ping after a loss comes on top.
  return {c.live < 8 ? 2U : 1U, c.period * c.over(4, 12), c.live < 16 ? 200U : 64U};
}
constexpr Rate hints(const Crowd& c) { return {1, 2 * c.period * c.over(8, 5), 12}; }
constexpr Rate relays(const Crowd& c) { return {2, c.period * c.over(6, 12), 60}; }
constexpr Rate wants(const Crowd& c) { return {2, Duration{1s} * c.over(4, 12), c.live < 16 ? 40U : 12U}; }

constexpr Rate events(const Crowd& c) { return {50, Duration{1s} * std::max<std::int64_t>(c.over(1, 500), 5), 100}; }
constexpr Rate own_events(const Crowd& c) { return {40, Duration{1s} * std::max<std::int64_t>(c.over(1, 500), 5), 50}; }
// The rate of `events`, with a burst of what that rate allows in the longest TTL. No more can be live at once than an
// origin has room for in the store (services/events/event_store.h).
constexpr Rate event_backlog(const Crowd& c) {
  const std::int64_t sharing = std::max<std::int64_t>(c.over(1, 500), 5);
  return {50, Duration{1s} * sharing,
          static_cast<std::uint32_t>(std::min<std::int64_t>(100 + 50 * 3600 / sharing, 4608))};
}
// Events that syncs send to one peer: enough for the backlogs of four busy origins at once.
inline constexpr Rate kEventsSynced{256, 1s, 16'384};

constexpr Rate of(Channel channel, const Crowd& crowd) {
  switch (channel) {
    case Channel::frames: return kFrames;
    case Channel::pings: return pings(crowd);
    case Channel::hints: return hints(crowd);
    case Channel::relays: return relays(crowd);
    case Channel::wants: return wants(crowd);
    case Channel::keys: return kKeys;
    case Channel::news: return kNews;
    case Channel::forgeries: return kForgeries;
    case Channel::syncs: return kSyncs;
    case Channel::claims: return kClaims;
    case Channel::refutations: return kRefutations;
    case Channel::accusations: return kAccusations;
    case Channel::answers: return kAnswers;
    case Channel::events: break;
  }
  return events(crowd);
}

static_assert(own_events({}).burst() < events({}).burst(), "an honest origin stays below what others take");
static_assert(pings({1s, 1000}).burst() > 3 * 18, "a last probe pings 18 times at most (membership/detect/probes.h)");
static_assert(relays({}).burst() + pings({}).burst() + wants({}).burst() < kFrames.burst(),
              "requests alone must not use up a peer's frames");

}  // namespace budgets
}  // namespace quorumor
