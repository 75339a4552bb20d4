#include "sim/scenario/figures.h"

#include <algorithm>
#include <array>

namespace quorumor::sim {
namespace {

constexpr Figure kFigures[] = {
    // What should not happen.
    {"false_deaths", "", false,
     "how often a reader declared a running, unpaused, honest member dead (deaths of its earlier processes do not "
     "count)"},
    {"early_failures", "", false, "how often an honest reader marked a member as failed after a refusal"},
    {"false_failures", "", false,
     "how often a reader reported a running, unpaused, honest member as failed; a broken path is a valid reason"},
    {"false_positives", "", false,
     "Lifeguard's FP: deaths of members that no fault had touched, declared by any honest member"},
    {"false_positives_healthy", "", false,
     "Lifeguard's FP-: those of them that were declared by members that no fault had touched either"},
    {"bystander_deaths", "", false,
     "false deaths of members that no fault was aimed at, at any honest member (a link's fault is aimed at the side "
     "with fewer members)"},
    {"bystander_deaths_between", "", false,
     "those of them that were declared by members that no fault was aimed at either"},
    {"suspicions", "", false, "how often a reader began to suspect a running, unpaused, honest member"},
    {"suspect_share", "", false,
     "share of the time that ordered pairs of honest running members spent not Alive; sampled once a second"},
    {"flaps", "", false, "changes of a member's state at a reader beyond the first of each pair"},
    {"latency_warned", "", false, "honest members whose `check` has warned of late answers; only if there are any"},
    {"violations", "", false, "broken promises that the checkers found"},
    {"honest_refused", "", false,
     "requests and rumors of honest members that honest members refused above a budget; counted by those that run at "
     "the end"},
    // Detection; one sample a crash.
    {"first_suspicion_s", "s", true, "from a crash to the first reader that suspects the member"},
    {"first_detection_s", "s", true, "from a crash to the first reader that declares the member dead"},
    {"full_detection_s", "s", true, "from a crash until every honest running reader has declared the member dead"},
    {"dissemination_s", "s", true, "from the first reader that declares a crashed member dead to the last"},
    {"undetected", "", false, "crashed members that some honest running reader had not declared dead at the end"},
    {"failed_s", "s", true, "from a crash until every honest running reader has reported the member as failed"},
    {"unreported", "", false, "crashed members that some honest running reader had not reported as failed at the end"},
    {"failed_probe_periods", "periods", true,
     "the probe period, counted from the crash, in which a member's probe cycle first reaches the crashed member"},
    // Proofs.
    {"conviction_s", "s", true,
     "from the first honest member that evicts a liar by a proof to each other honest member"},
    {"convicted", "", false, "members that every honest running member has a proof against, at the end"},
    // News of living members.
    {"event_delivery_s", "s", true,
     "from the broadcast of a user event to its delivery at the last honest running member"},
    {"event_first_half_s", "s", true,
     "from the broadcast of a user event to its delivery at half of the honest running members"},
    {"event_missed_share", "", false, "share of the due deliveries that did not happen"},
    {"event_extra_copies", "", false,
     "copies of an event that arrive in datagrams at an honest member that has it already, per event and member; the "
     "first event counts too, and frames that a relay carries do not"},
    // Large payloads, direct messages and member state.
    {"payload_delivery_s", "s", true,
     "from the broadcast of an event of more than 512 bytes to its delivery at the last honest running member"},
    {"payload_received_ratio", "", true,
     "bytes that a member received on streams since the first large payload, per byte of the large payloads that it "
     "got; one sample per honest member"},
    {"payloads_corrupt", "", false, "deliveries of a large event or a message with wrong bytes at honest members"},
    {"payloads_incomplete", "", false,
     "payloads that honest members have begun to receive and still lack a part of, at the end of the measured time"},
    {"message_acknowledged_s", "s", true, "from sending a direct message to its acknowledgment at the sender"},
    {"messages_unacknowledged", "", false, "direct messages of honest members that were not acknowledged"},
    {"state_delivery_s", "s", true,
     "from a change of an honest member's state until every honest running member has it, or a later one"},
    {"state_missed_share", "", false, "share of the due deliveries of such changes that did not happen"},
    {"states_split", "", false,
     "members of which honest members hold different states at the end of the measured time"},
    // Joining.
    {"join_all_s", "s", false,
     "from the first start until every running member is Alive everywhere; only if the cluster does not start formed"},
    {"join_s", "s", true,
     "from a member's start until every running honest member has held it for Alive; one sample per start"},
    {"join_heard_s", "s", true,
     "from a member's start until every running honest member has heard of it, whether it holds it for Alive or not"},
    {"informed_s", "s", true,
     "from a member's start until it has held every other honest running member for Alive, and knows who is revoked; "
     "one "
     "sample per start"},
    {"uninformed", "", false, "members that started and never did"},
    {"sizes_seen", "", false,
     "distinct cluster sizes (live members in a reader's view) that readers saw since the first start"},
    {"settle_s", "s", false, "from the end of the faults to the state that liveness requires"},
    // Paths.
    {"reached_s", "s", true,
     "from an action `reach` until a peer has a member's answer to a ping; one sample per pair"},
    {"first_reached_s", "s", true, "the same for the first of the peers; one sample per member that was reached"},
    {"unreached", "", false, "pairs of an action `reach` for which that did not happen in the measured time"},
    {"hidden_members", "", false,
     "honest running members that use relays at the end of the measured time; only with NAT, roaming or closed ports"},
    {"amplification", "", false,
     "the most bytes that honest members sent to a third party's address for each byte with that forged source; only "
     "with adversaries"},
    {"third_party_bytes", "bytes/s", false,
     "the most bytes per second that honest members sent to one address of a third party; only with adversaries"},
    // Load, a running member and second of the measured time.
    {"messages_sent", "messages/s", false, "datagrams sent per member and second"},
    {"messages_received", "messages/s", false, "datagrams that arrived per member and second"},
    {"bytes_sent", "bytes/s", false, "bytes of datagrams sent per member and second"},
    {"messages_sent_period", "messages", false, "datagrams sent per member and probe period (SWIM's unit)"},
    {"signature_checks", "1/s", false, "signatures verified per member and second"},
    {"messages_worst", "messages/s", false, "datagrams sent per second by the busiest honest member"},
    {"traffic", "bytes/s", true,
     "bytes of datagrams and streams sent per second in the last minute of the measured time; one sample per honest "
     "member"},
    // Zones; of the datagrams and streams that honest members send in the measured time.
    {"cross_zone_share", "", false, "share of the bytes that go to another zone; only with several zones"},
    {"cross_zone_bytes", "bytes/s", false, "bytes sent to other zones per member and second"},
    {"in_zone_bytes", "bytes/s", false, "bytes sent inside the zone per member and second"},
    {"event_crossings", "", true,
     "bytes that an event causes between two zones, with ids and repairs, per byte of its smallest datagram; one "
     "sample "
     "per event and link that it uses"},
    {"payload_crossings", "", true,
     "bytes on streams between two zones from one large payload to the next, per byte of the payload; one sample per "
     "payload and link that it uses"},
    // Agreed views. A member is healthy if it is honest, runs, and no fault was aimed at it.
    {"view_changes", "", false, "new agreed views in the measured time; all view figures need views = true"},
    {"view_sizes", "", false, "distinct sizes of the agreed views since the first start"},
    {"view_removed", "", false, "members that a view has removed"},
    {"view_removed_times", "", false, "the most times that one member was removed"},
    {"view_false_removals", "", false, "removals of healthy members: honest, running, and no fault was aimed at them"},
    {"view_faulty_members", "", false,
     "members that a fault was aimed at, and that are in the last view of the measured time"},
    {"view_missing_members", "", false, "healthy members that are not in that view"},
    {"view_lagging_members", "", false, "healthy members that do not hold that view at the end of the measured time"},
    {"view_removal_s", "s", true, "from a crash to the first view without the member"},
    {"view_spread_s", "s", true, "from the first honest member that holds a view to the last healthy one"},
    {"view_datagrams", "", false, "datagrams of agreed views that honest members sent"},
    {"view_note_bytes", "bytes", false,
     "bytes of view numbers in pings and acks per member and probe period, without padding"},
    {"view_voter_bytes", "bytes", true, "bytes sent and received per view change; one sample per healthy voter"},
    {"view_nonvoter_bytes", "bytes", true, "the same for healthy members that did not vote; only above 100 members"},
    // Partners and isolation.
    {"byzantine_partners", "", true,
     "share of an honest member's unrequested messages (probes, relay requests, gossip) that went to liars; one sample "
     "per member"},
    {"byzantine_drawn", "", true,
     "the same without probes: of the members that chance chooses (for gossip, questions, relays)"},
    {"isolated", "", false, "honest running members at which no other honest member is Alive at the end"},
    {"isolated_warned", "", false, "those of the isolated that report that they know too few members"},
    {"removed_all_s", "s", false,
     "from the beginning until every member that a fault was aimed at is dead at every other member"},
    // Network coordinates, at the end of the measured time.
    {"rtt_error", "", true, "the relative error of an honest member's estimate for two other honest members"},
    {"rtt_estimated_share", "", false, "the share of such pairs for which the member has an estimate"},
    // Successions.
    {"succession_s", "s", true, "from an order of the root until all running members are together in its term"},
    // The instrument and the cost.
    {"adversary_acts", "", false, "how often adversaries did something"},
    {"adversary_successes", "", false, "acts that gave an adversary what the threat model denies it"},
    {"cpu_us_member_s", "us", false, "processor time per member and virtual second, including the simulator's share"},
    {"memory_member_bytes", "bytes", false, "the largest memory of one member that its bounded containers account for"},
    {"members_held", "", false, "the most members in one member's table, this member and those that are gone included"},
    {"node_seconds_cpu_s", "", false, "members times virtual seconds, per second of processor time"},
};

constexpr std::array<std::string_view, 6> kSuffixes = {".p50", ".p90", ".p99", ".max", ".mean", ".count"};

}  // namespace

std::span<const Figure> figures() noexcept { return kFigures; }

bool is_figure(std::string_view name) noexcept {
  return std::any_of(std::begin(kFigures), std::end(kFigures), [&](const Figure& f) {
    if (!f.distribution) return name == f.name;
    return name.substr(0, f.name.size()) == f.name &&
           std::find(kSuffixes.begin(), kSuffixes.end(), name.substr(f.name.size())) != kSuffixes.end();
  });
}

}  // namespace quorumor::sim
