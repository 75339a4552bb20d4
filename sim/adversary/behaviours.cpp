// The table of all behaviours: what scenarios may name, what each is, and what is meant to stop it today.
#include "sim/adversary/families.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr std::string_view kClaims = "a rate limit on each origin's claims; the newest is requested later";
constexpr std::string_view kPlaces = "limits on unauthenticated streams; new streams replace idle ones";

constexpr Behaviour insider(std::string_view name, std::string_view what, std::string_view against,
                            std::string_view parameters, Maker* make) {
  return {name, what, against, true, false, true, parameters, make};
}
constexpr Behaviour outsider(std::string_view name, std::string_view what, std::string_view against,
                             std::string_view parameters, Maker* make) {
  return {name, what, against, false, false, true, parameters, make};
}
constexpr Behaviour at_target(Behaviour b) {
  b.needs_target = true;
  return b;
}
constexpr Behaviour out_of_bounds(Behaviour b) {
  b.in_bounds = false;
  return b;
}
constexpr Behaviour cutting(Behaviour b) {
  b.cuts_links = true;
  return b;
}

constexpr Behaviour drawn_apart(Behaviour b) {
  b.drawn_apart = true;
  return b;
}
constexpr Behaviour behind_nat(Behaviour b) {
  b.needs_nat = true;
  return drawn_apart(b);
}
constexpr Behaviour on_data(Behaviour b) {
  b.needs_data = true;
  return drawn_apart(b);
}
constexpr Behaviour on_views(Behaviour b) {
  b.needs_views = true;
  return drawn_apart(b);
}
constexpr Behaviour twinned(Behaviour b) {
  b.needs_twins = true;
  return on_views(b);
}

constexpr Behaviour kBehaviours[] = {
    // --- accusers ---
    insider("false-accuser", "accuses random members, and tells 64 members at a time",
            "observers, k witnesses, muting, refutation", "target, rate", make_false_accuser),
    insider("victim-accuser", "keeps accusing the targets, or one random member",
            "k witnesses, muting, refutation, last probes", "target, rate", make_victim_accuser),
    insider("observer-accuser", "accuses the targets' observers, to disable them",
            "observers of observers, muting, refutation", "target, rate", make_observer_accuser),
    // --- who does less ---
    insider("silent", "drops relays, hints, rumors and questions, and accuses nobody",
            "spare observers, several relays", "", make_silent),
    insider("selective", "ignores all streams, and datagrams from the targets (or `share` of all members)",
            "relays, k witnesses, refutation", "target or share", make_selective),
    insider("delayer", "delays everything that it sends by `delay`", "adaptive timeouts, refutation", "delay",
            make_delayer),
    insider("sybils", "restart in `count` (1) network prefixes, and go silent",
            "peers are chosen uniformly, and spread over networks", "count", make_sybils),
    // --- joins and syncs ---
    insider("sync-omitter", "leaves the targets (or `share` of all members) out of joins and syncs",
            "gossip, digests in pings, syncs with two more members", "target or share", make_sync_omitter),
    insider("sync-hider",
            "omits revocations and the targets (or `share` of all members) from joins and syncs, and echoes the newest "
            "node's digest to hide the difference",
            "a digest check with two other members after each sync", "target or share, rate", make_sync_hider),
    insider("sync-stale", "sends outdated claims in joins and syncs", "order of claims, digests in pings", "target",
            make_sync_stale),
    insider("sync-flooder", "adds `count` (500) valid claims of its own to each message of a join or sync",
            "limits on records per session, on syncs and on claims", "count", make_sync_flooder),
    // --- about themselves ---
    insider("equivocator",
            "signs two claims at one coordinate and sends each to half of the members; once evicted, tries a newer "
            "credential for the same key",
            "the two claims are a proof that bans its key", "rate", make_equivocator),
    insider("proof-forger", "sends proofs against honest members, each with one bad signature",
            "all three signatures are checked", "target, rate", make_proof_forger),
    insider("incarnation-inflator", "issues ever newer claims, a million incarnations apart", kClaims, "rate",
            make_incarnation_inflator),
    insider("generation-inflator", "keeps announcing restarts", kClaims, "rate", make_generation_inflator),
    // --- floods ---
    insider("frame-flooder", "floods the targets with pings", "a budget of frames for each peer", "target, rate",
            make_frame_flooder),
    insider("rumor-flooder", "sends forged claims of other members, four per datagram",
            "a budget of forgeries for each peer", "target, rate", make_rumor_flooder),
    insider("accusation-flooder", "sends ever different accusations of 24 members each",
            "observers, muting, a budget of accusations for each accuser", "target, rate", make_accusation_flooder),
    insider("hint-flooder", "asks the targets to probe healthy members",
            "a budget of hints for each sender, 8 probes a period", "target, rate", make_hint_flooder),
    insider("relay-flooder", "asks relays to forward garbage to the targets",
            "a budget for each requester; 20 forwards a second for each relay and target", "target, rate",
            make_relay_flooder),
    insider("stream-flooder", "opens syncs and channels from a member's address, and keeps them open", kPlaces,
            "target, rate", make_stream_flooder),
    insider("event-flooder", "broadcasts events of its own", "a budget of events for each origin", "target, rate",
            make_event_flooder),
    // --- who knows whom ---
    out_of_bounds(insider("eclipser", "shows new nodes (or the targets) only its accomplices",
                          "one honest seed; otherwise the census reveals that most members are missing", "target, rate",
                          make_eclipser)),
    at_target(insider("zombie", "keeps crashed targets alive with up to `count` refutations signed in advance",
                      "observers, once the stored refutations run out", "target, count, rate", make_zombie)),
    insider("hoarder", "replays accusations long after they were refuted",
            "accusations of an old claim are dropped unverified", "target, rate", make_hoarder),
    insider("replayer-insider", "keeps replaying all members' claims", "known claims are dropped unverified",
            "target, rate", make_insider_replayer),
    // --- keymasters ---
    insider("keymaster-withholder", "announces an epoch and gives its key to nobody; it needs the role keymaster",
            "an epoch without a key is never used, and the next real one replaces it", "", make_keymaster_withholder),
    drawn_apart(insider("keymaster-phantom",
                        "announces epochs that name a revocation which nobody has; it needs the role keymaster",
                        "the announcement waits for its revocations, for at most ten minutes", "rate",
                        make_keymaster_phantom)),
    drawn_apart(insider(
        "keymaster-extremist",
        "announces minimum intervals of a century, of zero, and of the maximum allowed; it needs the role keymaster",
        "parameters are bounded on the wire, and move by a factor of two at most", "rate", make_keymaster_extremist)),
    drawn_apart(insider("keymaster-weakener",
                        "changes another parameter with each epoch, mostly to lower the protection, and signs quorum "
                        "events alone; it needs the role keymaster",
                        "a node's minimum overrides the epoch, and the rotation after the revocation restores the rest",
                        "rate", make_keymaster_weakener)),
    drawn_apart(insider("testimony-forger",
                        "shows a key chain of its own in syncs, with testimonies that it signs in the names of other "
                        "members; it needs the role keymaster",
                        "each witness signs the announcement together with the asker's nonce", "rate",
                        make_testimony_forger)),
    drawn_apart(insider("keymaster-forker",
                        "keeps forking the next epoch with the highest commitments, and withholds the keys; it needs "
                        "the role keymaster",
                        "keyless epochs are stored separately, one per signer", "rate", make_keymaster_forker)),
    drawn_apart(insider("keymaster-equivocator",
                        "begins two epochs under one number, and gives each half of the members one of them; it needs "
                        "the role keymaster",
                        "the two are a proof that evicts it", "rate", make_keymaster_equivocator)),
    drawn_apart(insider(
        "keymaster-chooser",
        "starts an epoch with another hour's draw, first in syncs and then by gossip; it needs the role keymaster",
        "each reader checks the link of the hour; a wrong one evicts its signer", "rate", make_keymaster_chooser)),
    out_of_bounds(insider("keymaster-thrasher", "announces epochs as fast as it can; it needs the role keymaster",
                          "each member enforces the minimum interval by its own clock", "rate",
                          make_keymaster_thrasher)),
    // --- outsiders ---
    outsider("garbage", "sends random datagrams, some with the right epoch tag",
             "header checks before any cryptography", "target, rate", make_garbage),
    outsider("replayer", "replays captured datagrams to the same or other members, also after restarts",
             "pair keys, counters, replay windows", "target, rate", make_replayer),
    outsider("spoofer", "sends captured and random frames from other members' addresses",
             "pair keys: addresses prove nothing", "target, rate", make_spoofer),
    out_of_bounds(outsider("path-dropper", "drops `share` of the datagrams from and to the targets (or of all)",
                           "relays, streams, witnesses", "target, share", make_path_dropper)),
    out_of_bounds(outsider("path-delayer", "holds up each datagram from and to the targets (or all) for `delay`",
                           "measured round trips, local health, streams, refutation", "target, delay",
                           make_path_delayer)),
    out_of_bounds(outsider("path-reflector",
                           "rewrites the source address of `share` of the datagrams from and to the targets (or all)",
                           "a 3:1 amplification limit for unproven addresses", "target, share", make_path_reflector)),
    outsider("epoch-thief", "has an epoch key: reads and offers introductions, tries to open and to forge frames",
             "pair keys need a session secret too", "target, rate", make_epoch_thief),
    outsider("handshake-flooder", "opens streams that never authenticate", kPlaces, "target, rate",
             make_handshake_flooder),
    // --- early failure ---
    drawn_apart(insider("lying-watcher", "tells all members that the targets (or any members) have crashed",
                        "a hint only starts pings; a member needs a refusal of its own", "target, rate",
                        make_lying_watcher)),
    drawn_apart(outsider("icmp-forger", "sends all members ICMP errors in the name of the targets (or of any members)",
                         "an error must quote a ping", "target, rate", make_icmp_forger)),
    out_of_bounds(outsider("reset-forger",
                           "on the path of the targets, answers each datagram with an ICMP error that quotes it, and "
                           "resets their connections every `delay`",
                           "after a refusal, direct and indirect pings must stay unanswered", "target, delay",
                           make_reset_forger)),
    // --- paths to hidden members ---
    behind_nat(insider("relay-dropper", "as a relay, drops `share` of the frames from and to the targets (or of all)",
                       "three relays, end-to-end tests, replacement", "target, share", make_relay_dropper)),
    behind_nat(insider("relay-cheater",
                       "as a relay, passes the tests, and drops all other frames from and to the targets (or of all)",
                       "an accusation adds a relay; probes try all relays", "target", make_relay_cheater)),
    behind_nat(insider("relay-delayer", "as a relay, delays the frames from and to the targets (or all) by `delay`",
                       "end-to-end tests; an accusation adds a relay", "target, delay", make_relay_delayer)),
    behind_nat(insider("address-liar", "tells the targets (or all members) false addresses at which it sees them",
                       "three witnesses, and another check after an accusation", "target", make_address_liar)),
    behind_nat(insider("carry-flooder", "is hidden, and floods its relays with frames for the targets",
                       "a relay reserves bandwidth for each sender", "target, rate", make_carry_flooder)),
    behind_nat(
        insider("address-namer",
                "is hidden, and names a third party's address in its body, its offers and its requests to relays",
                "challenges before an address is used; two offers a minute", "target, rate", make_address_namer)),
    behind_nat(out_of_bounds(outsider(
        "path-racer", "delivers copies of `share` of the targets' datagrams (or of all) first, from another address",
        "a relay keeps a client's address while it answers; the 3:1 amplification limit", "target, share",
        make_path_racer))),
    // --- application data ---
    on_data(insider("silent-parent", "announces events in the broadcast tree, and never sends them",
                    "ids from the other neighbours, and grafts", "", make_silent_parent)),
    on_data(insider("slow-parent", "sends events along the broadcast tree `delay` late",
                    "ids from the other neighbours, and grafts", "delay", make_slow_parent)),
    on_data(insider("id-flooder", "announces 100 events per datagram that do not exist",
                    "limits on the ids and the grafts of each link", "target, rate", make_id_flooder)),
    on_data(insider("graft-flooder", "keeps requesting the 100 newest events",
                    "a budget of grafts for each peer; a link gets an event three times at most", "target, rate",
                    make_graft_flooder)),
    on_data(insider("chunk-staller", "offers every chunk of a large payload, and never sends one",
                    "a timeout for each request; a late peer holds up no further chunk", "", make_chunk_staller)),
    on_data(insider("chunk-forger", "changes one byte in each chunk that it sends",
                    "a Merkle proof for each chunk; a wrong one bans its sender for that payload", "",
                    make_chunk_forger)),
    on_data(insider("chunk-withholder",
                    "broadcasts a payload of `count` (3) chunks every `delay`, and withholds the last chunk",
                    "only whole payloads are delivered; each origin has its own share of downloads and memory",
                    "count, delay", make_chunk_withholder)),
    on_data(insider("state-equivocator",
                    "signs two states under one version every `delay`, and sends each to half of the members",
                    "all members keep the head with the greater hash; anti-entropy", "delay", make_state_equivocator)),
    on_data(insider(
        "lying-gateway", "forges, alters, replays and drops the events of another pool, once every `delay`",
        "the origin's signature and credential; more than B signers; the record of deliveries; a second gateway",
        "delay", make_lying_gateway)),
    // --- agreed views ---
    on_views(insider("silent-proposer", "never proposes a view", "each round has another proposer", "",
                     make_silent_proposer)),
    on_views(insider("equivocating-proposer",
                     "proposes two changes in one round, each to half of the voters, and votes for both",
                     "any two quorums share an honest voter; locks", "", make_equivocating_proposer)),
    on_views(insider("join-censor", "leaves all joins out of its proposals",
                     "each round and each view has another proposer", "", make_join_censor)),
    on_views(insider("removal-forger", "adds the removal of a target (or of any healthy member) to its proposals",
                     "each voter demands evidence, and a failed probe of its own", "target", make_removal_forger)),
    on_views(insider("vote-withholder", "withholds its votes from `share` of the voters in each round",
                     "the honest voters alone are a quorum", "share", make_vote_withholder)),
    on_views(cutting(outsider("vote-splitter", "in `share` of the rounds, drops the prevotes to half of the voters",
                              "locks; later rounds", "share", make_vote_splitter))),
    twinned(insider("twins", "runs as two copies with one key, in partitions that change every `delay`",
                    "any two quorums share an honest voter", "delay", make_twins)),
    // --- zones ---
    on_data(insider("zone-blocker", "answers pings, but passes on no event, id, chunk or sync between or inside zones",
                    "two random links into each zone, ids in pings, timeouts for chunks", "", make_zone_blocker)),
    // --- coordinates ---
    on_data(insider("coordinate-liar",
                    "states and reports random coordinates, up to `delay` from the origin on each axis",
                    "bounds on position, error and step; outliers have no weight; the median of reports", "delay",
                    make_coordinate_liar)),
    on_data(insider("coordinate-drifter", "shifts the coordinates that it states and reports, by `delay` in 1000 s",
                    "samples that contradict the majority have no weight; the median of reports", "delay",
                    make_coordinate_drifter)),
};

}  // namespace

std::span<const Behaviour> behaviours() noexcept { return kBehaviours; }

const Behaviour* find_behaviour(std::string_view name) noexcept {
  const auto found =
      std::find_if(std::begin(kBehaviours), std::end(kBehaviours), [&](const Behaviour& b) { return b.name == name; });
  return found == std::end(kBehaviours) ? nullptr : found;
}

std::unique_ptr<Adversary> make_adversary(const AdversaryPart& part, AdversaryContext context) {
  const Behaviour* behaviour = find_behaviour(part.behaviour);
  QUORUMOR_ASSERT(behaviour != nullptr);
  QUORUMOR_ASSERT(behaviour->insider == !context.liars.empty());
  return behaviour->make(part, std::move(context));
}

}  // namespace quorumor::sim
