#!/usr/bin/env python3
"""Measures how soon real agents agree on a view after a crash, with the preset lan. Use a release build.

    view_figures.py QUORUMOR leader [--members 30] [--runs 3]   kill -9 of the leader, once in each run
    view_figures.py QUORUMOR zone [--members 30]                three zones, and the leader's zone is lost

Exits with 1 if a new leader takes more than 15 s from the kill, or more than 2 s from the death being known everywhere.
"""
import argparse
import os
import sys
import time

from agents import Followed, Watchdog, end_well_on_signals, wait
from view_cluster import ViewCluster


def form(cluster, count, zones):
    names = [f"n{i}" for i in range(1, count + 1)]
    for i, name in enumerate(names):
        cluster.add(name, *(["--zone", zones[i % len(zones)]] if zones else []), more=[] if i else ["--views"])
    view = cluster.agree(names, seconds=120)
    print(f"{count} members agree on view {view['view']}; a view needs {view['quorum']} votes", flush=True)
    return names


def first_moment(followed, since, matches):
    return next((at for at, event in list(followed.events) if at >= since and matches(event)), None)


def crash(cluster, survivors, victims, seconds):
    """Kills the victims. Returns the seconds until all knew the leader's death (None if some never did), and until
    all held a view without the victims."""
    time.sleep(10)  # so that no suspicion or vote of the last change is left
    before = cluster.agree(survivors + victims)
    streams = [Followed(cluster.path(f"{name}/agent.sock")) for name in survivors]
    killed = time.monotonic()
    cluster.kill(*victims)

    def moments(matches):
        return [first_moment(stream, killed, matches) for stream in streams]

    def is_new(event):
        return event["view"] and event["view"]["token"] > before["token"] and event["view"]["size"] == len(survivors)

    def is_death(event):
        return event["event"] == "dead" and event["member"] == before["leader"]

    wait(lambda: all(moments(is_new)), seconds)
    after = cluster.agree(survivors)
    agreed = max(moments(is_new)) - killed
    time.sleep(3)  # a node may get the view before its own detector has decided
    deaths = sorted(at - killed for at in moments(is_death) if at)
    known = f"to {len(deaths)} of {len(survivors)} after {deaths[0]:.2f} to {deaths[-1]:.2f} s" if deaths else "to none"
    print(f"{len(victims)} killed: the leader's death is known {known}; all follow {after['leader']} after "
          f"{agreed:.2f} s and {after['count'] - before['count']} view changes", flush=True)
    return (deaths[-1] if len(deaths) == len(survivors) else None), agreed


def lose_leaders(cluster, options):
    names = form(cluster, options.members, [])
    is_met = True
    for _ in range(options.runs):
        leader = cluster.view(names[0])["leader"]
        survivors = [name for name in names if name != leader]
        known, agreed = crash(cluster, survivors, [leader], 60)
        is_met &= agreed <= 15 and (known is None or agreed - known <= 2)
        cluster.launch(leader, survivors[:3])
        cluster.agree(names, seconds=180)
    return is_met


def lose_zone(cluster, options):
    names = form(cluster, options.members, ["a", "b", "c"])
    victims = names[::3]
    crash(cluster, [name for name in names if name not in victims], victims, 180)
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("experiment", choices=["leader", "zone"])
    parser.add_argument("--members", type=int, default=30)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    end_well_on_signals()
    watchdog = Watchdog()
    cluster = ViewCluster(options.program, preset="lan")
    try:
        return 0 if (lose_leaders if options.experiment == "leader" else lose_zone)(cluster, options) else 1
    finally:
        print(watchdog.verdict())
        cluster.close()


if __name__ == "__main__":
    sys.exit(main())
