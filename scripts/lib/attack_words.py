"""The fixed text of docs/reference/attacks.md: families of attacks, names of figures, opening and end."""

# Figures that say by themselves that an attack has reached its aim, and those that may if a scenario expects them high.
HARMS = ["false_deaths", "undetected", "isolated", "adversary_successes", "payloads_corrupt", "states_split",
         "view_false_removals", "view_missing_members", "early_failures"]
AIMED = [*HARMS, "suspicions", "suspect_share", "full_detection_s", "join_s", "event_missed_share",
         "byzantine_partners", "byzantine_drawn"]

# What an attack may be after beside deaths and suspicions; of several that a scenario tests, the first here is shown.
AIMS = ["adversary_successes", "payloads_corrupt", "states_split", "payload_delivery_s", "full_detection_s", "informed_s",
        "join_s", "isolated", "messages_worst", "signature_checks", "bytes_sent", "convicted", "byzantine_drawn",
        "event_missed_share", "byzantine_partners", "unreached", "hidden_members", "third_party_bytes", "amplification",
        "event_delivery_s", "early_failures"]

# The panels of the plot.
PLOTTED = ["false-accuser", "accusation-flooder", "all-floods", "victim-accuser", "quorum-holds", "quorum-holds-pause",
           "quorum-lies-to-the-living", "quorum-broken", "relay-bucket-drained"]

LABELS = {
    "false_deaths": "honest members declared dead per run",
    "suspicions": "suspicions of honest members per run",
    "suspect_share": "honest members in doubt",
    "early_failures": "reports of a running member as crashed",
    "undetected": "crashes that somebody missed",
    "isolated": "members that see no honest one",
    "isolated_warned": "of those, members that report it",
    "adversary_successes": "frames forged, replayed or opened, or members in a thief's reach",
    "succession_s": "until all are together in the new term",
    "convicted": "evicted by a proof",
    "conviction_s": "until everybody has evicted the liar",
    "join_s": "slowest join",
    "informed_s": "until a new node knows all members",
    "uninformed": "new nodes that never know all members per run",
    "full_detection_s": "until all know of the crash",
    "messages_worst": "datagrams/s of the busiest member",
    "messages_sent": "datagrams/s",
    "bytes_sent": "bytes/s",
    "signature_checks": "signature checks/s",
    "event_missed_share": "events missed",
    "memory_member_bytes": "bytes of memory",
    "byzantine_partners": "probes and gossip that go to liars",
    "event_delivery_s": "until an event is everywhere",
    "byzantine_drawn": "gossip and questions that go to liars",
    "honest_refused": "requests of honest members refused",
    "unreached": "members that have not reached the victim at the end",
    "first_reached_s": "until an honest member reaches the victim",
    "reached_s": "until the last one reaches it",
    "hidden_members": "members that use relays",
    "amplification": "bytes to a third party per forged byte",
    "third_party_bytes": "bytes/s to a third party",
    "event_extra_copies": "extra copies of an event per member",
    "payload_delivery_s": "until a payload is everywhere",
    "payload_received_ratio": "bytes received per byte of payload",
    "payloads_corrupt": "wrong payloads delivered",
    "payloads_incomplete": "incomplete payloads at all members",
    "state_delivery_s": "until a change of state is everywhere",
    "states_split": "members with two states at the end",
    "rtt_error": "relative error of estimated round trips",
    "view_false_removals": "healthy members removed from the view",
    "view_missing_members": "healthy members missing from the last view",
    "view_lagging_members": "members that lack the last view",
    "violations": "broken promises",
    "settle_s": "until all agree after the attack",
}

FAMILIES = [
    ("False accusations", "Liars accuse healthy members.",
     ["victim-accuser", "false-accuser", "observer-accuser", "accusation-flooder", "hoarder", "proof-forger"]),
    ("Hiding crashes and withholding work", "Liars keep a crashed member alive, or ignore their duties.",
     ["zombie", "silent", "selective", "delayer", "sybils"]),
    ("Attacks on early failure", "The attacker makes a running member look crashed. Here, SWIM + Lifeguard believes every "
     "hint\nand every ICMP error.", ["lying-watcher", "icmp-forger", "reset-forger"]),
    ("Attacks on new nodes", "A lying seed controls what a new node sees first.",
     ["eclipser", "sync-omitter", "sync-hider", "sync-stale", "sync-flooder"]),
    ("Abuse of own claims", "A member signs conflicting claims, or too many.",
     ["equivocator", "incarnation-inflator", "generation-inflator"]),
    ("Floods by members", "A member tries to overload others.",
     ["frame-flooder", "rumor-flooder", "hint-flooder", "relay-flooder", "stream-flooder", "event-flooder",
      "replayer-insider"]),
    ("Lying keymasters", "A keymaster misuses its right to start epochs.",
     ["keymaster-withholder", "keymaster-phantom", "keymaster-extremist", "keymaster-forker", "keymaster-equivocator",
      "keymaster-chooser", "keymaster-thrasher", "keymaster-weakener", "testimony-forger"]),
    ("Attacks on hidden members", "The attacker aims at members behind NAT, or at their relays.",
     ["relay-dropper", "relay-cheater", "relay-delayer", "address-liar", "carry-flooder", "address-namer", "path-racer"]),
    ("Attacks on application data", "Liars attack the broadcast tree, large payloads or member state. Here, SWIM + Lifeguard "
     "has the\nsame services without ids and grafts, chunk timeouts, chunk proofs and the tie-break between states.",
     ["silent-parent", "slow-parent", "id-flooder", "graft-flooder", "chunk-staller", "chunk-forger", "chunk-withholder",
      "state-equivocator"]),
    ("Attacks on sites", "Liars attack the links between zones, forwarded events or coordinates. Here, SWIM + Lifeguard "
     "has no\nrepair across zones, believes gateways, and follows the rules of the Vivaldi paper.",
     ["zone-bridges", "zone-of-liars", "zone-surrounded", "lying-gateway", "absurd-coordinates", "drifting-coordinates"]),
    ("Attacks on agreed views", "Voters lie. Here, SWIM + Lifeguard has one proposer for each view, and removes members "
     "without\nevidence.",
     ["twins", "equivocating-proposer", "silent-proposer", "join-censor", "removal-forger", "vote-withholder",
      "vote-splitter"]),
    ("Outsiders", "The attacker has no credential, but may be on the path or have a stolen epoch key.",
     ["garbage", "replayer", "spoofer", "epoch-thief", "handshake-flooder", "path-dropper", "path-delayer",
      "path-reflector"]),
]
OTHERS = ("Others", "Attacks without a family of their own. Here, SWIM + Lifeguard has no succession.")

FINDINGS = [
    "**False deaths**: SWIM + Lifeguard declares honest members dead in {dead_plain} attacks. quorumor does so in "
    "{dead_ours}.",
    "**Suspicion**: SWIM + Lifeguard doubts honest members for more than 2 % of the time in {doubted} attacks. quorumor "
    "is no better in {as_much}. In the others, it doubts them for at most {less} % as long.",
    "**Traffic**: quorumor sends more while observers probe a suspect. It sends over 50 % more datagrams in {busier}.",
    "**No difference** appears in {equal} attacks. Most of them are stopped by keys and signatures, which both sides use here.",
]

OPENING = """<!-- Generated by scripts/reference from sim/scenarios/attacks and docs/figures/attacks.json. Do not edit. -->
# Attack results

This page shows {count} simulated attacks, built from {behaviours} attacker behaviours. Each runs with the same seeds against
**quorumor** and against **SWIM + Lifeguard**, which is quorumor with its defense off. Real memberlist is weaker than that baseline,
because its members sign nothing and trust each other's reports. The [security model](../guide/security.md) explains the defenses.

`scripts/figures attacks` measures all attacks. This command runs one:

```sh
quorumor-sim sweep attacks/victim-accuser --over cluster.protocol=swim+lifeguard,quorumor --fast-crypto
```

## Summary

{findings}

Each cell shows SWIM + Lifeguard → quorumor, or a single value if both are equal. Bold marks an attack that also
[has an effect on quorumor](#what-is-not-stopped). The columns are means of these [figures](scenarios.md#figures):

* **Declared dead** (`false_deaths`): how often any node declared a running honest member dead, per run.
* **In doubt** (`suspect_share`): the share of time in which honest members did not consider each other alive. It is shown as 0 if
  nobody was suspected.
* **Datagrams/s** (`messages_sent`): datagrams sent per member. An idle member sends 2.

Each attack links to its scenario, which describes it, and has the bounds that the test `sim_scenarios` enforces.
`quorumor-sim list --behaviours` names the defense against each behaviour.
"""

PLOT = """
![Honest members that are suspect or dead, over time](../figures/attacks.svg)
"""

NOT_STOPPED = """## What is not stopped

These attacks have an effect on quorumor:

{succeed}

The security model lists further [attacks that are not defended](../guide/security.md#what-is-not-defended).
"""
