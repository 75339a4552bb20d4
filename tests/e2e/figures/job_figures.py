#!/usr/bin/env python3
"""When a job under `quorumor lead` moves, with three agents and default settings, in network namespaces.

    job_figures.py QUORUMOR FAULT [--rounds N] [--all-vote]

`lost`, `kill` and `stop` end the leader of a new cluster in each round. `pause` and `cut` hit the leader of one cluster
for 1.5 s in each round, and exit with 1 if the job restarts or moves.
"""
import argparse
import contextlib
import os
import random
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

import internet
from agents import Watchdog, die_with_parent, wait

BLIP = 1.5  # seconds


class JobCluster(internet.Cluster):
    def begin(self, all_vote):
        """Returns at a random moment of a running job's lease, with the job's node and the others."""
        names = [f"n{len(self.network.handles) + i}" for i in range(3)]
        for name in names:
            self.node(name, roles=["keymaster"] + ([] if all_vote else ["voter"]))
            flags = ["--views"] + ([] if all_vote else ["--voters"])
            self.launch(name, *(flags if name == names[0] else []), settings="")
        self.settle()
        for name in names:
            words = [self.program, "lead", "--dir", name, "--", "sh", "-c", f"echo {name} >> starts; exec sleep 3600"]
            with open(self.path(name + ".lead.log"), "wb") as log:
                self.agents[name + ".lead"] = subprocess.Popen(words, cwd=self.root, stderr=log,
                                                               preexec_fn=die_with_parent)
        wait(self.starts, 30)
        time.sleep(random.uniform(10, 12))  # probes are more patient with a new process
        leader, = self.starts()
        return leader, [name for name in names if name != leader]

    def starts(self):
        path = Path(self.path("starts"))
        return path.read_text(encoding="ascii").split() if path.exists() else []


def seconds_to_move(cluster, fault, all_vote):
    leader, others = cluster.begin(all_vote)
    begun = time.monotonic()
    cluster.agents[leader].send_signal({"lost": signal.SIGSTOP, "kill": signal.SIGKILL, "stop": signal.SIGTERM}[fault])
    if fault == "lost":
        cluster.network.cut([leader], others)
    wait(lambda: cluster.starts()[-1] != leader, 60)
    return time.monotonic() - begun


def restarts_in_blips(cluster, fault, rounds, all_vote):
    leader, others = cluster.begin(all_vote)
    for _ in range(rounds):
        if fault == "pause":
            cluster.agents[leader].send_signal(signal.SIGSTOP)
            time.sleep(BLIP)
            cluster.agents[leader].send_signal(signal.SIGCONT)
        else:
            cluster.network.cut([leader], others)
            time.sleep(BLIP)
            cluster.network.heal([leader, *others])
        time.sleep(random.uniform(2, 5))
    time.sleep(10)  # for a late move
    print(cluster.log(leader + ".lead"), end="", file=sys.stderr)
    return cluster.starts()[1:]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("fault", choices=["lost", "kill", "stop", "pause", "cut"])
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--all-vote", action="store_true", help="no named voters")
    options = parser.parse_args()
    network, watchdog = internet.open_internet(), Watchdog()
    if options.fault in ("pause", "cut"):
        cluster = JobCluster(options.program, network)
        restarts = restarts_in_blips(cluster, options.fault, options.rounds, options.all_vote)
        print(f"{options.fault}, {options.rounds} times: the job started again on {restarts}; {watchdog.verdict()}")
        return 1 if restarts else 0
    took = []
    for _ in range(options.rounds):
        with contextlib.closing(JobCluster(options.program, network)) as cluster:
            took.append(seconds_to_move(cluster, options.fault, options.all_vote))
        print(f"{options.fault}: the job ran elsewhere after {took[-1]:.2f} s", flush=True)
    print(f"median {statistics.median(took):.2f} s, maximum {max(took):.2f} s; {watchdog.verdict()}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
