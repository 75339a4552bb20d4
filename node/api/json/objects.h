// The JSON objects of the node's own routes. The agent and the CLI both write and read them through these descriptions
// (services/operations/described.h). Released fields keep their names, types and order.
//
// Times are RFC 3339 with milliseconds. An optional field is null where it does not apply.
//
// A U64 is written as a string, because jq would round it. A Keyed<T> is an object whose keys are data. Hundredths is a
// number with two decimals. A Received<T> is a T with the JSON that it was read from, so unknown fields survive.
#pragma once

#include "base/time.h"
#include "services/events/event_text.h"
#include "services/operations/described.h"

#include <chrono>
#include <cstddef>
#include <map>

namespace quorumor::api {

// The body of a failed request, and the last line of a stream that ends early. Only the former has `code`.
QUORUMOR_JSON_OBJECT(Error, (optional<Text>, error), (Omittable<Text>, code));

// --- GET /v1/status ---

// The newest epoch's census; whether this node knows enough of those members now; and whether it does or once did, so
// that it may declare deaths.
QUORUMOR_JSON_OBJECT(Census, (Count, members), (bool, knows_enough), (bool, may_judge));
// The number of failed members, and how many of them still have the state alive.
QUORUMOR_JSON_OBJECT(Failed, (Count, members), (Count, alive));
// Whether this node can declare a member dead, and if not, why and what to do.
QUORUMOR_JSON_OBJECT(Deaths, (bool, allowed), (optional<Text>, reason), (optional<Text>, message));
// `failure`: the probability that an epoch's draw of observers fails some member.
// `failure_on_path`: the same if the attacker also controls network paths. `tolerated` is the number of liars (B).
// `capture_per_year`: the probability that these liars hold some member's quorum in a year of daily rotations.
QUORUMOR_JSON_OBJECT(Observers, (Count, n), (Count, m), (Count, k), (Count, tolerated), (bool, quorum),
                     (double, failure), (double, failure_on_path), (double, capture_per_year));
// The counters that the CLI reads. The agent writes all counters from their tables (counters_json).
QUORUMOR_JSON_OBJECT(Traffic, (U64, datagrams_in), (U64, datagrams_out), (U64, bytes_in), (U64, bytes_out),
                     (Keyed<U64>, dropped));
QUORUMOR_JSON_OBJECT(Driver, (U64, datagrams_lost), (U64, datagrams_unsent), (Count, streams_open));
// `members_old_protocol` counts the members of 0.7 or earlier, while the cluster has not switched on `protocol-3`.
QUORUMOR_JSON_OBJECT(Protocol, (Count, min), (Count, max), (Texts, features), (Count, members_old_protocol));
// `key_exchange` is "classical", "hybrid" if this node prefers that, or "post-quantum" if the cluster requires it.
// `classical_keys` counts the live epochs that are not post-quantum ones.
QUORUMOR_JSON_OBJECT(Tls, (Text, key_exchange), (Text, openssl), (Count, classical_keys));
QUORUMOR_JSON_OBJECT(DiskFailure, (Text, time), (Text, message));
QUORUMOR_JSON_OBJECT(Disk, (bool, failing), (Omittable<DiskFailure>, last_failure));
QUORUMOR_JSON_OBJECT(ClockWarning, (Text, time), (Integer, age_ms), (Text, message));
// Two members claim one address, and the member `silent` does not answer there.
QUORUMOR_JSON_OBJECT(AddressConflict, (Text, silent), (Text, other), (Text, address));
QUORUMOR_JSON_OBJECT(Seed, (Text, address), (optional<Text>, member), (bool, self), (Count, pending),
                     (optional<Text>, failure), (optional<Text>, failed_at));
// `warning` is a word for how near the end is (node/api/expiry_watch.h).
QUORUMOR_JSON_OBJECT(Expiry, (Text, not_after), (Text, warning), (Integer, days_left));
QUORUMOR_JSON_OBJECT(MemberExpiry, (Text, member), (Expiry, credential));
// The memory that holds secret keys, and the part that could not be locked against swapping.
QUORUMOR_JSON_OBJECT(KeyMemory, (Count, bytes), (Count, unlocked_bytes));
// `observed` is this node's address as members see it, unless the node advertises that address.
// `relays_for` counts the members that use this node as their relay.
QUORUMOR_JSON_OBJECT(Network, (bool, hidden), (bool, udp), (optional<Text>, observed), (Texts, relays),
                     (Count, relays_for));
// One of this node's own checks. `status` is "passing" or "failing", and `reason` is the outcome of its last run.
QUORUMOR_JSON_OBJECT(OwnCheck, (Text, name), (Text, status), (Text, reason));
// How late this node runs now, and the peak of the last 60 probe periods. Both are 0 unless it is overloaded.
QUORUMOR_JSON_OBJECT(Lag, (Integer, current_ms), (Integer, recent_ms));
// The datagrams of the last five to ten minutes. The kernel has dropped the `lost` ones.
QUORUMOR_JSON_OBJECT(Datagrams, (U64, received), (U64, lost));
// `health` is Lifeguard's score, from 0 (healthy) to 7. `often_accused`: others keep finding this node silent. `view`
// is the size of the partial view, or 0 for all members. `foreign_chains` counts key chains that are unrelated to this
// node's. `holds_all_members` is false if the table has refused a member for lack of room.
// The sections of services follow (StatusSection).
QUORUMOR_JSON_OBJECT(Status, (Text, cluster), (Text, label), (Text, id), (Text, name), (Text, zone), (TextMap, tags),
                     (bool, shared_secret), (U64, epoch), (U64, generation), (U64, incarnation), (bool, joined),
                     (Integer, health), (bool, often_accused), (Keyed<Count>, counts), (optional<Census>, census),
                     (Failed, failed), (optional<Count>, keymasters_alive), (optional<Text>, rotation_problem),
                     (optional<Deaths>, declares_deaths), (optional<bool>, holds_all_members), (Count, view),
                     (Observers, observers), (Received<Traffic>, counters), (optional<Protocol>, protocol),
                     (Received<Driver>, driver), (Disk, disk), (boost::json::value, handlers),
                     (optional<ClockWarning>, clock_warning), (Count, queued_rumors), (Count, foreign_chains),
                     (vector<AddressConflict>, address_conflicts), (vector<Received<Seed>>, seeds), (Texts, listening),
                     (Texts, advertised), (Text, version), (Integer, pid), (Integer, uptime_ms), (Expiry, credential),
                     (U64, serial), (Count, revocations), (Count, force_leaves), (Count, proofs),
                     (Texts, standby_authorities), (KeyMemory, key_memory), (optional<Network>, network),
                     (optional<Tls>, tls), (Omittable<MemberExpiry>, earliest_expiry),
                     (Omittable<vector<OwnCheck>>, health_checks), (optional<Lag>, lag),
                     (Omittable<Datagrams>, recent_datagrams));

// --- POST /v1/renew ---

QUORUMOR_JSON_OBJECT(Renewed, (U64, serial), (Text, zone), (Texts, roles), (Expiry, credential));

// --- GET /v1/members ---

// `path` is "direct", "punched", "relayed" (by the member `relay`), "tcp" or "none". A `hidden` member uses relays.
// Another member holds the name of a `superseded` one. A member is `usable` between the handlers' member-join and their
// member-failed or member-leave. `checks` maps the name of each health check to "passing" or "failing".
// `not_after` is the end of the credential that the member uses.
// `answers` says how its last answer to a probe came. `phi` rates its silence: an answer takes this long with the
// probability 10^-phi.
QUORUMOR_JSON_OBJECT(Member, (Text, id), (Text, name), (Text, state), (U64, generation), (U64, incarnation),
                     (Texts, endpoints), (Text, zone), (Texts, roles), (Keyed<Text>, tags), (bool, self),
                     (bool, lapsed), (bool, failed), (Integer, since_ms), (optional<Text>, answers),
                     (optional<Integer>, heard_ms), (Hundredths, phi), (optional<Integer>, round_trip_us),
                     (optional<Count>, protocol), (Text, release), (Texts, features), (optional<Text>, path),
                     (optional<Text>, relay), (bool, hidden), (bool, superseded), (bool, usable),
                     (Omittable<Text>, not_after), (Omittable<Keyed<Text>>, checks));
using Members = vector<Received<Member>>;

// --- GET /v1/peers ---

// `used` and `refused` count since this process knows the member, and wrap. `share` is the part of a burst that is used
// up now, 0 to 1.
QUORUMOR_JSON_OBJECT(Use, (std::uint32_t, used), (std::uint32_t, refused), (Hundredths, share));
// `used` counts frames, `refused` is the sum and `share` the maximum over all channels. Unused channels are left out.
QUORUMOR_JSON_OBJECT(Peer, (Text, name), (Text, id), (std::uint32_t, used), (std::uint64_t, refused),
                     (Hundredths, share), (Keyed<Use>, channels));
QUORUMOR_JSON_OBJECT(Peers, (vector<Received<Peer>>, peers));

// --- GET /v1/why and /v1/audit (node/core/explanation.h) ---

// Every time is given twice: `x` as wall time, to compare with other machines' logs, and `x_ms` as an age, which clock
// changes do not affect.
// One earlier change of the member's state.
QUORUMOR_JSON_OBJECT(Past, (Text, time), (Integer, time_ms), (Text, state), (Text, reason));
// An accuser's rank for the member in one epoch; 0 is the best. Null if it ranks too low, or the epoch is not live.
QUORUMOR_JSON_OBJECT(Rank, (U64, epoch), (optional<unsigned>, rank));
// `counts`: the accusation counts towards the quorum. `refuted`: how often the subject has refuted this accuser.
QUORUMOR_JSON_OBJECT(Accuser, (Text, id), (Text, name), (bool, self), (U64, generation), (vector<Rank>, ranks),
                     (Text, heard), (Integer, heard_ms), (bool, counts), (optional<Text>, why_not), (bool, muted),
                     (Count, refuted));
// The accusations that count, the number that a death needs, and whether they suffice for a suspicion and for a death.
// `quorum` is false if too many observers are dead or unreachable for that number to be reached.
QUORUMOR_JSON_OBJECT(Tally, (Count, counting), (Count, needed), (bool, suspected), (bool, condemned), (bool, quorum));
// An observer that has not accused the member.
QUORUMOR_JSON_OBJECT(SilentObserver, (Text, id), (Text, name), (Text, state), (bool, self));
QUORUMOR_JSON_OBJECT(Muted, (Text, id), (Text, name), (Count, refuted));
// `ends_ms` is negative while the end is still to come.
// `deferrals` counts how often a frame of the suspect has postponed its death.
QUORUMOR_JSON_OBJECT(Window, (Text, began), (Integer, began_ms), (Text, ends), (Integer, ends_ms), (bool, over),
                     (Count, deferrals), (Count, deferrals_most));
// This node's own probe, which must fail before it declares the member dead.
QUORUMOR_JSON_OBJECT(LastProbe, (Text, result), (optional<Text>, ended), (optional<Integer>, ended_ms));
QUORUMOR_JSON_OBJECT(SharedAddress, (Text, address), (Text, id), (Text, name));
// To declare a death, this node must know enough members (Census), and have synced with `needed` of them.
QUORUMOR_JSON_OBJECT(MayDeclare, (bool, allowed), (optional<bool>, may_judge), (Count, synced_with), (Count, needed));
// `defense` is true if a death needs a quorum. `missing` says what a death still lacks.
QUORUMOR_JSON_OBJECT(Why, (Text, id), (Text, name), (bool, self), (Text, state), (bool, failed), (bool, lapsed),
                     (Text, since), (Integer, since_ms), (optional<U64>, serial), (optional<U64>, generation),
                     (optional<U64>, incarnation), (vector<Past>, history), (bool, defense),
                     (vector<Accuser>, accusers), (Tally, tally), (vector<SilentObserver>, silent_observers),
                     (vector<Muted>, muted), (optional<Window>, window), (LastProbe, last_probe),
                     (optional<Text>, last_heard), (optional<Integer>, last_heard_ms),
                     (optional<Integer>, round_trip_us), (Hundredths, phi), (vector<SharedAddress>, shared_addresses),
                     (MayDeclare, may_declare), (optional<U64>, refutations), (Texts, missing));
// `certificate` is the signed evidence for the member's death, leave or eviction, which a third party can check.
QUORUMOR_JSON_OBJECT(Audit, (Text, authority), (optional<Text>, certificate), (Why, why));

// --- the lines of GET /v1/events and GET /v1/log ---

// What a member's state rests on, such as "accusations" or "revocation". A death takes `needed` accusers.
QUORUMOR_JSON_OBJECT(Cause, (Text, kind), (Texts, accusers), (Count, needed));
// Every key is always there, so that scripts need not ask which event has which. The fields of services follow
// (NoticeType::json).
QUORUMOR_JSON_OBJECT(EventLine, (U64, seq), (Text, time), (Text, event), (optional<Text>, member), (optional<Text>, id),
                     (optional<U64>, generation), (optional<U64>, incarnation), (optional<Text>, endpoint),
                     (optional<Text>, reason), (optional<Cause>, cause), (optional<UserEvent>, user_event));
// If `message` has a program's output, `summary` is the same without it.
QUORUMOR_JSON_OBJECT(LogLine, (U64, seq), (Text, time), (Text, level), (Text, event), (Text, message),
                     (optional<Text>, member), (Omittable<Text>, summary));
// GET /v1/history: the lines that both streams still hold.
QUORUMOR_JSON_OBJECT(History, (vector<boost::json::value>, events), (vector<boost::json::value>, log));

// --- GET /v1/commands and /v1/notices ---

QUORUMOR_JSON_OBJECT(Route, (Text, method), (Text, path), (Text, description));
QUORUMOR_JSON_OBJECT(NoticeText, (Text, name), (Text, description));

}  // namespace quorumor::api
