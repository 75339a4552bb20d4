// The membership protocol's budgets of what one member may make this node do, one for each channel (quotas.h). Buckets
// are separate, so a flood on one channel uses up no other channel's budget, nor that of another member.
//
//  * frames: above it a frame is dropped after authentication, before it is decoded (`over_limit`). The busiest honest
//    peer sends 70 a second: gossip every 20 ms under backlog, probes, acks, relays, answers.
//  * pings: above it a ping gets no ack; the rest of its frame counts. An honest peer probes all members in turn, and
//    pings a member that it doubts several times a period. A node that left a whole probe unanswered would be declared
//    dead: so the burst is enough for three last probes in a row, and in a small cluster, where each peer pings more,
//    for a minute of doubt. A larger burst would cost much where many flood: each ping of it is answered.
//  * hints: above it they are dropped. They make this node probe. An honest member paces its own.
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
//    has other news of itself once in minutes. The burst of refutations is all that an origin allows itself
//    (membership/state/tag_pacer.h), because it cannot control how its claims bunch: a paused node reads those of many
//    seconds at once, and a restart adds claims that cannot wait.
//  * accusations, by accuser, in subjects that it accuses again: above it they are dropped unverified. After
//    two refutations an accuser does not count for ten minutes, so little is lost. An honest observer accuses a member
//    again and again only if that member's datagrams do not arrive, and that member refutes: its own node allows less.
//
// Honest members spread their requests over all others. So the long-run rate of relays and wants shrinks in a large
// cluster (`Crowd`); bursts do not.
//
// Other limits have another shape: bytes of gossip (membership/spread/byte_budget.h, set by the operator), epochs
// (services/keys/epoch_pace.h, by the cluster's minimum interval), relayed pings to one target
// (membership/detect/relay_budget.h), what addresses may do that have not authenticated (node/io/).
#pragma once

#include "base/gcra.h"
#include "membership/parts/limits/channel.h"
#include "wire/features.h"

namespace quorumor {

// What budgets depend on: the detector's period (Config::probe_interval), and how many members share the work.
struct Crowd {
  Duration period = 1s;
  std::size_t live = 1;
  std::uint32_t event_rate = kEventRateDefault;  // of the whole cluster, per second

  // Events a second above the default. Each may take one more frame, and takes one more signature check.
  constexpr std::uint32_t more_events() const noexcept { return event_rate - kEventRateDefault; }
  constexpr std::int64_t over(std::size_t each, std::int64_t most) const noexcept {
    return std::clamp<std::int64_t>(static_cast<std::int64_t>(live / each), 1, most);
  }
};

struct Budget {
  std::string_view name;  // unique; in `quorumor peers` and metrics
  Rate (*rate)(const Crowd&);
};

namespace budgets {

inline constexpr Rate kRelayedPings{2, 1s, 4};  // per asker and target
inline constexpr Rate kKeys{1, 1s, 8};
inline constexpr Rate kForgeries{1, 10s, 5};
inline constexpr Rate kSyncs{1, 2s, 8};
inline constexpr Rate kClaims{1, 10s, 24};
inline constexpr Rate kRefutations{1, 1s, 14};
inline constexpr std::uint32_t kRefutationsInFlood = 5;  // the burst while the origin floods, or this node is flooded
inline constexpr Rate kAccusations{1, 10s, 24};
inline constexpr Rate kOwnAccusations{1, 12s, 18};  // of members that have refuted this node
inline constexpr Rate kRefusals{1, 60s, 5};         // refused strangers that operators are told of, per reason

// A rate a second, raised with the cluster's event rate.
constexpr Rate with_events(std::uint32_t each_second, std::uint32_t burst, const Crowd& c) {
  const std::uint32_t more = c.more_events() + c.more_events() / 4;
  return {each_second + more, 1s, burst + 2 * more};
}
constexpr Rate frames(const Crowd& c) { return with_events(200, 400, c); }
constexpr Rate news(const Crowd& c) { return with_events(100, 400, c); }
inline constexpr Rate kFrames = frames({}), kNews = news({});

constexpr Rate pings(const Crowd& c) {
  // In the smallest clusters a peer's probes alone take one a period; each second ping after a loss comes on top.
  return {c.live < 8 ? 2U : 1U, c.period * c.over(4, 12), c.live < 16 ? 200U : 64U};
}
constexpr Rate hints(const Crowd& c) { return {1, 2 * c.period * c.over(8, 5), 12}; }
constexpr Rate relays(const Crowd& c) { return {2, c.period * c.over(6, 12), 60}; }
constexpr Rate wants(const Crowd& c) { return {2, Duration{1s} * c.over(4, 12), c.live < 16 ? 40U : 12U}; }

template <const Rate& Fixed>
constexpr Rate always(const Crowd&) {
  return Fixed;
}

// In the order of Channel.
inline constexpr Budget kOfMembership[] = {
    {"frames", frames},
    {"pings", pings},
    {"hints", hints},
    {"relays", relays},
    {"wants", wants},
    {"keys", always<kKeys>},
    {"news", news},
    {"forgeries", always<kForgeries>},
    {"syncs", always<kSyncs>},
    {"claims", always<kClaims>},
    {"refutations", always<kRefutations>},
    {"accusations", always<kAccusations>},
};

static_assert(std::size(kOfMembership) == static_cast<std::size_t>(Channel::accusations) + 1);
static_assert(pings({1s, 1000}).burst() > 3 * 21, "a last probe pings 21 times at most (membership/detect/probes.h)");
static_assert(relays({}).burst() + pings({}).burst() + wants({}).burst() < kFrames.burst(),
              "requests alone must not use up a peer's frames");

}  // namespace budgets
}  // namespace quorumor
