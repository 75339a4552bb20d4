"""Five nodes call each other at full speed through a rotation, and their handlers call back while all are at their
limits. Every call must be answered, nobody may be suspected, and memory must stay flat.

    full_speed_calls.py QUORUMOR CALLING_NODE SECONDS
"""
import json
import re
import subprocess
import sys
import time
from pathlib import Path

from agents import Place, die_with_parent, end_well_on_signals, wait

NAMES = [f"n{number}" for number in range(1, 6)]
# What each node keeps open to each other one: (name, bytes, calls). The `back` calls alone exceed call_slots.
LOAD = [("echo", 100, 100), ("back", 100, 300), ("echo", 256 << 10, 2)]
PATIENCE = 60  # seconds
GROWTH_KIB_MAX = 8 << 10  # after the first third of the run


def form(place, program):
    """An agent founds the cluster, because only an agent can allow an early rotation."""
    place.authority()
    place.node("keymaster", roles=["keymaster"])
    Path(place.path("agent.toml")).write_text("[bootstrap]\nepoch_interval_min = '1s'\n")
    place.start("keymaster", bootstrap=True, more=["--config", place.path("agent.toml")])
    wait(lambda: place.ask("keymaster", "status"), PATIENCE)
    for name in NAMES:
        place.node(name)
        place.agents[name] = subprocess.Popen([program, place.path(name), place.address("keymaster")], text=True,
                                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, preexec_fn=die_with_parent)
    wait(lambda: place.all_alive(["keymaster", *NAMES]), PATIENCE)


def answers(place):
    """The number of answers for each caller, receiver and part of LOAD."""
    counts = []
    for name in NAMES:
        node = place.agents[name]
        assert node.poll() is None, f"{name} has ended"
        print("report", file=node.stdin, flush=True)
        counts += map(int, node.stdout.readline().split())
    assert len(counts) == len(NAMES) * (len(NAMES) - 1) * len(LOAD), "a node has ended"
    return counts


def memory_kib(place):
    return [int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{place.agents[name].pid}/status").read_text())[1])
            for name in NAMES]


def watch(place, seconds):
    """Checks again and again that every kind of call makes progress between all nodes. Returns their peak memory."""
    end, samples = time.monotonic() + seconds, []
    while time.monotonic() < end:
        before = answers(place)
        time.sleep(0.5)
        wait(lambda: all(now > then for now, then in zip(answers(place), before)), PATIENCE)
        samples.append(memory_kib(place))
    return [max(of_node) for of_node in zip(*samples)]


def rotate(place):
    def retired_floors():
        return [int(json.loads(place.run("keys", "list", "--json", "--dir", place.path(name)))["retired_floor"])
                for name in NAMES]

    before = max(retired_floors())
    place.run("keys", "rotate", "--dir", place.path("keymaster"))
    wait(lambda: min(retired_floors()) > before, PATIENCE)


def main():
    end_well_on_signals()
    place, seconds = Place(sys.argv[1]), float(sys.argv[3])
    form(place, sys.argv[2])
    begun = time.monotonic()
    for name in NAMES:
        for other in set(NAMES) - {name}:
            for calls in LOAD:
                print(other, *calls, file=place.agents[name].stdin, flush=True)
    early = watch(place, seconds / 3)
    rotate(place)
    late = watch(place, seconds * 2 / 3)
    print(f"{sum(answers(place))} calls in {time.monotonic() - begun:.0f} s; memory from {early} to {late} KiB")
    assert all(after - before < GROWTH_KIB_MAX for before, after in zip(early, late)), "memory has grown"
    for name in NAMES:
        place.agents[name].kill()  # all at once, so that none reports the end of another


if __name__ == "__main__":
    main()
