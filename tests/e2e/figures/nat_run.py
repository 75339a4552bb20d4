#!/usr/bin/env python3
"""Measures three public and nine hidden agents behind routers of four kinds, whose mappings expire after 30 s.

Prints each figure with its limit. Exits 1 if one is missed, and 77 where network namespaces are not allowed.
"""
import argparse
import itertools
import os
import statistics
import sys
import time

import agents
import internet

PUBLIC = ["p1", "p2", "p3"]
ROUTERS = {"r1": (internet.ONE_TO_ONE, "one1"), "r2": (internet.ONE_TO_ONE, "one2"),
           "r3": (internet.BY_ADDRESS, "address1"), "r4": (internet.BY_ADDRESS, "address2"),
           "r5": (internet.BY_PORT, "port1", "port2"), "r6": (internet.BY_PORT, "port3"),
           "r7": (internet.SYMMETRIC, "symmetric1", "symmetric2")}
HIDDEN = [name for _, *names in ROUTERS.values() for name in names]
PLAIN = [f"plain{i}" for i in range(1, len(PUBLIC + HIDDEN) + 1)]
# One of each kind. The first two kinds forward to a fixed address, so only hosts behind the others can move.
VICTIMS = ["port1", "symmetric1", "address1", "one1"]
MOVES = ["port3", "r6", "symmetric2", "r7", "r4", "r2", "p3"]
WARM_UP = 30  # seconds; joins and first probes are not idle traffic
QUIET = 10  # seconds after each disturbance, in which a false report would appear


class Figures:
    def __init__(self):
        self.missed = 0

    def check(self, what, value, limit, detail=""):
        self.missed += value > limit
        verdict = "ok    " if value <= limit else "MISSED"
        print(f"{verdict}  {what}: {value:.3g} (at most {limit}){detail and '; '}{detail}", flush=True)

    def none(self, what, found):
        self.check(what, len(found), 0, ", ".join(map(str, found[:8])))


def form(cluster, plain):
    for name in PLAIN:
        plain.launch(name)
    for name in PUBLIC:
        cluster.launch(name)
    for router, (kind, *names) in ROUTERS.items():
        cluster.launch_behind(router, kind, *names)
    cluster.settle()
    plain.settle()
    time.sleep(WARM_UP)


def measure_idle(network, figures, seconds):
    """Both clusters run at the same time. nftables counts each agent's UDP and TCP packets, with their IP headers."""
    begun = {}
    for name in PUBLIC + HIDDEN + PLAIN:
        network.start_counting(name)
        begun[name] = time.monotonic()
    time.sleep(seconds)
    rates = {name: network.bytes_sent(name) / (time.monotonic() - begun[name]) for name in begun}
    public, hidden, plain = (statistics.mean(rates[name] for name in names) for names in (PUBLIC, HIDDEN, PLAIN))
    most = max(rates[name] for name in HIDDEN)
    figures.check("idle bytes, busiest hidden member / member without NAT", most / plain, 2.5,
                  f"bytes/s: hidden {hidden:.0f} (most {most:.0f}), relays {public:.0f}, without NAT {plain:.0f}")


def measure_services(cluster, figures, seconds):
    """Each member in turn sends a query and an event. The key rotates after each member has had a turn."""
    end, unanswered, lost = time.monotonic() + seconds, [], []
    names = PUBLIC + HIDDEN
    for turn in itertools.count():
        if turn >= len(names) and time.monotonic() >= end:
            break
        name = names[turn % len(names)]
        unanswered += filter(None, [cluster.query(name)])
        try:
            cluster.broadcast(name, f"turn {turn}")
            if turn == len(names) - 1:
                cluster.rotate()
        except AssertionError as error:
            lost.append(error)
        time.sleep(min(4, seconds / len(names)))
    figures.none(f"queries that not all members answered, of {turn}", unanswered)
    figures.none(f"events and rotations that did not reach all members, of {turn} and 1", lost)


def measure_moves(cluster, figures):
    """A public and a hidden member query the moved one until both have an answer."""
    begun, took = time.monotonic(), {}
    for moved in MOVES:
        name = ROUTERS[moved][1] if moved in ROUTERS else moved
        cluster.network.move(moved)
        took[moved] = cluster.seconds_until_reached(name, ["p2", "port1"])
        time.sleep(QUIET)
    figures.check("seconds until a moved member is reached, at worst", max(took.values()), 5,
                  ", ".join(f"{moved} {seconds:.1f}" for moved, seconds in took.items()))
    figures.none("failed or dead members after moves", cluster.reports({"failed", "dead"}, begun))


def measure_crashes(cluster, figures, rounds):
    """Public and hidden members crash in turns, and restart."""
    public, hidden, wrong = [], [], []
    for number in range(rounds):
        for times, name in ((public, PUBLIC[1 + number % 2]), (hidden, VICTIMS[number % len(VICTIMS)])):
            begun = time.monotonic()
            times.append(cluster.crash(name))
            cluster.launch(name)
            cluster.settle()
            time.sleep(QUIET)
            wrong += [report for report in cluster.reports({"failed", "dead"}, begun) if report[2] != name]
    detail = "; ".join(f"{kind} {statistics.mean(times):.1f} s ({min(times):.1f} to {max(times):.1f})"
                       for kind, times in (("hidden", hidden), ("public", public)))
    figures.check(f"time until a crash is known everywhere, hidden / public, means of {rounds}",
                  statistics.mean(hidden) / statistics.mean(public), 1.25, detail)
    figures.none("other members failed or dead during crashes", wrong)


def run(cluster, options):
    figures, plain = Figures(), internet.Cluster(cluster.program, cluster.network)
    form(cluster, plain)
    measure_idle(cluster.network, figures, options.seconds * 0.4)
    plain.close()
    measure_services(cluster, figures, options.seconds * 0.6)
    figures.none("suspicions and failures since the start", cluster.reports({"suspect", "failed", "dead"}))
    if not options.no_moves:
        measure_moves(cluster, figures)
    if options.crashes:
        measure_crashes(cluster, figures, options.crashes)
    return figures.missed


def at_least(least):
    def number(text):
        if int(text) < least:
            raise argparse.ArgumentTypeError(f"must be at least {least}")
        return int(text)
    return number


def main():
    parser = argparse.ArgumentParser(prog="scripts/nat-test", description=__doc__)
    parser.add_argument("--program", help="use this quorumor instead of building the release preset")
    parser.add_argument("--seconds", type=at_least(10), default=300,
                        help="length of the run without faults: 40 %% idle, then queries and events (default: 300)")
    parser.add_argument("--crashes", type=at_least(0), default=8,
                        help="crashes of each kind, 40 s for a pair; few give a noisy ratio (default: 8)")
    parser.add_argument("--no-moves", action="store_true", help="skip the address changes, which take 90 s")
    parser.add_argument("--logs", metavar="DIR", help="keep the agents' logs in this directory")
    options = parser.parse_args()
    if not options.program or not os.access(options.program, os.X_OK):
        parser.error("--program must name the quorumor program")
    if options.logs:
        os.makedirs(options.logs, exist_ok=True)
    cluster = internet.Cluster(os.path.abspath(options.program), internet.open_internet())
    watchdog = agents.Watchdog()
    try:
        return 1 if run(cluster, options) else 0
    except AssertionError as error:
        print(f"MISSED  {error}")
        return 1
    finally:
        print(watchdog.verdict())
        for name in cluster.agents if options.logs else ():
            with open(os.path.join(options.logs, f"{name}.log"), "w", encoding="utf-8") as log:
                log.write(cluster.log(name))


if __name__ == "__main__":
    sys.exit(main())
