"""What docs/ATTACKS.md says beside figures and descriptions: families of attacks, names of figures, opening and end."""

# Figures that say by themselves that an attack has reached its aim, and those that may if a scenario expects them high.
HARMS = ["false_deaths", "undetected", "isolated", "adversary_successes"]
AIMED = [*HARMS, "suspicions", "suspect_share", "full_detection_s", "join_s", "event_missed_share",
         "byzantine_partners", "byzantine_drawn"]

# What an attack may be after beside deaths and suspicions; of several that a scenario tests, the first here is shown.
AIMS = ["adversary_successes", "full_detection_s", "informed_s", "join_s", "isolated", "messages_worst",
        "signature_checks", "bytes_sent", "convicted", "byzantine_drawn", "event_missed_share", "byzantine_partners"]

# The panels of the plot.
PLOTTED = ["false-accuser", "accusation-flooder", "all-floods", "victim-accuser", "quorum-holds", "quorum-holds-pause",
           "quorum-lies-to-the-living", "quorum-broken", "relay-bucket-drained"]

LABELS = {
    "false_deaths": "honest members declared dead, a run",
    "suspicions": "suspicions of honest members, a run",
    "suspect_share": "honest members in doubt",
    "undetected": "crashes that somebody missed",
    "isolated": "members that see no honest one",
    "isolated_warned": "of those, members that report it",
    "adversary_successes": "frames forged, replayed or opened",
    "convicted": "evicted by a proof",
    "conviction_s": "until everybody has evicted the liar",
    "join_s": "slowest join",
    "informed_s": "slowest newcomer to know its cluster",
    "uninformed": "newcomers that never know it, a run",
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
    "violations": "broken promises",
    "settle_s": "until all agree after the attack",
}

FAMILIES = [
    ("Lies about the living", "Members accuse members that are well.",
     ["victim-accuser", "false-accuser", "observer-accuser", "accusation-flooder", "hoarder", "proof-forger"]),
    ("Help for the dead, and silence", "Liars hide a crash, or leave their work undone.",
     ["zombie", "silent", "selective", "delayer", "sybils"]),
    ("Lies to newcomers", "The members that a joiner asks first decide what it sees first.",
     ["eclipser", "sync-omitter", "sync-hider", "sync-stale", "sync-flooder"]),
    ("Lies about themselves", "Each member signs its own claims, and may sign too many.",
     ["equivocator", "incarnation-inflator", "generation-inflator"]),
    ("Floods by members", "A member makes others work.",
     ["frame-flooder", "rumor-flooder", "hint-flooder", "relay-flooder", "stream-flooder", "event-flooder",
      "replayer-insider"]),
    ("Lying keymasters", "A keymaster may begin epochs, and so misuse them.",
     ["keymaster-withholder", "keymaster-phantom", "keymaster-extremist", "keymaster-forker", "keymaster-equivocator",
      "keymaster-chooser", "keymaster-thrasher"]),
    ("Outsiders", "They have addresses, captured traffic, a place on the path, or a stolen epoch key.",
     ["garbage", "replayer", "spoofer", "epoch-thief", "handshake-flooder", "path-dropper", "path-delayer",
      "path-reflector"]),
]
OTHERS = ("Others", "Attacks without a family of their own.")

FINDINGS = [
    "**Deaths**: SWIM + Lifeguard declares honest members dead in {dead_plain} of these attacks. quorumor does so in "
    "{dead_ours}.",
    "**Doubt**: SWIM + Lifeguard holds honest members for suspect or dead for more than 2 % of the time in {doubted} "
    "attacks. quorumor does so for as long in {as_much}, and in the others for {less} % of that time at most.",
    "**Traffic**: quorumor is worse where observers probe a member that is in doubt. It sends over half as many "
    "datagrams again in {busier}.",
    "**No difference** in {equal} attacks. Most of these fail because of keys and signatures, which both have here.",
]

OPENING = """# Attacks

{count} attacks, by the {behaviours} behaviours of liars and outsiders that `quorumor-sim` knows and by mixtures of them.
Each runs twice with the same seeds: against **SWIM + Lifeguard**, which is what memberlist does, and against
**quorumor**. Both are the daemon's own code in virtual time; for SWIM + Lifeguard its defense is off. Real memberlist
is worse off: its members sign nothing, share one key, and believe another member's report of a death.
`scripts/figures attacks` makes this page, the test `sim_scenarios` holds both to the bounds in the column "tested", and
the [threat model](THREAT_MODEL.md) says why they hold.

## In one page

{findings}

This runs one attack with both:

```sh
quorumor-sim sweep attacks/victim-accuser --over cluster.protocol=swim+lifeguard,quorumor --fast-crypto
```

It prints the figures that the scenario has bounds for; `passed` means that a run went as expected, which for the control is that the
attack succeeds. `quorumor-sim run` prints all figures, by the names of [the simulator](SIMULATOR.md#figures): the
three columns below are the means of `false_deaths`, `suspect_share` and `messages_sent`.

Each cell says what happens to SWIM + Lifeguard → to quorumor, or one value for both. *Declared dead* counts in one run
how often some member declared a living honest one dead: 17 if all others of a cluster of twenty with two liars do so
once. *In doubt* is the share of the time in which honest members hold one another for less than alive: 6 % if all
others suspect one of them without pause. It is 0 where nobody was ever suspected, although `suspect_share` then counts
members that others have not heard of yet, such as an eclipsed newcomer. *Datagrams* are those that a member sends in a second; an idle one sends 2.
**Bold**: the attack reaches an aim here, too ([What is not stopped](#what-is-not-stopped)).
"""

PLOT = """
![How many honest members others hold for suspect or dead, second by second](figures/attacks.svg)
"""

NOT_STOPPED = """## What is not stopped

By the figures above, these attacks reach an aim against quorumor:

{succeed}

The threat model lists [what is not defended](THREAT_MODEL.md#what-is-not-defended) and [what cannot be
had](THREAT_MODEL.md#what-cannot-be-had), beyond what a simulation shows.
"""
